//! The lab's module `multi-leader`. [`seedbed_lab::MODULES`] lists its protocols.

seedbed_lab::exports!(seedbed_lab::MULTI_LEADER);
