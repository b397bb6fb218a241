mod catching_up;
mod cluster;
mod conflicts;
mod growth;
mod handlers;
mod order;
mod properties;
mod texts;
