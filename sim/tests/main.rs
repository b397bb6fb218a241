//! Integration tests of the world's rules, faults and disks. They form a single binary, because
//! each binary adds link time.

mod disk;
mod faults;
mod lab;
mod probe;
mod world;
