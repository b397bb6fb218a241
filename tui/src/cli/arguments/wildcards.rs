//! Expands wildcards in lists of paths. Unix shells do this before the program starts, but Windows
//! shells do not.

use std::fs;
use std::path::{Path, PathBuf};

use seedbed_ordered::SortSlice;

/// Replaces each path that contains `*` or `?` with its matches, sorted by name. A path that exists
/// or has no matches is left unchanged.
pub(in crate::cli) fn expand(paths: &[PathBuf]) -> Vec<PathBuf> {
    let mut expanded = Vec::new();
    for path in paths {
        let found = if path.symlink_metadata().is_ok() {
            Vec::new()
        } else {
            find(path)
        };
        if found.is_empty() {
            expanded.push(path.clone());
        }
        expanded.extend(found);
    }
    expanded
}

fn find(pattern: &Path) -> Vec<PathBuf> {
    let mut found = vec![PathBuf::new()];
    for component in pattern.components() {
        let name = component.as_os_str().to_string_lossy();
        if name.contains(['*', '?']) {
            found = found
                .iter()
                .flat_map(|folder| entries_matching(folder, &name))
                .collect();
        } else {
            found.iter_mut().for_each(|path| path.push(component));
        }
    }
    found.retain(|path| path.symlink_metadata().is_ok());
    found.order();
    found
}

/// Returns the entries of `folder` that match `pattern`. As in Unix shells, a name that begins with
/// a dot matches only if the pattern also begins with a dot.
fn entries_matching(folder: &Path, pattern: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(Path::new(".").join(folder))
        .into_iter()
        .flatten()
        .flatten();
    entries
        .map(|entry| entry.file_name())
        .filter(|name| {
            let name = name.to_string_lossy();
            (pattern.starts_with('.') || !name.starts_with('.')) && is_match(pattern, &name)
        })
        .map(|name| folder.join(name))
        .collect()
}

/// Returns whether `pattern` matches all of `name`.
pub(in crate::cli) fn is_match(pattern: &str, name: &str) -> bool {
    let name: Vec<char> = name.chars().collect();
    // `matched[i]` is true if the pattern so far matches the first `i` characters.
    let mut matched = vec![false; name.len() + 1];
    matched[0] = true;
    for symbol in pattern.chars() {
        if symbol == '*' {
            let first = matched.iter().position(|it| *it).unwrap_or(matched.len());
            matched[first..].fill(true);
            continue;
        }
        for (index, c) in name.iter().enumerate().rev() {
            let is_same = *c == symbol || (cfg!(windows) && c.eq_ignore_ascii_case(&symbol));
            matched[index + 1] = matched[index] && (symbol == '?' || is_same);
        }
        matched[0] = false;
    }
    matched[name.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcards_match_names_in_any_component() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        for name in ["class/b2/work", "class/a1/work", "class/a12", "class/.git"] {
            fs::create_dir_all(path(name)).unwrap();
        }
        for (pattern, names) in [
            ("class/*", &["class/a1", "class/a12", "class/b2"][..]),
            ("cl*/??", &["class/a1", "class/b2"]),
            ("class/*2", &["class/a12", "class/b2"]),
            ("class/*/work", &["class/a1/work", "class/b2/work"]),
            ("class/c*", &["class/c*"]),
            ("class/a1", &["class/a1"]),
        ] {
            let expected: Vec<_> = names.iter().map(|name| path(name)).collect();
            assert_eq!(expand(&[path(pattern)]), expected, "{pattern}");
        }
    }
}
