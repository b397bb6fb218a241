//! The first test of "A protocol of your own".

use seedbed_search::*;

/// Sends each requested number to all nodes, and keeps the highest that it receives.
struct Max(u64);

impl Node for Max {
    type Config = ();
    type Message = u64;
    type Timer = ();
    type Request = u64;
    type Reply = u64;
    type Note = ();

    fn boot(_: &(), _: &mut Cx<Self>) -> Result<Self, Halt> {
        Ok(Max(0))
    }

    fn on_request(&mut self, id: RequestId, number: u64, cx: &mut Cx<Self>) -> Handled {
        (0..3).for_each(|to| cx.send(NodeId(to), number));
        cx.reply(id, Outcome::Ok(self.0.max(number)));
        Ok(())
    }

    fn on_message(&mut self, _: NodeId, number: u64, _: &mut Cx<Self>) -> Handled {
        self.0 = self.0.max(number);
        Ok(())
    }
}

fn the_maximum_never_falls() {
    let rule = Invariant::on_reply("never-falls", 0, |max, before, _: &u64, reply: &u64| {
        *max = *reply.max(max);
        assert!(reply >= before, "got {reply} after {before}");
        Ok(())
    });
    let hunt = Max::hunt([(); 3]).requests(|random, _| random.below(100));
    hunt.invariant(rule).run();
}
