//! Tests the handling of a bug in the program itself. The test has its own file because it changes
//! how panics are printed.

use std::process::ExitCode;

#[test]
fn a_panic_becomes_an_exit_status_of_its_own() {
    let exit = seedbed::crash::guard(|| panic!("a bug"));
    assert_eq!(format!("{exit:?}"), format!("{:?}", ExitCode::from(101)));
}
