//! Human-readable descriptions and integrity checks of a hash-indexed log.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use seedbed_sim::Disk;

use super::directory::Location;
use super::merge::Task;
use super::record::{self, Frame};
use super::segment::Segment;
use super::{HashEngine, SEGMENT_KIND};
use crate::frame::{FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_OVERHEAD_BYTES};
use crate::{Engine, EngineError, Inspection, Piece, SegmentView, Structure};

impl HashEngine {
    pub(super) fn inspection(&self) -> Inspection {
        let active = self.active_number();
        let view = |segment: &Segment| SegmentView {
            file: segment.log.name().to_owned(),
            first: segment.first,
            last: segment.last,
            from: segment.from,
            to: if segment.number == active {
                self.positions.end()
            } else {
                segment.to
            },
            bytes: segment.log.end(),
            live_bytes: segment.live_bytes,
            tombstone_bytes: segment.tombstone_bytes,
            dead_bytes: segment.record_bytes - segment.live_bytes - segment.tombstone_bytes,
            is_active: segment.number == active,
            is_merged: segment.is_merged,
            has_hint: segment.hint_bytes > 0,
            is_merging: self
                .task
                .as_ref()
                .is_some_and(|task| task.reads(segment.number)),
        };
        Inspection {
            engine: "hash",
            stats: self.stats(),
            structure: Structure::Segments {
                segments: self.in_order().map(view).collect(),
                kept_for_snapshots: (self.segments.len() - self.order.len()) as u64,
                merging: self.task.as_ref().and_then(Task::progress),
            },
        }
    }

    pub(super) fn verify_all(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check()?;
        let mut replayed = BTreeMap::new();
        let mut live = BTreeMap::new();
        for number in self.order.clone() {
            let planted = self.planted;
            let segment = self.segment_mut(number);
            let mut payload_check = |offset, payload: &[u8]| {
                if let Frame::Batch(records) = record::parse(payload)? {
                    for record in record::records(records, planted) {
                        let record = record?;
                        let place = Location {
                            segment: number,
                            offset: offset + FRAME_HEADER_BYTES as u64 + 1 + record.at,
                            bytes: record.bytes,
                        };
                        match record.value {
                            Some(_) => replayed.insert(record.key.to_vec(), place),
                            None => replayed.remove(record.key),
                        };
                    }
                }
                Ok(())
            };
            segment
                .log
                .verify(disk, &SEGMENT_KIND, &mut payload_check)?;
            segment.log.shrink();
            live.insert(number, 0);
        }
        for (key, place) in &replayed {
            assert_eq!(
                self.directory.get(key),
                Some(*place),
                "the place of {key:?}"
            );
            *live.get_mut(&place.segment).expect("it was read") += u64::from(place.bytes);
        }
        assert_eq!(
            replayed.len() as u64,
            self.directory.len(),
            "keys replayed and keys held"
        );
        for (number, bytes) in live {
            assert_eq!(
                self.segments[&number].live_bytes, bytes,
                "live bytes of segment {number}"
            );
        }
        self.directory.verify();
        self.check_files(disk)
    }

    pub(super) fn list_pieces(&mut self, disk: &mut dyn Disk) -> Result<Vec<Piece>, EngineError> {
        let (mut pieces, planted) = (Vec::new(), self.planted);
        for number in self.order.clone() {
            let segment = self.segment_mut(number);
            let mut piece = Piece::numbered("segment", segment.last);
            segment
                .log
                .walk(disk, FILE_HEADER_BYTES, |offset, payload| {
                    if let Ok(Frame::Batch(records)) = record::parse(payload) {
                        for record in record::records(records, planted).map_while(Result::ok) {
                            let offset = offset + FRAME_HEADER_BYTES as u64 + 1 + record.at;
                            piece.add(record.key, record.value, Some(offset));
                        }
                    }
                    ControlFlow::<()>::Continue(())
                })?;
            for record in &mut piece.records {
                let place = self
                    .directory
                    .get(&record.key)
                    .filter(|it| it.segment == number);
                record.offset = record
                    .offset
                    .filter(|at| place.is_some_and(|it| it.offset == *at));
            }
            pieces.push(piece);
        }
        Ok(pieces)
    }

    pub(super) fn dump_all(
        &mut self,
        disk: &mut dyn Disk,
        line: &mut dyn FnMut(&str),
    ) -> Result<(), EngineError> {
        self.check()?;
        for number in self.order.clone() {
            let planted = self.planted;
            let log = &mut self.segment_mut(number).log;
            line(&format!("{}: {}", log.name(), SEGMENT_KIND.name));
            let bad = log.walk(disk, FILE_HEADER_BYTES, |offset, payload| {
                let bytes = payload.len() + FRAME_OVERHEAD_BYTES;
                match record::dump(
                    payload,
                    planted,
                    &format!("{offset}: a frame of {bytes} bytes"),
                    line,
                ) {
                    Ok(()) => ControlFlow::Continue(()),
                    Err(what) => ControlFlow::Break((offset, what)),
                }
            })?;
            if let Some((offset, what)) = bad {
                return Err(log.corrupt(offset, &what));
            }
        }
        Ok(())
    }
}
