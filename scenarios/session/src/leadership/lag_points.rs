//! One replica's positions over time, stored so that its worst lag in any range can be found
//! without visiting every point.

use std::ops::Range;
use std::sync::Arc;

use seedbed_checkers::bounds::Lag;
use seedbed_sim::Instant;

const BLOCK_LEN: usize = 128;

/// The number of entries that a replica had applied from a given instant onwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Point {
    pub(super) at: Instant,
    /// The number of applied entries, or `None` while the replica was down.
    pub(super) applied: Option<u64>,
    /// The replica's lag just before this point, or `None` if it was down.
    pub(super) peak: Option<Lag>,
}

/// A list of points in chronological order. Blocks that are full are shared between forks.
#[derive(Clone, Debug, Default)]
pub(super) struct Points {
    blocks: Arc<Vec<Block>>,
    tail: Vec<Point>,
}

#[derive(Clone, Debug)]
struct Block {
    points: Arc<[Point]>,
    last_at: Instant,
    peak: Option<Lag>,
}

impl Points {
    pub(super) fn push(&mut self, point: Point) {
        if self.tail.len() == BLOCK_LEN {
            Arc::make_mut(&mut self.blocks).push(Block {
                points: self.tail.as_slice().into(),
                last_at: self.tail[BLOCK_LEN - 1].at,
                peak: peak_of(&self.tail),
            });
            self.tail.clear();
        }
        self.tail.push(point);
    }

    pub(super) fn last(&self) -> Option<&Point> {
        self.tail.last()
    }

    /// Returns the number of points at or before `at`.
    pub(super) fn count_at(&self, at: Instant) -> usize {
        let block = self.blocks.partition_point(|block| block.last_at <= at);
        block * BLOCK_LEN + self.block(block).partition_point(|point| point.at <= at)
    }

    /// Returns the number of entries that the replica had applied after `count` points, or `None`
    /// if it was down.
    pub(super) fn applied_after(&self, count: usize) -> Option<u64> {
        let index = count.checked_sub(1)?;
        self.block(index / BLOCK_LEN)[index % BLOCK_LEN].applied
    }

    /// Returns the highest peak in a range of points.
    pub(super) fn peak(&self, Range { mut start, end }: Range<usize>) -> Option<Lag> {
        let mut peak = None;
        while start < end {
            let (block, offset) = (start / BLOCK_LEN, start % BLOCK_LEN);
            let count = (BLOCK_LEN - offset).min(end - start);
            let of_block = match self.blocks.get(block) {
                Some(whole) if count == BLOCK_LEN => whole.peak,
                _ => peak_of(&self.block(block)[offset..][..count]),
            };
            peak = Lag::worse(peak, of_block);
            start += count;
        }
        peak
    }

    fn block(&self, index: usize) -> &[Point] {
        self.blocks
            .get(index)
            .map_or(&self.tail, |block| &block.points)
    }
}

fn peak_of(points: &[Point]) -> Option<Lag> {
    points.iter().map(|point| point.peak).fold(None, Lag::worse)
}
