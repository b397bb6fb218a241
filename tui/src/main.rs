//! The entry point of the `seedbed` program. All of the logic is in the library.

use std::process::ExitCode;

// A run allocates many small values. With glibc's allocator, that takes a tenth of its time or more.
// On Linux, mimalloc replaces `malloc` itself, which is cheaper than the aligned calls of `MiMalloc`.
#[cfg(target_os = "linux")]
use mimalloc as _;

#[cfg(not(target_os = "linux"))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    seedbed::cli::main()
}
