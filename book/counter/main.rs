//! The `seedbed` program, extended with the counter protocol from `sim/examples/counter`.

#[path = "../../sim/examples/counter/counter.rs"]
// ANCHOR: program
mod counter;

mod api;
mod hosted;

fn main() -> std::process::ExitCode {
    seedbed::cli::main_with::<counter::Node>()
}
// ANCHOR_END: program
