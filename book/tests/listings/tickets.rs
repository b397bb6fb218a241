//! The test of "Async nodes".

use std::collections::BTreeSet;
use std::sync::Arc;

use seedbed_tokio::*;
use tokio::sync::Mutex;

/// Hands out numbers, and stores each one first.
struct Tickets;

impl AsyncNode for Tickets {
    type Config = ();
    type Message = ();
    type Request = ();
    type Reply = usize;
    type Note = ();

    async fn run((): (), io: Io<Self>) -> Handled {
        io.disk().append("count", b"");
        io.disk().sync_dir();
        let count = Arc::new(Mutex::new(io.disk().read("count").unwrap().len()));
        loop {
            let (id, ()) = io.request().await;
            let (io, count) = (io.clone(), Arc::clone(&count));
            tokio::spawn(async move {
                let number = *count.lock().await + 1; // The lock is released too soon.
                io.disk().append("count", b"x");
                io.sync("count").await;
                *count.lock().await = number;
                io.reply(id, Outcome::Ok(number));
            });
        }
    }
}

fn no_number_is_handed_out_twice() {
    let unique = Invariant::on_reply(
        "unique",
        BTreeSet::new(),
        |seen, _, (): &(), number: &usize| {
            assert!(seen.insert(*number), "{number} was handed out twice");
            Ok(())
        },
    );
    Tickets::hunt([()])
        .requests(|_, _| ())
        .invariant(unique)
        .run();
}
