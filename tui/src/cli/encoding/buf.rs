//! Reads the layout of a Protobuf project from the configuration of [buf](https://buf.build).

use std::path::Path;

use anyhow::anyhow;
use yaml_rust2::{Yaml, YamlLoader};

pub(super) const FILES: [&str; 2] = ["buf.work.yaml", "buf.yaml"];

/// The modules of one configuration.
#[derive(Default)]
pub(super) struct Layout {
    /// The folders in which imports start.
    pub(super) modules: Vec<String>,
    pub(super) selections: Vec<Selection>,
}

/// The files that one module builds.
pub(super) struct Selection {
    pub(super) root: String,
    pub(super) includes: Vec<String>,
    pub(super) excludes: Vec<String>,
}

/// Returns whether every module around a path leaves it out, if there is such a module.
pub(super) fn is_left_out(selections: &[Selection], path: &str) -> bool {
    let is_in = |folder: &String| folder == "." || Path::new(path).starts_with(folder);
    let mut around = selections.iter().filter(|it| is_in(&it.root)).peekable();
    let is_limited = |it: &Selection| path.ends_with(".proto") && !it.includes.is_empty();
    around.peek().is_some()
        && around.all(|it| {
            it.excludes.iter().any(is_in) || (is_limited(it) && !it.includes.iter().any(is_in))
        })
}

/// Reads either file, in the versions `v1beta1`, `v1` and `v2`. `resolve` converts the paths in it.
pub(super) fn read(
    name: &str,
    text: &str,
    resolve: &dyn Fn(&String) -> String,
) -> anyhow::Result<Layout> {
    let documents = YamlLoader::load_from_str(text).map_err(|error| {
        let (at, message) = (error.marker(), error.info());
        anyhow!(
            "{name}:{}:{}: {message}; expected YAML",
            at.line(),
            at.col() + 1
        )
    })?;
    let Some(top) = documents.first() else {
        return Ok(Layout::default());
    };
    let paths = |list: &Yaml| Vec::from_iter(strings(list).iter().map(resolve));
    let mut layout = Layout {
        modules: [paths(&top["directories"]), paths(&top["build"]["roots"])].concat(),
        selections: Vec::new(),
    };
    // Before `v2`, a file has one module, whose settings are under `build`.
    let modules = top["modules"]
        .as_vec()
        .map_or(std::slice::from_ref(&top["build"]), Vec::as_slice);
    for module in modules.iter().filter(|it| !it.is_badvalue()) {
        let path = module["path"].as_str();
        let root = resolve(&path.unwrap_or(".").to_owned());
        layout.modules.extend(path.map(|_| root.clone()));
        layout.selections.push(Selection {
            root,
            includes: paths(&module["includes"]),
            excludes: paths(&module["excludes"]),
        });
    }
    Ok(layout)
}

fn strings(list: &Yaml) -> Vec<String> {
    let items = list.as_vec().into_iter().flatten();
    items.filter_map(Yaml::as_str).map(str::to_owned).collect()
}
