//! Tests of the public interface.
mod self_describing;

mod avro;

mod protobuf;
mod thrift;
