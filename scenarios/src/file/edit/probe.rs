//! Probes the reader to find out which fields each table of a file may have, and which values they
//! accept.
//!
//! The reader reveals what a field accepts only when it reads a value. The file is therefore read
//! twice, first unchanged to discover the fields, and then with a placeholder in each absent field.
//! A field that the reader reports as misplaced does not apply to this scenario.

use std::collections::BTreeMap;
use std::ops::Range;

use toml::de::DeTable;
use toml_edit::DocumentMut;

use crate::file::diagnostic::{Problems, Shape};
use crate::file::format::{FileGrammar, ROOT, place};
use crate::file::reference::descriptions::{Descriptions, FieldDoc};
use crate::file::settings::document::get_mut;
use crate::file::settings::walk;
use crate::file::{Protocols, read_text};

/// A placeholder value that no field accepts, which makes the reader continue with the field's
/// default.
const PLACEHOLDER: &str = "";

/// The arrays whose tables have mutually exclusive fields, such as `at` and `after`. Such fields
/// have no default and get no placeholder.
const WITH_ALTERNATIVES: [&str; 5] = ["link", "fault", "step", "message", "partition"];

/// A field that applies to the scenario.
pub(super) struct Field {
    pub(super) doc: FieldDoc,
    pub(super) shapes: Vec<Shape>,
    /// The kind of entity that the field refers to by name, such as `replica` or `site`, or `None`
    /// if the field does not hold a name.
    pub(super) refers_to: Option<&'static str>,
    pub(super) is_required: bool,
    /// Whether the field's value determines which other fields the table has.
    pub(super) is_kind: bool,
    /// Whether a protocol or an engine declares the field.
    pub(super) is_declared: bool,
}

/// The fields of each table, by the table's path.
pub(super) type Tables = BTreeMap<Vec<String>, Vec<Field>>;

pub(super) fn probe(
    protocols: Protocols,
    mut document: DocumentMut,
    descriptions: &Descriptions,
) -> Tables {
    let mut tables = Tables::new();
    read(
        protocols,
        &document.to_string(),
        &mut |grammar, path, span, _| {
            tables.insert(path.to_vec(), fields(grammar, &span, descriptions));
        },
    );
    for (path, fields) in &tables {
        let Some(table) = get_mut(&mut document, path).and_then(|it| it.as_table_like_mut()) else {
            continue;
        };
        let needs_default = path.len() > 2 && path[0] == "cluster"
            || path
                .first()
                .is_none_or(|it| WITH_ALTERNATIVES.contains(&it.as_str()));
        // Skip `name`, because setting it would change the path of its table.
        for Field { doc, .. } in fields.iter().filter(|it| it.doc.name != "name") {
            if !table.contains_key(&doc.name) && (doc.default.is_some() || !needs_default) {
                table.insert(&doc.name, toml_edit::value(PLACEHOLDER));
            }
        }
    }
    read(
        protocols,
        &document.to_string(),
        &mut |grammar, path, _, table| {
            tables
                .entry(path.to_vec())
                .or_default()
                .retain_mut(|field| {
                    let Some(value) = table.get(field.doc.name.as_str()) else {
                        return false;
                    };
                    let place = place(&value.span());
                    field.shapes = grammar.shapes.get(&place).cloned().unwrap_or_default();
                    field.refers_to = grammar.references.get(&place).copied();
                    !grammar.misplaced.contains(&place)
                });
        },
    );
    tables
}

type Visitor<'a> = dyn FnMut(&FileGrammar, &[String], Range<usize>, &DeTable<'_>) + 'a;

/// Reads a file, and visits each table with its path and its position.
fn read(protocols: Protocols, text: &str, visit: &mut Visitor<'_>) {
    let problems = Problems::and_grammar();
    read_text(protocols, text, &problems);
    let grammar = FileGrammar::new(problems.into_grammar());
    if let Ok(tree) = DeTable::parse(text) {
        walk(
            tree.get_ref(),
            0..0,
            &mut Vec::new(),
            &mut |path, span, table| {
                visit(&grammar, path, span, table);
            },
        );
    }
}

fn fields(grammar: &FileGrammar, span: &Range<usize>, descriptions: &Descriptions) -> Vec<Field> {
    let Some(table) = grammar.tables.get(&place(span)) else {
        return Vec::new();
    };
    let mut shapes = grammar.shapes.get(&place(span)).into_iter().flatten();
    let table_name = shapes.find_map(|shape| match shape {
        Shape::Table(name) => Some(*name),
        _ => None,
    });
    let field = |name: &&str| {
        let declared = table.settings.iter().find(|it| it.name == *name);
        let doc = declared.or_else(|| descriptions.field(table_name.unwrap_or(ROOT), name))?;
        Some(Field {
            doc: doc.clone(),
            shapes: Vec::new(),
            refers_to: None,
            is_required: table.required.contains(name),
            is_kind: table.kind == Some(*name),
            is_declared: declared.is_some(),
        })
    };
    table.fields.iter().filter_map(field).collect()
}
