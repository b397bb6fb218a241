//! The lab's module `multi-leader`. [`seedbed_book_lab::MODULES`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::MULTI_LEADER);
