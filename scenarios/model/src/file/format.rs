//! A model of the whole file format, from which the JSON Schema and the book's reference tables are
//! generated.
//!
//! Reading a table visits the [declarations](mod@super::fields) of all its fields, whether or not
//! the file has them. The model merges the declarations that the catalog and the examples in this
//! folder reach. A test checks that these files contain every table and every kind.

use std::sync::LazyLock;

use seedbed_ordered::SortedMap;

use super::Protocols;
use super::diagnostic::Grammar;
use super::fields::{FieldDoc, Shape};
use crate::catalog::CATALOG;
use crate::families;

/// Example files that cover the features that no catalog scenario uses.
pub(super) const EXAMPLES: &[(&str, &str)] = &[
    ("arbiters.toml", include_str!("examples/arbiters.toml")),
    ("forwarding.toml", include_str!("examples/forwarding.toml")),
    ("layers.toml", include_str!("examples/layers.toml")),
    ("lease.toml", include_str!("examples/lease.toml")),
    ("chain.toml", include_str!("examples/chain.toml")),
    ("adapter.toml", include_str!("examples/adapter.toml")),
    ("servers.toml", include_str!("examples/servers.toml")),
    ("postgresql.toml", include_str!("examples/postgresql.toml")),
    (
        "redis.toml",
        include_str!("../families/program/starters/redis.toml"),
    ),
    (
        "etcd.toml",
        include_str!("../families/program/starters/etcd.toml"),
    ),
    ("changes.toml", include_str!("examples/changes.toml")),
    ("cluster.toml", include_str!("examples/cluster.toml")),
    ("engines.toml", include_str!("examples/engines.toml")),
    ("faults.toml", include_str!("examples/faults.toml")),
    ("leaderless.toml", include_str!("examples/leaderless.toml")),
    (
        "multi-leader.toml",
        include_str!("examples/multi-leader.toml"),
    ),
    ("network.toml", include_str!("examples/network.toml")),
    (
        "partitioned.toml",
        include_str!("examples/partitioned.toml"),
    ),
    ("profile.toml", include_str!("examples/profile.toml")),
    ("program.toml", include_str!("examples/program.toml")),
    (
        "program-load.toml",
        include_str!("examples/program-load.toml"),
    ),
    ("lesson.toml", include_str!("examples/lesson.toml")),
    ("quiet.toml", include_str!("examples/quiet.toml")),
    ("revisions.toml", include_str!("examples/revisions.toml")),
    ("services.toml", include_str!("examples/services.toml")),
    ("tables.toml", include_str!("examples/tables.toml")),
    (
        "transactions.toml",
        include_str!("examples/transactions.toml"),
    ),
    ("work.toml", include_str!("examples/work.toml")),
];

/// The reader's name for the root table.
pub(super) const ROOT: &str = "the scenario";

/// Everything that a file may contain.
#[derive(Default)]
pub(super) struct Format {
    /// The tables, by their names in error messages.
    pub(super) tables: SortedMap<&'static str, TableNode>,
}

#[derive(Default)]
pub(super) struct TableNode {
    /// The fields of all kinds together. Only those that every kind requires count as required.
    pub(super) fields: Vec<FieldDoc>,
    /// The fields of each kind, by the name and value of its selector.
    pub(super) kinds: SortedMap<(&'static str, String), Vec<FieldDoc>>,
}

impl Format {
    /// Returns the format, which is collected once because that reads the whole catalog.
    pub(super) fn get() -> &'static Self {
        static FORMAT: LazyLock<Format> = LazyLock::new(Format::collect);
        &FORMAT
    }

    fn collect() -> Self {
        let mut format = Self::default();
        let files = (CATALOG.iter().map(|it| it.text)).chain(EXAMPLES.iter().map(|it| it.1));
        for text in [include_str!("examples/defaults.toml")]
            .into_iter()
            .chain(files)
        {
            format.add(Grammar::of(&Protocols::BUILT_IN, text).0);
        }
        // These keywords depend on the protocol, and not every protocol has an example of each field.
        for (_, standard) in families::CATALOG {
            let protocol = standard();
            format.allow("a message", "kind", protocol.message_kinds());
            format.allow("a message in flight", "kind", protocol.message_kinds());
            format.allow("a fault", "message", protocol.message_kinds());
            format.allow("a fault", "note", protocol.note_kinds());
        }
        format
    }

    pub(super) fn add(&mut self, grammar: Grammar) {
        for mut table in grammar.tables {
            table
                .fields
                .retain(|it| it.section != super::nested::SECTION);
            let node = self.tables.entry(table.name).or_default();
            merge(&mut node.fields, &table.fields);
            if let Some(kind) = table.kind {
                merge(node.kinds.entry(kind).or_default(), &table.fields);
            }
        }
    }

    fn allow(&mut self, table: &'static str, field: &str, words: &[&'static str]) {
        let mut fields = self.tables.entry(table).or_default().fields.iter_mut();
        let doc = fields.find(|it| it.name == field).expect("it is declared");
        // An outside program lists no kinds, and may send any.
        let shape = match words {
            [] if field != "note" => Shape::Text,
            [] => return,
            _ => Shape::Words(words.to_vec()),
        };
        add_shapes(doc, &[shape]);
    }

    /// Returns the table that has the most fields of a section of the reference.
    pub(super) fn table_of(&self, section: &str) -> Option<&TableNode> {
        let count = |table: &&TableNode| table.section(section).count();
        self.tables
            .values()
            .rev()
            .max_by_key(count)
            .filter(|it| count(it) > 0 && !section.is_empty())
    }
}

impl TableNode {
    pub(super) fn section(&self, section: &str) -> impl Iterator<Item = &FieldDoc> {
        self.fields.iter().filter(move |it| it.section == section)
    }

    pub(super) fn kind(&self, word: &str) -> Option<&[FieldDoc]> {
        Some(self.kinds.iter().find(|(it, _)| it.1 == word)?.1)
    }
}

/// Adds the fields of one table to those of the earlier tables. The first default counts.
fn merge(all: &mut Vec<FieldDoc>, table: &[FieldDoc]) {
    let is_first = all.is_empty();
    for known in &mut *all {
        known.is_required &= table
            .iter()
            .any(|it| it.name == known.name && it.is_required);
    }
    for doc in table {
        let Some(known) = all.iter_mut().find(|it| it.name == doc.name) else {
            let is_required = is_first && doc.is_required;
            all.push(FieldDoc {
                is_required,
                ..doc.clone()
            });
            continue;
        };
        add_shapes(known, &doc.syntax.shapes);
        if known.is_setting() && !doc.is_setting() {
            (known.section, known.about) = (doc.section, doc.about.clone());
        } else if !doc.is_setting() && !known.about.contains(&doc.about) {
            known.about = format!("{} {}", known.about, doc.about);
            // Kinds that describe a field differently have no common default.
            known.default = None;
        }
    }
}

fn add_shapes(doc: &mut FieldDoc, shapes: &[Shape]) {
    for shape in shapes {
        if !doc.syntax.shapes.contains(shape) {
            doc.syntax.shapes.push(shape.clone());
        }
    }
}
