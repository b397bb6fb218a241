//! The regression suite: what is true of the whole, and what its tests share.
//!
//! Each of these is a module of the one binary `suite`, but for `released_program`: `cargo test -p seedbed-tests shrink::` runs one.
//!
//! | test | what it holds true |
//! |---|---|
//! | `determinism` | one seed is one run, however it is driven |
//! | `nondeterminism` | the determinism check catches hash order at the first event that it changes |
//! | `time_travel` | going to any place of a run of a million events is going there step by step |
//! | `driving` | a run that is driven at random is the plain run with the same faults |
//! | `figures` | the live diagram, the cluster view and the causes of events agree with the trace |
//! | `browsers` | the same seed gives the same run under WebAssembly |
//! | `catalog` | the scenarios of the catalog come out as they did before |
//! | `editing` | assignments reach every setting, listed values apply, and the catalog's suggestions flip the same verdicts |
//! | `ddia` | the anomalies of the book, their witnesses, and what takes them away |
//! | `planted` | each checker catches the bug that was planted for it |
//! | `shrink` | planted bugs are found by seed, shrunk to a few steps, explained, and shown again by what is left |
//! | `why` | incidents are at the moment things went wrong, and their explanations name the right events |
//! | `architecture` | the walls between the crates stand, and what is said to be absent is absent |
//! | `swarm` | whatever clusters, loads and faults are drawn, the protocol keeps what it promises |
//! | `promises` | each mode of replication keeps what it promises inside its budget of faults, and not beyond |
//! | `multi_leader` | under storms, several leaders converge, keep causal order, and report all that they discard |
//! | `storage` | every storage engine survives every crash, error and flipped bit, and all of them agree |
//! | `storage_planted` | each bug that was planted in a storage engine is caught by one of these tests |
//! | `released`, `released_program` | scenarios, stores and programs made with a released version keep working |
//! | `outside_crate` | the example protocol builds and runs in a crate outside the checkout, from a git address |
//! | `demands` | each `REQUIREMENTS.md` names tests that exist |
//! | `published` | our results match the cases that other projects have published; ignored by default |
//! | `judged` | each judge has something to catch and something to pass |

pub mod compare;
pub mod engines;
pub mod faulty;
pub mod long;
pub mod multi_leader;
pub mod promises;
pub mod runs;
pub mod sources;
