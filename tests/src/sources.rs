//! Helpers that read the project's own sources, to test documented claims about what the code does
//! not use.
//!
//! This is not a Rust parser. It strips comments and tests, and then examines words and paths,
//! relying on rustfmt to keep their layout regular. It errs on the side of false positives.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// One source file.
#[derive(Clone, Debug)]
pub struct Source {
    /// The file's path from the root of the repository, with `/` as the separator.
    pub path: String,
    /// The file's contents.
    pub text: String,
    /// The file's contents without comments and `#[cfg(test)]` modules.
    pub code: String,
}

/// Returns the root of the repository.
pub fn root() -> PathBuf {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    tests.parent().expect("a parent folder").to_path_buf()
}

/// Reads a file from the repository.
///
/// # Panics
/// Panics if the file cannot be read.
pub fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the pieces of `text` that are between backticks.
pub fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the names of the `#[test]` functions under these folders.
pub fn test_names(folders: &[&str]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for source in folders.iter().flat_map(|folder| all(folder)) {
        let after_attribute = source.text.split("#[test]").skip(1);
        found.extend(after_attribute.filter_map(|rest| {
            let (_, rest) = rest.split_once("fn ")?;
            Some(rest.split_once('(')?.0.to_owned())
        }));
    }
    found
}

/// Returns the cells of each table row in one section of a page, excluding header rows.
///
/// # Panics
/// Panics if the page has no such section.
pub fn table<'a>(page: &'a str, section: &str) -> Vec<Vec<&'a str>> {
    let (_, rest) = page
        .split_once(&format!("## {section}\n"))
        .unwrap_or_else(|| panic!("there is no section {section}"));
    let section = rest.split("\n## ").next().expect("what comes first");
    let mut rows = Vec::new();
    let mut is_head = true;
    for line in section.lines() {
        let Some(cells) = line.strip_prefix('|').and_then(|it| it.strip_suffix('|')) else {
            is_head = true;
            continue;
        };
        if cells.starts_with("---") {
            is_head = false;
        } else if !is_head {
            rows.push(cells.split('|').map(str::trim).collect());
        }
    }
    rows
}

/// Returns the Rust files under a folder in sorted order, including tests and benchmarks.
///
/// # Panics
/// Panics if the folder cannot be read.
pub fn all(folder: &str) -> Vec<Source> {
    let mut paths = Vec::new();
    collect(&root().join(folder), &mut paths);
    paths.sort();
    paths.iter().map(|path| source(path)).collect()
}

/// Returns the Rust files under a folder, excluding test files.
///
/// # Panics
/// Panics if the folder cannot be read or is empty.
pub fn production(folder: &str) -> Vec<Source> {
    let all = all(folder);
    let test_modules: Vec<String> = all.iter().flat_map(test_modules).collect();
    let is_test = |path: &str| {
        test_modules
            .iter()
            .any(|module| path == format!("{module}.rs") || path.starts_with(&format!("{module}/")))
    };
    let found: Vec<Source> = all
        .into_iter()
        .filter(|source| !is_test(&source.path))
        .collect();
    assert!(!found.is_empty(), "{folder} holds no sources");
    found
}

fn collect(folder: &Path, paths: &mut Vec<PathBuf>) {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{folder:?}: {error}"));
    for entry in entries {
        let path = entry.expect("an entry of the folder").path();
        if path.is_dir() && path.file_name().is_none_or(|name| name != "target") {
            collect(&path, paths);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            paths.push(path);
        }
    }
}

fn source(path: &Path) -> Source {
    let text = fs::read_to_string(path).unwrap_or_else(|error| panic!("{path:?}: {error}"));
    let relative = path.strip_prefix(root()).expect("it is under the root");
    Source {
        path: relative.to_string_lossy().replace('\\', "/"),
        code: without_tests(&without_comments(&text)),
        text,
    }
}

fn without_comments(text: &str) -> String {
    let code = |line: &str| {
        let end = line.find("//").unwrap_or(line.len());
        line[..end].trim_end().to_owned()
    };
    text.lines().map(code).collect::<Vec<_>>().join("\n")
}

/// Removes the test module from the end of a file.
fn without_tests(code: &str) -> String {
    let end = code.find("#[cfg(test)]\nmod tests {");
    code[..end.unwrap_or(code.len())].to_owned()
}

/// Returns the test modules that a file declares, as paths without `.rs`.
fn test_modules(source: &Source) -> Vec<String> {
    let (folder, name) = source.path.rsplit_once('/').expect("it is in a folder");
    let home = match name {
        "mod.rs" | "lib.rs" | "main.rs" => folder.to_owned(),
        _ => source.path.trim_end_matches(".rs").to_owned(),
    };
    let mut modules = Vec::new();
    let mut lines = source.code.lines().map(str::trim);
    while let Some(line) = lines.next() {
        if line != "#[cfg(test)]" {
            continue;
        }
        let declared = lines.next().and_then(|line| line.strip_suffix(';'));
        let declared = declared.and_then(|line| line.rsplit_once("mod "));
        modules.extend(declared.map(|(_, name)| format!("{home}/{name}")));
    }
    modules
}

impl Source {
    /// Returns the first name after `root::` in every path in the code. For
    /// `seedbed_sim::{disk::X, Span}`, these are `disk` and `Span`. An import of `root` itself is
    /// reported as `*`.
    pub fn names_of(&self, root: &str) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for after in self.after_word(root) {
            match after.strip_prefix("::") {
                Some(path) => first_names(path, &mut names),
                // This is the `crate` in `pub(crate)`.
                None if after.starts_with(')') => {}
                None => {
                    names.insert("*".to_owned());
                }
            }
        }
        names
    }

    /// Returns whether the code contains `word`. A path such as `std::fs` counts as one word.
    pub fn has_word(&self, word: &str) -> bool {
        self.after_word(word).next().is_some()
    }

    /// Returns the text that follows each occurrence of `word`.
    pub fn after_word<'a>(&'a self, word: &'a str) -> impl Iterator<Item = &'a str> {
        self.code.match_indices(word).filter_map(move |(at, _)| {
            let (before, after) = (&self.code[..at], &self.code[at + word.len()..]);
            let is_part = |c: Option<char>| c.is_some_and(|c| c.is_alphanumeric() || c == '_');
            let whole = !is_part(before.chars().next_back()) && !is_part(after.chars().next());
            whole.then_some(after)
        })
    }

    /// Returns whether the code constructs the named struct with a struct literal.
    pub fn makes(&self, name: &str) -> bool {
        self.code.match_indices(name).any(|(at, _)| {
            let (before, after) = (&self.code[..at], &self.code[at + name.len()..]);
            let is_type = ["->", "struct", "impl", "for", "&", "<"];
            let before = before.trim_end();
            let whole = self.code[..at].ends_with(|c: char| c.is_whitespace() || "(:".contains(c));
            whole && after.starts_with(" {") && !is_type.iter().any(|end| before.ends_with(end))
        })
    }
}

/// Adds the first name of a path, or of each path in a group, to `names`.
fn first_names(path: &str, names: &mut BTreeSet<String>) {
    let first = |path: &str| -> String {
        let is_name = |c: &char| c.is_alphanumeric() || *c == '_' || *c == '*';
        path.trim().chars().take_while(is_name).collect()
    };
    let Some(group) = path.strip_prefix('{') else {
        names.insert(first(path));
        return;
    };
    let (mut depth, mut start) = (0, 0);
    for (at, c) in group.char_indices() {
        match c {
            '{' => depth += 1,
            '}' if depth > 0 => depth -= 1,
            ',' | '}' if depth == 0 => {
                names.extend(Some(first(&group[start..at])).filter(|name| !name.is_empty()));
                start = at + 1;
                if c == '}' {
                    return;
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code(code: &str) -> Source {
        Source {
            path: "x/src/y.rs".to_owned(),
            text: code.to_owned(),
            code: without_tests(&without_comments(code)),
        }
    }

    #[test]
    fn names_are_found_in_groups_and_in_plain_paths_and_not_in_comments_or_tests() {
        let source = code(
            "use sim::{\n    a::{B, C}, D,\n    e,\n};\n/// sim::hidden\nlet x = sim::f::g(); mysim::h;\n\
             #[cfg(test)]\nmod tests {\n use sim::t;\n}\n",
        );
        let names: Vec<String> = source.names_of("sim").into_iter().collect();
        assert_eq!(names, ["D", "a", "e", "f"]);
        assert_eq!(code("use sim;").names_of("sim").first().unwrap(), "*");
    }

    #[test]
    fn making_a_struct_is_told_from_naming_it() {
        assert!(code("let v = View { a: 1 };").makes("View"));
        assert!(!code("fn view() -> View { todo }").makes("View"));
        assert!(!code("impl View { }").makes("View"));
        assert!(!code("let v = NodeView { a: 1 };").makes("View"));
    }

    #[test]
    fn modules_for_tests_are_known_by_their_declaration() {
        let source =
            code("#[cfg(test)]\nmod tests;\n#[cfg(test)]\npub(crate) mod planted;\nmod real;");
        assert_eq!(test_modules(&source), ["x/src/y/tests", "x/src/y/planted"]);
    }
}
