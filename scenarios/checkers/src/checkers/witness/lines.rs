//! The mapping of a witness to lines in the file that contains its history.

use serde::Serialize;

use crate::checkers::Witness;
use crate::history::History;

/// The line numbers of a witness, starting at 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct WitnessLines {
    /// The lines on which the witness's operations begin and end, in order.
    pub witness: Vec<u64>,
    /// The line on which the history became impossible. This is the end of the culprit, or its
    /// start if it is still open.
    pub culprit: Option<u64>,
}

impl WitnessLines {
    /// Returns the line numbers of `witness`. `lines` holds the line number of each position in the
    /// history. Positions beyond the end of `lines` have no line number.
    pub(crate) fn new(history: &History, witness: &Witness, lines: &[u64]) -> Self {
        let line = |place: crate::history::Place| lines.get(place.0 as usize).copied();
        let operations = witness.operations.iter();
        let mut all: Vec<u64> = operations
            .flat_map(|&id| [Some(history.invoked(id)), history.completed(id)])
            .flatten()
            .filter_map(line)
            .collect();
        all.sort_unstable();
        all.dedup();
        let culprit = witness.operations.last();
        let culprit = culprit.map(|&id| history.completed(id).unwrap_or(history.invoked(id)));
        Self {
            witness: all,
            culprit: culprit.and_then(line),
        }
    }
}
