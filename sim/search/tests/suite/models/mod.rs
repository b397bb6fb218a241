//! Protocols on which the searches are tested and measured.

pub(crate) mod paxos;
pub(crate) mod raft;
pub(crate) mod register;
pub(crate) mod two_phase_commit;
