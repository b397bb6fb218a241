//! The iterators of maps and sets.

/// Yields the entries of consecutive chunks, from either end.
#[derive(Clone, Debug)]
pub(crate) struct Walk<Chunks, Entries> {
    pub(crate) front: Entries,
    /// The chunks between `front` and `back`.
    pub(crate) middle: Chunks,
    pub(crate) back: Entries,
    /// The number of entries that remain. In a range, it is only an upper bound.
    pub(crate) len: usize,
}

impl<Chunks, Entries> Walk<Chunks, Entries>
where
    Chunks: DoubleEndedIterator<Item: IntoIterator<IntoIter = Entries>>,
    Entries: DoubleEndedIterator + Default,
{
    pub(crate) fn new(chunks: Chunks, len: usize) -> Self {
        Self {
            front: Entries::default(),
            middle: chunks,
            back: Entries::default(),
            len,
        }
    }

    pub(crate) fn next(&mut self) -> Option<Entries::Item> {
        self.len = self.len.saturating_sub(1);
        loop {
            if let entry @ Some(_) = self.front.next() {
                return entry;
            }
            match self.middle.next() {
                Some(chunk) => self.front = chunk.into_iter(),
                None => return self.back.next(),
            }
        }
    }

    pub(crate) fn next_back(&mut self) -> Option<Entries::Item> {
        self.len = self.len.saturating_sub(1);
        loop {
            if let entry @ Some(_) = self.back.next_back() {
                return entry;
            }
            match self.middle.next_back() {
                Some(chunk) => self.back = chunk.into_iter(),
                None => return self.front.next_back(),
            }
        }
    }
}

pub(crate) type Shared<'a, K, V> =
    Walk<std::slice::Iter<'a, Vec<(K, V)>>, std::slice::Iter<'a, (K, V)>>;
pub(crate) type Mutable<'a, K, V> =
    Walk<std::slice::IterMut<'a, Vec<(K, V)>>, std::slice::IterMut<'a, (K, V)>>;
pub(crate) type Owned<K, V> = Walk<std::vec::IntoIter<Vec<(K, V)>>, std::vec::IntoIter<(K, V)>>;

/// Declares an iterator that yields a part of each entry of a [`Walk`]. Its length is `exact` or
/// only has a `bound`.
macro_rules! iterator {
    (
        $(#[$about:meta])*
        $length:ident $name:ident<$($parameter:tt),+>($walk:ty): $entry:pat => $part:expr => $item:ty
    ) => {
        $(#[$about])*
        #[derive(Debug)]
        pub struct $name<$($parameter),+>(pub(crate) $walk);

        impl<$($parameter),+> Iterator for $name<$($parameter),+> {
            type Item = $item;

            fn next(&mut self) -> Option<$item> {
                let $entry = self.0.next()?;
                Some($part)
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                (iterator!(@least $length self.0.len), Some(self.0.len))
            }

            fn last(mut self) -> Option<$item> {
                self.next_back()
            }
        }

        impl<$($parameter),+> DoubleEndedIterator for $name<$($parameter),+> {
            fn next_back(&mut self) -> Option<$item> {
                let $entry = self.0.next_back()?;
                Some($part)
            }
        }

        iterator!(@exact $length $name<$($parameter),+>);
    };
    (@least exact $len:expr) => { $len };
    (@least bound $len:expr) => { 0 };
    (@exact exact $name:ident<$($parameter:tt),+>) => {
        impl<$($parameter),+> ExactSizeIterator for $name<$($parameter),+> {}
    };
    (@exact bound $($rest:tt)*) => {};
}
pub(crate) use iterator;

/// Implements `Clone` for iterators over references, whether or not the entries can be cloned.
macro_rules! cloneable {
    ($($name:ident<$($parameter:ident),+>),+) => {$(
        impl<$($parameter),+> Clone for $name<'_, $($parameter),+> {
            fn clone(&self) -> Self {
                Self(self.0.clone())
            }
        }
    )+};
}
pub(crate) use cloneable;
