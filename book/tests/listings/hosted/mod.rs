//! The `seedbed` program with the counter, from "A protocol of your own".

#[path = "../counter/counter.rs"]
mod counter;

mod api;
mod hosted;

fn main() -> std::process::ExitCode {
    seedbed::cli::main_with::<counter::Node>()
}
