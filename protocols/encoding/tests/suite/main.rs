//! Tests of the public interface.
mod self_describing;

mod avro;
