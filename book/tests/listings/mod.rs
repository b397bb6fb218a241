//! Copies of the Rust listings in the user docs of version 0.1.6, which must keep compiling.
//!
//! Change one only for a break that the changelog lists, and then only by its upgrade step. The
//! copies differ from the listings in their module paths and their file names. They have no
//! `#[test]`, because some fail on purpose and others need a server.

#![allow(
    dead_code,
    unreachable_pub,
    unused_qualifications,
    clippy::all,
    clippy::print_stderr,
    clippy::print_stdout,
    reason = "the listings are frozen, and most are only compiled"
)]

mod counter;
mod front_pages;
mod hosted;
mod maximum;
mod ping;
mod rust_tests;
mod scenario;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod servers;
mod tickets;

#[test]
fn the_released_listings_compile_and_their_assertions_hold() {
    ping::main();
    front_pages::scenarios().unwrap();
    front_pages::profiles();
}
