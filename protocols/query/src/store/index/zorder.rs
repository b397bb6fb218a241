//! The Z-order index.

pub(super) struct ZOrder;
