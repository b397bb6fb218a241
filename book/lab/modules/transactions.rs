//! The lab's module `transactions`. [`seedbed_book_lab::MODULES`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::TRANSACTIONS);
