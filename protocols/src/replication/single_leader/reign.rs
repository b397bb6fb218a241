//! What a member of an elected group must not forget in a crash: the latest epoch it has heard of, and for whom it voted in
//! it.
//!
//! It is durable before anybody hears of it. A member that forgot its vote could vote twice in one epoch, and two
//! leaders could be elected in it; one that forgot the epoch could follow a leader that it has helped to depose.
//!
//! The file is framed as [`frame`](crate::storage::frame) says, with the magic `seedrgn ` and version 1; each frame has an
//! epoch (u64, little-endian), the node voted for (u32, all ones for none), and 1 while the replica's state must be made
//! anew from its log (else 0). The last frame holds. It grows by some 40 bytes for each election.

use seedbed_sim::{Disk, Halt, NodeId};

use super::planted::Planted;
use crate::replication::log::Epoch;
use crate::storage::EngineError;
use crate::storage::frame::{FileKind, FrameLog, OnCorruption};

/// The file's name.
pub(super) const FILE_NAME: &str = "reign.log";

/// What the header of the file says.
const FILE_KIND: FileKind = FileKind {
    magic: *b"seedrgn ",
    version: 1,
    name: "a member's epochs and votes",
};

/// How many bytes a frame's payload has.
const PAYLOAD_BYTES: usize = 8 + 4 + 1;

/// The latest epoch and vote, as the file has them.
#[derive(Clone, Debug)]
pub(super) struct Reign {
    file: FrameLog,
    known: Known,
    /// With a planted bug: votes are not made durable.
    forgets: bool,
}

/// What the file says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Known {
    epoch: Epoch,
    voted_for: Option<NodeId>,
    rebuilds: bool,
}

impl Reign {
    /// Opens the file, or makes it.
    pub(super) fn open(disk: &mut dyn Disk, planted: Planted) -> Result<Self, Halt> {
        let mut known = Known::default();
        let mut read = |_, payload: &[u8]| {
            known = Known::decode(payload)
                .ok_or_else(|| format!("{} bytes instead of {PAYLOAD_BYTES}", payload.len()))?;
            Ok(())
        };
        let (file, _) =
            FrameLog::open(disk, FILE_NAME, &FILE_KIND, OnCorruption::Refuse, &mut read)?;
        Ok(Self {
            file,
            known,
            forgets: planted == Planted::ForgetVotes,
        })
    }

    /// The latest epoch.
    pub(super) fn epoch(&self) -> Epoch {
        self.known.epoch
    }

    /// Whom the member has voted for in it.
    pub(super) fn voted_for(&self) -> Option<NodeId> {
        self.known.voted_for
    }

    /// Whether the state must be made anew from the log.
    pub(super) fn rebuilds(&self) -> bool {
        self.known.rebuilds
    }

    /// A later epoch, or a vote in this one. Durable when it returns.
    ///
    /// # Panics
    /// When the epoch is earlier, or the vote changes another.
    pub(super) fn adopt(
        &mut self,
        disk: &mut dyn Disk,
        epoch: Epoch,
        voted_for: Option<NodeId>,
    ) -> Result<(), EngineError> {
        let is_later = epoch > self.known.epoch;
        let is_first_vote = epoch == self.known.epoch && self.known.voted_for.is_none();
        assert!(is_later || is_first_vote, "one vote in each epoch");
        self.write(
            disk,
            Known {
                epoch,
                voted_for,
                ..self.known
            },
        )
    }

    /// The state is to be made anew from the log, or has been. Durable when it returns.
    pub(super) fn set_rebuilds(
        &mut self,
        disk: &mut dyn Disk,
        rebuilds: bool,
    ) -> Result<(), EngineError> {
        self.write(
            disk,
            Known {
                rebuilds,
                ..self.known
            },
        )
    }

    fn write(&mut self, disk: &mut dyn Disk, known: Known) -> Result<(), EngineError> {
        if !self.forgets {
            self.file.append(disk, &known.encode())?;
            self.file.sync(disk)?;
        }
        self.known = known;
        Ok(())
    }
}

impl Known {
    fn encode(self) -> Vec<u8> {
        let voted_for = self.voted_for.map_or(u32::MAX, |node| node.0);
        let mut payload = Vec::with_capacity(PAYLOAD_BYTES);
        payload.extend_from_slice(&self.epoch.0.to_le_bytes());
        payload.extend_from_slice(&voted_for.to_le_bytes());
        payload.push(u8::from(self.rebuilds));
        payload
    }

    fn decode(payload: &[u8]) -> Option<Self> {
        let payload: &[u8; PAYLOAD_BYTES] = payload.try_into().ok()?;
        let voted_for = u32::from_le_bytes(payload[8..12].try_into().ok()?);
        Some(Self {
            epoch: Epoch(u64::from_le_bytes(payload[..8].try_into().ok()?)),
            voted_for: Some(voted_for).filter(|node| *node != u32::MAX).map(NodeId),
            rebuilds: payload[12] != 0,
        })
    }
}
