//! Tests that use only the public interface.

mod columns;
mod properties;
mod store;
mod views;
