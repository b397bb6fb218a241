//! The lab's module `single-leader`. [`seedbed_lab::MODULES`] lists its protocols.

seedbed_lab::exports!(seedbed_lab::SINGLE_LEADER);
