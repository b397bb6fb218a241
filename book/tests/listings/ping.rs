//! A minimal complete program, in which two nodes bounce a message back and forth for one simulated
//! second.

use seedbed_sim::*;

#[derive(Clone, Debug, Hash)]
struct Ping;

impl Datum for Ping {
    fn kind(&self) -> Kind {
        Kind("ping")
    }
}

impl Payload for Ping {
    fn size_bytes(&self) -> u32 {
        1
    }
}

#[derive(Clone)]
struct Player {
    received: u32,
}

impl Process for Player {
    type Config = ();
    type Message = Ping;
    type Timer = ();
    type Request = ();
    type Reply = ();
    type Note = ();

    fn boot(_: &(), cx: &mut Context<Self>) -> Result<Self, Halt> {
        if cx.node() == NodeId(0) {
            cx.send(NodeId(1), Ping);
        }
        Ok(Self { received: 0 })
    }
    fn on_message(&mut self, from: NodeId, _: Ping, cx: &mut Context<Self>) -> Result<(), Halt> {
        self.received += 1;
        cx.send(from, Ping);
        Ok(())
    }
    fn on_timer(&mut self, _: (), _: &mut Context<Self>) -> Result<(), Halt> {
        Ok(())
    }
    fn on_synced(&mut self, _: SyncTicket, _: &mut Context<Self>) -> Result<(), Halt> {
        Ok(())
    }
    fn on_request(&mut self, _: RequestId, _: (), _: &mut Context<Self>) -> Result<(), Halt> {
        Ok(())
    }
}

pub(super) fn main() {
    let delay = Distribution::exponential(Span::from_millis(5)).unwrap();
    let spec = WorldSpec {
        nodes: vec![NodeSpec::new("left", ()), NodeSpec::new("right", ())],
        network: NetworkSpec::uniform(LinkSpec::fifo(delay)),
        trace: TraceLevel::Digest,
    };
    let mut world = World::<Player>::new(Seed(1), spec);
    world.run_until(Instant::from_millis(1000), &mut ());
    // The delays are random, but seed 1 gives this count on every run and every machine.
    assert_eq!(world.process(NodeId(1)).unwrap().received, 106);
}
