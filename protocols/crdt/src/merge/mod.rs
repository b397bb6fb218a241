//! Three-way merging: replicas edit copies of a value and merge them as Git merges branches.
//!
//! A replica commits [versions](Version) of the value, each of which records its parent versions.
//! When replicas exchange versions, two of them may turn out to be concurrent. Their *latest common
//! ancestor* then shows what each side changed. For example, Ann and Bob edit a shopping list:
//!
//! ```text
//!                    ┌──► "milk"                  Ann deletes the eggs ───┐
//!   "milk, eggs" ────┤                                                    ├──► "milk, flour"
//!                    └──► "milk, eggs, flour"     Bob adds flour ─────────┘
//!   common ancestor
//! ```
//!
//! Without the ancestor, it would be impossible to know whether Ann deleted the eggs or Bob added
//! them. Merging two values using their ancestor is called a *three-way merge*. [`ThreeWayMerge`]
//! is implemented for text (`ropey::Rope`), sets, [`Counter`] and maps of these types. If both
//! sides changed the same thing, the result contains both versions and records [a
//! conflict](TextConflict).
//!
//! # Several common ancestors
//!
//! If both replicas have merged the same two versions and then continued editing, there are two
//! latest common ancestors. This is called a criss-cross merge, and it is the normal case when
//! replicas edit continuously:
//!
//! ```text
//!   a ──┬──► a'       Compared with a alone, b's change is on both sides, and is merged twice.
//!       ╳             So a and b are merged first, and the result is the ancestor of a' and b'.
//!   b ──┴──► b'       It may need common ancestors of its own, and so on.
//! ```
//!
//! Git calls this the recursive strategy. The [graph](VersionGraph) caches the results, so each is
//! computed only once.
//!
//! # Merges are not versions
//!
//! In Git, a merge is a commit. Two replicas that merge concurrently create two commits, which must
//! then be merged in turn. Here, a merged value has no identity of its own and is derived from the
//! versions. A replica that continues editing commits a version with several parents.
//!
//! # Invariants
//!
//! - Replicas with the same versions have the same value and the same conflicts, regardless of the
//!   order in which the versions arrived. Swapping the two sides of a merge does not change the
//!   result.
//! - If only one side changed a value, that side's value is used unchanged. Merging a descendant is
//!   therefore a fast-forward.
//! - A replica that has a version also has all of its ancestors.
//! - [Collecting](VersionGraph::collect) versions does not affect later merges. Collection needs to know
//!   which versions the other replicas have, so an unresponsive replica blocks it until that
//!   replica is forgotten. Continuous editing also blocks it, because no version
//!   then descends from all earlier versions.
//!
//! # What real systems do
//!
//! | system | values | conflicts |
//! |---|---|---|
//! | Git | files, line by line | markers in the file, which the user resolves before committing |
//! | Irmin | any type with a three-way merge | the merge function returns an error |
//! | Dolt | tables, by row and cell | a table of conflicts |
//!
//! These systems identify a version by a hash of its content and parents, which also protects it
//! against modification. Here, a version is identified by its author and a sequence number.
//!
//! # Limitations
//!
//! Versions record the states of a text, not the edits that produced them. This leads to several
//! differences from a sequence CRDT, which gives each character an identity:
//!
//! - *Position.* In a run of identical characters, there is no way to know which one is new, so
//!   text that another user typed next to the run can end up inside it. A CRDT keeps that text
//!   where it was typed.
//! - *Duplicates.* If two users type the same text at the same position, it appears once. A CRDT
//!   keeps both copies, which is worse for a correction but better for two votes.
//! - *Deletion.* If one user deletes a sentence while another corrects it, the corrected sentence
//!   is kept, with a conflict. A CRDT deletes the sentence and keeps only the correction.
//! - *Interleaving.* Two texts typed at the same position appear one after the other. Some CRDTs
//!   interleave them character by character.
//! - *Moves.* If one user moves a paragraph while another corrects it, the paragraph appears twice:
//!   uncorrected at the new position, and corrected at the old one. Most CRDTs leave only the
//!   correction at the old position.
//! - *Cost.* No metadata is stored per character, and history can be discarded. However, a merge
//!   compares whole values, whereas a CRDT applies a single operation.
//!
//! `tests/limits.rs` demonstrates some of these cases.
//!
//! Repeated merges are the worst case. Suppose that five replicas edit a text of a few lines, and
//! each receives the others' versions only after committing its next one. Their edits then collide
//! constantly. The merged common ancestors are ordered differently from their descendants, which
//! looks like a change on both sides. Text is duplicated repeatedly, until a merge takes seconds.
//! With a text of several pages, the same replicas merge cleanly.

mod graph;

mod text;
mod value;

pub use graph::{Baseline, Version, VersionGraph};
pub use text::TextConflict;
pub use value::{Counter, MapConflict, Merged, ThreeWayMerge};
