//! The lab's module `leaderless`. [`seedbed_book_lab::MODULES`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::LEADERLESS);
