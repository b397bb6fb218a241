//! Reads the files of a JSON Schema, and finds the targets of references.

use std::collections::{BTreeMap, BTreeSet};

use crate::error::{Error, Result};
use crate::schema::{SourceFile, Sources, join};
use crate::text::tree::{Content, Node};

/// A parsed file.
pub(super) struct Document {
    pub(super) file: SourceFile,
    pub(super) root: Node,
    /// The path of each file that a reference names, if that file exists.
    imports: BTreeMap<String, String>,
}

/// A JSON value, and the position of its document.
pub(super) type Target<'a> = (usize, &'a Node);

/// Reads the files at `paths`, followed by those that they refer to.
pub(super) fn read(sources: &Sources, paths: &[String]) -> Result<Vec<Document>> {
    let mut seen: BTreeSet<_> = paths.iter().map(|path| join("", path)).collect();
    let mut files = (paths.iter().map(|path| sources.open(path))).collect::<Result<Vec<_>>>()?;
    let mut documents = Vec::new();
    while let Some(file) = files.get(documents.len()).cloned() {
        let root = Node::parse(&file.text).map_err(|error| error.in_file(&file))?;
        let mut names = BTreeSet::new();
        visit(&root, &mut |node| {
            names.extend(attribute(node, "$ref").map(|it| split(it).0));
        });
        let mut imports = BTreeMap::new();
        for name in names
            .into_iter()
            .filter(|it| !it.is_empty() && !it.contains(':'))
        {
            // A name that is not a file may be an `$id`. If not, `Resolver::resolve` reports it.
            if let Ok(imported) = sources.import(&file.path, &unescape(name)) {
                imports.insert(name.to_owned(), imported.path.clone());
                if seen.insert(imported.path.clone()) {
                    files.push(imported);
                }
            }
        }
        documents.push(Document {
            file,
            root,
            imports,
        });
    }
    Ok(documents)
}

/// An index of everything that a reference can name.
#[derive(Default)]
pub(super) struct Resolver<'a> {
    documents: &'a [Document],
    paths: BTreeMap<String, usize>,
    /// The subschemas that have an `$id`, under it and under each of its suffixes after a slash.
    ids: BTreeMap<&'a str, Target<'a>>,
    /// For each reference, the innermost subschema with an `$id` around it, or else the root.
    bases: BTreeMap<(usize, usize), &'a Node>,
    /// The members and the anchors of objects, by document, the object's offset and name.
    members: BTreeMap<(usize, usize, &'a str), &'a Node>,
    anchors: BTreeMap<(usize, usize, &'a str), &'a Node>,
}

impl<'a> Resolver<'a> {
    pub(super) fn new(documents: &'a [Document]) -> Self {
        let mut resolver = Self {
            documents,
            ..Self::default()
        };
        for (file, document) in documents.iter().enumerate() {
            resolver.paths.insert(join("", &document.file.path), file);
            let id_keyword = if document.draft() == Some("04") {
                "id"
            } else {
                "$id"
            };
            let mut bases = vec![&document.root];
            visit(&document.root, &mut |node| {
                bases.retain(|base| base.span.contains(&node.span.start));
                let (id, fragment) = attribute(node, id_keyword).map(split).unwrap_or_default();
                if !id.is_empty() && fragment.is_empty() {
                    bases.push(node);
                    let suffixes = id.match_indices('/').map(|(offset, _)| &id[offset + 1..]);
                    for name in suffixes.chain([id]) {
                        resolver.ids.entry(name).or_insert((file, node));
                    }
                }
                let base = bases[bases.len() - 1];
                let anchor = attribute(node, "$anchor").unwrap_or(fragment);
                resolver
                    .anchors
                    .insert((file, base.span.start, anchor), node);
                for member in node.object().unwrap_or_default() {
                    resolver
                        .members
                        .insert((file, node.span.start, &member.name), &member.value);
                    if member.name == "$ref" {
                        resolver.bases.insert((file, member.value.span.start), base);
                    }
                }
            });
        }
        resolver
    }

    /// Follows the value of a `$ref`. It returns `None` for a URL that no file has as its `$id`.
    pub(super) fn resolve(&self, (file, reference): Target<'_>) -> Result<Option<Target<'a>>> {
        let text = reference.string()?;
        let missing = |expected: &str| {
            let error = Error::new(format!("cannot find `{text}`")).at(reference.span.clone());
            error.expected(expected)
        };
        let (name, fragment) = split(text);
        let (file, base) = if name.is_empty() {
            (file, self.bases[&(file, reference.span.start)])
        } else if let Some(path) = self.documents[file].imports.get(name) {
            (self.paths[path], &self.documents[self.paths[path]].root)
        } else if let Some(target) = self.ids.get(name.trim_start_matches(['.', '/'])) {
            *target
        } else if name.contains(':') {
            return Ok(None);
        } else {
            return Err(missing(
                "a readable file, relative to this one or to an include path",
            ));
        };
        let fragment = unescape(fragment);
        let step = |node: &'a Node, name: &str| match &node.content {
            Content::Array(items) => items.get(name.parse::<usize>().ok()?),
            _ => {
                let name = name.replace("~1", "/").replace("~0", "~");
                let members: &BTreeMap<(_, _, &str), &'a Node> = &self.members;
                members.get(&(file, node.span.start, &name)).copied()
            }
        };
        let anchors: &BTreeMap<(_, _, &str), &'a Node> = &self.anchors;
        let found = match fragment.strip_prefix('/') {
            Some(pointer) => pointer.split('/').try_fold(base, step),
            None if fragment.is_empty() => Some(base),
            None => anchors.get(&(file, base.span.start, &fragment)).copied(),
        };
        let node =
            found.ok_or_else(|| missing("the path of a subschema, such as `#/$defs/item`"))?;
        Ok(Some((file, node)))
    }
}

impl Document {
    /// Returns the number of the draft, if it is 7 or earlier.
    pub(super) fn draft(&self) -> Option<&str> {
        attribute(&self.root, "$schema")?
            .split_once("/draft-")?
            .1
            .get(..2)
    }
}

/// Calls `action` with each object in a value, outermost first.
pub(super) fn visit<'a>(node: &'a Node, action: &mut dyn FnMut(&'a Node)) {
    match &node.content {
        Content::Scalar(_) => {}
        Content::Array(items) => items.iter().for_each(|item| visit(item, action)),
        Content::Object(members) => {
            action(node);
            members.iter().for_each(|it| visit(&it.value, action));
        }
    }
}

/// Returns a member of an object, if it is a string.
pub(super) fn attribute<'a>(node: &'a Node, name: &str) -> Option<&'a str> {
    node.get(name)?.string().ok()
}

/// Splits a reference into the name of a document and a fragment.
fn split(reference: &str) -> (&str, &str) {
    reference.split_once('#').unwrap_or((reference, ""))
}

/// Decodes the escapes of a URL, such as `%20`.
fn unescape(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.get(..2).and_then(|it| u8::from_str_radix(it, 16).ok()) {
            Some(byte) => bytes.extend([&[byte], &part.as_bytes()[2..]].concat()),
            None => bytes.extend([b"%", part.as_bytes()].concat()),
        }
    }
    String::from_utf8_lossy(&bytes).into()
}
