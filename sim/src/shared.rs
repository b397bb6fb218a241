//! Copy-on-write access to the values that forks of a run share.

use triomphe::Arc;

/// Behaves like [`Arc::make_mut`], but only the test for sharing is inlined. A run changes such a
/// value at almost every event, and almost never has to copy it.
#[inline]
pub fn make_mut<T: Clone>(shared: &mut Arc<T>) -> &mut T {
    if shared.is_unique() {
        Arc::get_mut(shared).expect("nobody else has it")
    } else {
        copy(shared)
    }
}

#[cold]
#[inline(never)]
fn copy<T: Clone>(shared: &mut Arc<T>) -> &mut T {
    Arc::make_mut(shared)
}
