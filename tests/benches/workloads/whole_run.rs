//! The unit in which forks, seeks and shrinking have their goals.

use seedbed_session::{self as session, Keep};
use seedbed_sim::Seed;

/// Returns the CPU seconds of one run of `lag/generated-load`, as a sweep makes it.
pub(crate) fn seconds() -> f64 {
    let scenario = seedbed_tests::runs::scenario("lag/generated-load");
    crate::goals::best_seconds(|| {
        let mut run = session::open("bench", scenario.clone(), Seed(1), Keep::Digest);
        run.omit_details();
        run.run_to_end();
        run.outcome()
    })
}
