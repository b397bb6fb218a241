//! The notes that a family's checks read at the end of every run, traced or not.

use seedbed_services::Note;
use seedbed_sim::{ChunkedVec, Instant, NodeId};

/// The [journalled](super::Hosted::journal_entry) notes of a run, in the order of their handlers.
pub type Journal = ChunkedVec<JournalEntry>;

/// A note, with the true time at which a node made it.
#[derive(Clone)]
pub struct JournalEntry {
    pub at: Instant,
    pub node: NodeId,
    pub note: Note,
}
