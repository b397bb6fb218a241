#![doc = include_str!("../README.md")]

pub use seedbed_base::{inspect, kv};

/// The declaration of a protocol's settings.
pub mod settings {
    pub use seedbed_storage::settings::{Form, Setting};
}
