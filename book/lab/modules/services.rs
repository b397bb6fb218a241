//! The lab's module `services`. [`seedbed_book_lab::MODULES`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::SERVICES);
