//! Tests that use only the public interface.

mod columns;
mod store;
mod views;
