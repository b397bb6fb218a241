//! The parts of the kernel that the exact tier replaces.

use std::process::Command;

use seedbed_programs::Remark;

use super::Script;

#[test]
#[ignore = "needs the exact tier and a C compiler"]
fn every_kind_of_timer_expires_in_simulated_time() {
    let script = Script::new("");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/nodes/timers.c");
    let flags = [
        "-Wall", "-Wextra", "-Werror", source, "-pthread", "-lrt", "-o",
    ];
    assert!(
        Command::new("cc")
            .args(flags)
            .arg(&script.path)
            .status()
            .expect("cc")
            .success()
    );
    let mut node = script.boot(None);
    node.run_until(|it| !it.lines.is_empty());
    assert_eq!(node.problems, []);
    // The program prints the same on a real kernel.
    assert_eq!(
        node.lines.join(", "),
        "alarm 3 14, setitimer 1 14, handler 2 7, thread 2 8, wait 2 9, real-time 2 9, \
         epoll 4 1, overrun 2 3, read 1 1, disarmed 5 0"
    );
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn processes_share_a_semaphore_and_may_set_their_affinity() {
    let mut node = Script::python(
        "import multiprocessing, os, time\n\
         os.sched_setaffinity(0, {0})\n\
         context = multiprocessing.get_context('fork')\n\
         ready = context.Semaphore(0)\n\
         context.Process(target=lambda: (time.sleep(1), ready.release(), time.sleep(99))).start()\n\
         input(); print(ready.acquire(timeout=5), flush=True); input()",
    )
    .boot(None);
    assert_eq!(node.ask("").as_deref(), Some("True"));
    assert_eq!((node.problems, node.remarks), (vec![], vec![]));
}

#[test]
#[ignore = "needs the exact tier"]
fn a_new_file_outside_the_folder_is_reported_but_a_temporary_file_is_inside() {
    let script = Script::shell(
        r#"cd "$(dirname "$0")"; read -r _; mktemp; read -r _; : >cache; echo; read -r _"#,
    );
    let mut node = script.boot(None);
    assert!(
        node.ask("").is_some() && node.remarks.is_empty(),
        "{node:?}"
    );
    node.ask("");
    assert!(
        matches!(&node.remarks[..], [Remark::OutsideFile(it)] if it.ends_with("/cache")),
        "{node:?}"
    );
}
