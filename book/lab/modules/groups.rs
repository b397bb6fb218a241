//! The lab's module `groups`. [`seedbed_book_lab::GROUPS`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::GROUPS);
