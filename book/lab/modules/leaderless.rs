//! The lab's module `leaderless`. [`seedbed_lab::MODULES`] lists its protocols.

seedbed_lab::exports!(seedbed_lab::LEADERLESS);
