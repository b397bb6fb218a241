//! The `seedbed` program, with the counter of `sim/examples/counter` as one more protocol.

#[path = "../../sim/examples/counter/counter.rs"]
// ANCHOR: program
mod counter;

mod api;
mod hosted;

fn main() -> std::process::ExitCode {
    seedbed::cli::main_with::<counter::Node>()
}
// ANCHOR_END: program
