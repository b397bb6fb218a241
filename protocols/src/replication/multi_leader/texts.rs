//! Texts that several people edit at the same time, with the sequences of [`crdt`](crate::crdt::sequence) or the versions of
//! [`merge`](crate::merge).
//!
//! A client writes the whole text, as a web form does, and sends the one along that it has seen before. So its leader can tell what was typed,
//! also if others have typed meanwhile. Who writes a text that it has never seen replaces it.

mod versions;
mod window;

use std::hash::{Hash, Hasher};
use std::ops::Range;

use bytes::Bytes;
use ropey::Rope;

use self::versions::{push_versions, read_versions};
use self::window::Window;
use super::parts::{Parts, push_number, push_part};
use super::transform::Shared;
use crate::crdt::sequence::{Document, InsertionOrder, Operation};
use crate::kv::{CausalContext, Operation as Request};
use crate::merge::VersionGraph;
use crate::ot::{Component, Side, TextOperation};
use crate::versioning::{ActorId, VersionVector};

/// How concurrent edits of a text are merged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Texts {
    /// Character by character, in Fugue order: what two people type at one place stays apart.
    #[default]
    Fugue,
    /// Character by character, in the order of a replicated growable array.
    Rga,
    /// By comparing both versions with the last one that their authors had in common, as Git does.
    ThreeWay,
    /// By the first leader, which puts all edits in order and moves each by those before it (`transform.rs`), as Google Docs does.
    Transform,
}

impl Texts {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("fugue", Self::Fugue),
        ("rga", Self::Rga),
        ("three-way", Self::ThreeWay),
        ("transform", Self::Transform),
    ];
}

/// A text, with what is needed to merge edits into it.
#[derive(Clone, Debug)]
pub(super) enum Text {
    Sequence(Document),
    Versions(VersionGraph<Rope>),
    Shared(Shared),
}

/// Its encoding tells whether two are equal.
impl PartialEq for Text {
    fn eq(&self, other: &Self) -> bool {
        self.encode() == other.encode()
    }
}

impl Eq for Text {}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.encode().hash(state);
    }
}

const SEQUENCE: u64 = 0;
const VERSIONS: u64 = 1;
const SHARED: u64 = 2;

impl Text {
    pub(super) fn new(texts: Texts) -> Self {
        match texts {
            Texts::Fugue => Self::Sequence(Document::new(InsertionOrder::Fugue)),
            Texts::Rga => Self::Sequence(Document::new(InsertionOrder::Rga)),
            Texts::ThreeWay => Self::Versions(VersionGraph::default()),
            Texts::Transform => Self::Shared(Shared::new()),
        }
    }

    /// Makes the text what a user has written, and returns the edits for others.
    pub(super) fn write(&mut self, actor: ActorId, text: &str) -> Bytes {
        let mut edits = Vec::new();
        match self {
            Self::Sequence(document) => {
                let old = Rope::from_str(&document.text());
                let difference = TextOperation::difference(&old, &Rope::from_str(text));
                for (position, deleted, inserted) in replacements(&difference) {
                    let edit = document.edit(actor, position, deleted, &inserted);
                    let mut encoded = Vec::new();
                    let edit = edit.expect("the difference fits the text");
                    edit.encode(&mut encoded);
                    push_part(&encoded, &mut edits);
                }
            }
            Self::Versions(graph) => {
                let known = graph.known().clone();
                graph.commit(actor, Rope::from_str(text));
                push_versions(graph, &known, &mut edits);
            }
            Self::Shared(_) => unreachable!("the first leader makes changes of its edits"),
        }
        edits.into()
    }

    /// Applies edits that another leader has returned from [`write`](Self::write). The error says what is wrong with them.
    pub(super) fn apply(&mut self, edits: &[u8]) -> Result<(), String> {
        let mut parts = Parts::new(edits);
        match self {
            Self::Sequence(document) => {
                while !parts.rest().is_empty() {
                    let operation =
                        Operation::decode(parts.part()?).map_err(|it| it.to_string())?;
                    document.apply(&operation).map_err(|it| it.to_string())?;
                }
            }
            Self::Versions(graph) => read_versions(graph, &mut parts)?,
            Self::Shared(shared) => shared.apply(edits)?,
        }
        Ok(())
    }

    /// Merges the text of another replica.
    pub(super) fn merge(&mut self, other: &Self) -> Result<(), String> {
        match (self, other) {
            (Self::Sequence(own), Self::Sequence(other)) => {
                own.merge(other).map_err(|error| error.to_string())
            }
            (Self::Versions(own), Self::Versions(other)) => {
                for version in other.versions_after(own.known()) {
                    own.insert(version);
                }
                // The graph remembers the result for readers.
                own.merged();
                Ok(())
            }
            (Self::Shared(own), Self::Shared(other)) => {
                own.merge(other);
                Ok(())
            }
            _ => Err("a text of another kind".to_owned()),
        }
    }

    pub(super) fn content(&self) -> Bytes {
        match self {
            Self::Sequence(document) => document.text().into(),
            Self::Versions(graph) => graph.clone().merged().value.to_string().into(),
            Self::Shared(shared) => shared.content(),
        }
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.encode().len()
    }

    pub(super) fn encode(&self) -> Bytes {
        let mut out = Vec::new();
        match self {
            Self::Sequence(document) => {
                push_number(SEQUENCE, &mut out);
                document.encode(&mut out);
            }
            Self::Versions(graph) => {
                push_number(VERSIONS, &mut out);
                push_versions(graph, &VersionVector::default(), &mut out);
            }
            Self::Shared(shared) => {
                push_number(SHARED, &mut out);
                shared.encode(&mut out);
            }
        }
        out.into()
    }

    /// The reverse; the error says what is wrong.
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, String> {
        let mut parts = Parts::new(bytes);
        match parts.number()? {
            SEQUENCE => {
                let document = Document::decode(parts.rest()).map_err(|error| error.to_string())?;
                Ok(Self::Sequence(document))
            }
            VERSIONS => {
                let mut graph = VersionGraph::default();
                read_versions(&mut graph, &mut parts)?;
                Ok(Self::Versions(graph))
            }
            SHARED => Shared::decode(&mut parts).map(Self::Shared),
            other => Err(format!("a text of the unknown kind {other}")),
        }
    }
}

/// What a client has seen of a text after an operation. It is the context of its next one.
pub(super) fn seen_after(operation: &Request, read: Option<&Bytes>) -> CausalContext {
    let text = match operation {
        Request::Get { .. } => read,
        Request::Put { value, .. } | Request::CompareAndSet { new: value, .. } => Some(value),
        Request::Delete { .. } => None,
        _ => return CausalContext::default(),
    };
    // The first byte tells an empty text from none.
    let text = text.map_or(&b""[..], |it| it);
    CausalContext([b"=", text].concat().into())
}

/// What becomes of a text if a user makes `written` of the one that it has `seen`.
pub(super) fn intended(current: &str, seen: &CausalContext, written: &str) -> String {
    let seen = seen.0.get(1..).and_then(|it| str::from_utf8(it).ok());
    let Some(seen) = seen.filter(|it| *it != current) else {
        return written.to_owned();
    };
    let Some(window) = Window::around_edit(current, seen, written) else {
        return transformed(current, seen, written);
    };
    let Range { start, end } = window.current;
    let passage = transformed(
        &current[start..end],
        &seen[window.seen],
        &written[window.written],
    );
    [&current[..start], &passage, &current[end..]].concat()
}

/// Applies the edit from `seen` to `written` to the current text.
fn transformed(current: &str, seen: &str, written: &str) -> String {
    let (seen, mut text) = (Rope::from_str(seen), Rope::from_str(current));
    let meanwhile = TextOperation::difference(&seen, &text);
    let edit = TextOperation::difference(&seen, &Rope::from_str(written));
    let edit = edit.transform(&meanwhile, Side::Left);
    edit.apply(&mut text).expect("both begin with one text");
    text.to_string()
}

/// The edits of an operation: where, how many characters are deleted there, and what is inserted. Each place is that after the edits before.
fn replacements(operation: &TextOperation) -> Vec<(usize, usize, String)> {
    let mut edits: Vec<(usize, usize, String)> = Vec::new();
    let mut position = 0;
    for component in operation.components() {
        match component {
            Component::Retain(count) => position += count,
            Component::Delete(count) => edits.push((position, *count, String::new())),
            Component::Insert(text) => {
                edits.push((position, 0, text.clone()));
                position += text.chars().count();
            }
        }
    }
    edits
}
