//! The lab's module `single-leader`. [`seedbed_book_lab::MODULES`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::SINGLE_LEADER);
