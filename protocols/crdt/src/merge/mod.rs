//! ThreeWayMerge versions: replicas edit copies of a value, and merge them as Git merges branches.
//!
//! A replica commits [versions](Version) of the value, each with the versions that it was made
//! from. When replicas exchange their versions, two of them can turn out to be concurrent. Then the
//! *latest common ancestor* tells what each side changed. Ann and Bob edit a shopping list:
//!
//! ```text
//!                    ┌──► "milk"                  Ann deletes the eggs ───┐
//!   "milk, eggs" ────┤                                                    ├──► "milk, flour"
//!                    └──► "milk, eggs, flour"     Bob adds flour ─────────┘
//!   common ancestor
//! ```
//!
//! Without the ancestor nobody could tell whether Ann deleted the eggs or Bob added them. A merge
//! of two values with their ancestor is a *three-way merge*. [`ThreeWayMerge`] is implemented for
//! text (`ropey::Rope`), sets, [`Counter`] and maps of them. Where both sides changed the same
//! thing, the result has both versions, and [a conflict](TextConflict) that says so.
//!
//! # Several common ancestors
//!
//! If both replicas have merged the same two versions and gone on, there are two latest common
//! ancestors. That is a criss-cross merge, and among replicas that edit all the time it is the
//! normal case:
//!
//! ```text
//!   a ──┬──► a'       Compared with a alone, b's change is on both sides, and is merged twice.
//!       ╳             So a and b are merged first, and the result is the ancestor of a' and b'.
//!   b ──┴──► b'       It may need common ancestors of its own, and so on.
//! ```
//!
//! Git calls this strategy recursive. The [graph](VersionGraph) keeps the results, so each is
//! computed once.
//!
//! # Merges are not versions
//!
//! In Git a merge is a commit. When two replicas merge at the same time, they make two commits,
//! which have to be merged again. Here a merged value has no identity of its own. It follows from
//! the versions, and whoever goes on editing commits a version with several parents.
//!
//! # Invariants
//!
//! - Replicas with the same versions have the same value and the same conflicts, whatever the order
//!   in which the versions arrived. Exchanging the two sides of a merge changes nothing.
//! - A value that only one side changed is taken as it is. So merging a descendant is a
//!   fast-forward.
//! - With each version a replica has all of its ancestors.
//! - [Collecting](Replica::collect) versions changes no later merge. It needs to know what the
//!   other replicas have, so one that is silent holds it back until it is
//!   [forgotten](Replica::forget). So does editing without any pause, in which no version descends
//!   from all before it.
//!
//! # What real systems do
//!
//! | system | values | conflicts |
//! |---|---|---|
//! | Git | files, by lines | marks in the file, and a person resolves them before the commit |
//! | Irmin | any type with a three-way merge | the merge function returns an error |
//! | Dolt | tables, by rows and cells | a table of conflicts |
//!
//! They identify a version by a hash of its content and its parents, which also protects it from
//! changes. Here it is the author and a number.
//!
//! # What it can't do
//!
//! Versions tell what a text was, and not what was done to it. Compared with a sequence CRDT, which
//! gives each letter an identity:
//!
//! - *Place.* Between equal letters nobody can tell which one is new, so text that another user
//!   typed beside them can end up between them. A CRDT keeps it where it was typed.
//! - *Count.* What two users typed alike at the same place is there once. A CRDT has it twice. For
//!   a correction that is worse, and for two votes it is better.
//! - *Deletion.* Where one user deletes a sentence and another one corrects it, the corrected
//!   sentence stays, with a conflict. A CRDT deletes the sentence and keeps the lone correction.
//! - *Mixing.* Two texts that are typed at the same place stand one after the other. Some CRDTs mix
//!   them letter by letter.
//! - *Moving.* A paragraph that one user moves and another one corrects is there twice: the old
//!   text at the new place, and the corrected one at the old place. Most CRDTs leave the lone
//!   correction at the old place.
//! - *Cost.* Nothing is stored for a letter, and history can go. But a merge compares whole values,
//!   where a CRDT applies one operation.
//!
//! `tests/limits.rs` shows some of them.
//!
//! Merges of merges suffer most. Where five replicas type into a text of a few lines, and hear of
//! each other only after their next version, everybody is in everybody's way all the time. Then the
//! common ancestors are arranged otherwise than what was made of them, which looks like a change on
//! both sides. Text is doubled again and again, until merging takes seconds. In a text of some
//! pages the same replicas merge cleanly.

mod graph;
mod replica;
#[cfg(test)]
mod tests;
mod text;
mod value;

pub use graph::{Baseline, Version, VersionGraph};
pub use replica::{NoCommonHistoryError, Replica, Update};
pub use text::TextConflict;
pub use value::{Counter, MapConflict, Merged, ThreeWayMerge};
