//! The entry point of the `seedbed` program. All of the logic is in the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    seedbed::cli::main()
}
