//! Tests of the public interface.
mod self_describing;

mod avro;
mod evolution;
mod random;

mod json_schema;
mod peers;
mod protobuf;
mod thrift;
