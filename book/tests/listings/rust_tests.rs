//! The fragments of "Rust tests", with the names that they assume.

use seedbed_search::*;

fn with_linearizability<P>(hunt: Hunt<P>) -> Hunt<P>
where
    P: Process<Request = Plain<Option<i64>>, Reply = Plain<Option<i64>>>,
{
    use seedbed_checkers::invariant::{Function, Model, Value, linearizable};

    hunt.invariant(linearizable(
        Model::Register,
        |request: &Option<i64>| {
            (
                "x".into(),
                request.map_or(Function::Read, |it| Function::Write(Value::Int(it))),
            )
        },
        |reply: &Option<i64>| reply.map(Value::Int),
    ))
}

fn exhaustive<Paxos: Process<Config: Copy> + std::hash::Hash>(
    config: Paxos::Config,
    agreement: fn() -> Invariant<Paxos>,
) where
    Paxos::Request: From<Propose>,
{
    Exhaustive::<Paxos>::new([config; 3])
        .request(NodeId(0), Propose(1))
        .request(NodeId(1), Propose(2))
        .invariant(agreement())
        .run();
}

struct Propose(u64);
