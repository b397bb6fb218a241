//! The lab's module `layers`. [`seedbed_book_lab::LAYERS`] lists its protocols.

seedbed_book_lab::exports!(seedbed_book_lab::LAYERS);
