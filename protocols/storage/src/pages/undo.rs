//! The previous contents of the pages that the current batch has changed, kept so that the batch
//! can be rolled back.

use super::pool::Pool;
use super::{Page, PageNo, PageRef, Touch};

/// A page that the current batch has touched. It is pinned in the pool.
#[derive(Clone, Debug)]
pub(crate) struct Touched {
    pub(crate) no: PageNo,
    /// The page's previous contents and dirty flag, or `None` if the page was not in memory and its
    /// old contents are irrelevant.
    pub(crate) before: Option<(PageRef, bool)>,
    /// Whether the page was in use before the batch.
    pub(crate) was_used: bool,
    /// Whether the page's contents were replaced entirely.
    pub(crate) is_new: bool,
    pub(crate) is_freed: bool,
    pub(crate) touch: Touch,
}

/// The undo records of the current batch. See the [module](self).
#[derive(Clone, Debug, Default)]
pub(crate) struct Undo(Vec<Touched>);

impl Undo {
    pub(crate) fn pages(&self) -> &[Touched] {
        &self.0
    }

    /// Returns the undo record of a page, if the batch has touched it.
    pub(crate) fn of(&self, pool: &Pool, no: PageNo) -> Option<&Touched> {
        let pin = pool.peek(no).map_or(0, |frame| frame.pin as usize);
        pin.checked_sub(1).map(|index| &self.0[index])
    }

    /// Records that the page in `frame` is about to be changed or freed.
    pub(crate) fn touch(&mut self, pool: &mut Pool, frame: usize, touch: Touch, is_freed: bool) {
        let frame = pool.frame_mut(frame);
        if frame.pin == 0 {
            self.0.push(Touched {
                no: frame.no,
                before: Some((PageRef::clone(&frame.page), frame.is_dirty())),
                was_used: true,
                is_new: false,
                is_freed,
                touch,
            });
            frame.pin = self.0.len() as u32;
            return;
        }
        let touched = &mut self.0[frame.pin as usize - 1];
        touched.touch = touched.touch.max(touch);
        touched.is_freed |= is_freed;
    }

    /// Replaces the contents of a page entirely. The caller must have made room in the pool.
    pub(crate) fn set(&mut self, pool: &mut Pool, no: PageNo, page: Page, touch: Touch) {
        let found = pool.find(no);
        let index = found.unwrap_or_else(|| pool.insert(no, PageRef::new(Page::zeroed()), false));
        let frame = pool.frame_mut(index);
        if frame.pin == 0 {
            let before = found.map(|_| (PageRef::clone(&frame.page), frame.is_dirty()));
            self.0.push(Touched {
                no,
                before,
                was_used: false,
                is_new: true,
                is_freed: false,
                touch,
            });
            frame.pin = self.0.len() as u32;
        } else {
            let touched = &mut self.0[frame.pin as usize - 1];
            touched.touch = if touched.is_freed {
                touch
            } else {
                touched.touch.max(touch)
            };
            (touched.is_new, touched.is_freed) = (true, false);
        }
        frame.page = PageRef::new(page);
    }

    /// Restores every page to its state before the batch.
    pub(crate) fn roll_back(&mut self, pool: &mut Pool) {
        for touched in self.0.drain(..).rev() {
            let index = pool.find(touched.no).expect("a pinned page");
            match touched.before {
                None => pool.remove(index),
                Some((page, dirty)) => {
                    pool.set_dirty(index, dirty);
                    let frame = pool.frame_mut(index);
                    (frame.page, frame.pin) = (page, 0);
                }
            }
        }
    }

    /// Undoes a batch whose pages have already been unpinned, and may have been written since.
    pub(crate) fn take_back(pool: &mut Pool, touched: Vec<Touched>) {
        for touched in touched.into_iter().rev() {
            if let Some(index) = pool.find(touched.no) {
                pool.remove(index);
            }
            if let Some((page, _)) = touched.before {
                pool.insert(touched.no, page, true);
            }
        }
    }

    /// Commits the batch by marking its pages dirty and unpinning them.
    pub(crate) fn settle(&mut self, pool: &mut Pool) -> Vec<Touched> {
        for touched in &self.0 {
            let index = pool.find(touched.no).expect("a pinned page");
            pool.set_dirty(index, true);
            pool.frame_mut(index).pin = 0;
        }
        std::mem::take(&mut self.0)
    }
}
