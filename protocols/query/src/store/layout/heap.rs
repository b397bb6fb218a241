//! The heap.

pub(super) struct Heap;
