//! Finds the schema files of a project, and the folders in which their imports start.

use anyhow::ensure;
use seedbed_encoding::schema::Language;
use seedbed_ordered::SortSlice;

use super::buf;
use super::files::{Entry, Store, tidy};
use crate::cli::arguments::wildcards::is_match;

const DESCRIPTOR_EXTENSIONS: [&str; 5] = ["binpb", "pb", "desc", "protoset", "fds"];

/// The keys at the top of a YAML file that make it a schema, or a description of an API.
const YAML_KEYS: &str = "openapi swagger asyncapi $schema $id $defs definitions";

pub(super) struct Search<'a> {
    pub(super) store: &'a Store,
    /// The patterns of the files and folders to skip. They can still be imported.
    pub(super) excluded: &'a [String],
    /// The language that the user has named.
    pub(super) language: Option<Language>,
}

/// The result of a search.
#[derive(Default)]
pub(super) struct Project {
    pub(super) files: Vec<String>,
    pub(super) include: Vec<String>,
    pub(super) language: Option<Language>,
    /// The JSON and YAML files that were left out because they are beside another language.
    pub(super) skipped: Vec<String>,
    /// The files that the configuration of buf leaves out.
    pub(super) not_built: Vec<String>,
    /// The XML Schemas, which are compared only if their language is named.
    pub(super) xml_schemas: Vec<String>,
    /// The Avro protocols in JSON, which are read only as imports.
    pub(super) protocols: Vec<String>,
}

impl Project {
    pub(super) fn language_of(&self, path: &str) -> Option<Language> {
        self.language.or_else(|| Language::of_path(path))
    }
}

impl Search<'_> {
    /// Imports start in `include`, in the modules of buf, and then in each folder among `paths` or
    /// beside each file.
    pub(super) fn run(&self, paths: &[&str], include: &[String]) -> anyhow::Result<Project> {
        let mut project = Project {
            include: include.iter().map(|it| tidy(it)).collect(),
            language: self.language,
            ..Project::default()
        };
        for path in paths.iter().map(|it| tidy(it)) {
            let folder = if !self.store.has(&path)? {
                continue;
            } else if self.store.list(&path)?.is_some() {
                self.folder(&path, &mut project)?;
                path
            } else if extension(&path) == "avro" {
                project.files.push(self.store.unpack_container(&path)?);
                path
            } else if DESCRIPTOR_EXTENSIONS.contains(&extension(&path).as_str()) {
                project.files.extend(self.store.unpack(&path)?);
                path
            } else {
                let folder = path.rsplit_once('/').map_or(".", |it| it.0).to_owned();
                project.files.push(path);
                folder
            };
            if !project.include.contains(&folder) {
                project.include.push(folder);
            }
        }
        ensure!(
            !project.files.is_empty(),
            "{} does not exist in {}, so there is nothing to compare it with\n  \
             = help: to check a project that gains or moves files, name a folder that both have",
            tidy(paths[0]),
            self.store.commit_name().unwrap_or_default()
        );
        project.files.order();
        project.files.dedup();
        Ok(project)
    }

    /// Finds the schema files in a folder and below it. Beside schemas in another language, a JSON
    /// or YAML file counts only if its name has `.schema` before its extension.
    fn folder(&self, top: &str, project: &mut Project) -> anyhow::Result<()> {
        let mut files = self.candidates(top, project)?;
        let is_json = |path: &String| Language::of_path(path) == Some(Language::JsonSchema);
        files.retain(|it| !is_yaml(it) || self.is_yaml_schema(it));
        match self.language {
            Some(wanted) if files.iter().any(|it| Language::of_path(it) == Some(wanted)) => {
                files.retain(|it| Language::of_path(it) == Some(wanted));
            }
            Some(wanted) => files.retain(|it| wanted == Language::Avro && extension(it) == "json"),
            None if files.iter().all(is_json) => {}
            None => {
                let may_be_data = |it: &mut String| is_json(it) && !is_named_schema(it);
                project.skipped.extend(files.extract_if(.., may_be_data));
            }
        }
        let kinds = match self.language {
            Some(language) => language.title(),
            None => ".proto, .thrift, .avsc, .avdl or .json",
        };
        ensure!(
            !files.is_empty(),
            "there is no {kinds} file in {}",
            self.store.name(top)
        );
        project.files.extend(files);
        Ok(())
    }

    /// Lists the files that have the extension of a schema language.
    fn candidates(&self, top: &str, project: &mut Project) -> anyhow::Result<Vec<String>> {
        let (mut files, mut folders) = (Vec::new(), vec![top.to_owned()]);
        let mut selections = Vec::new();
        while let Some(folder) = folders.pop() {
            let inside = |name: &String| tidy(&format!("{folder}/{name}"));
            let entries = self.store.list(&folder)?.unwrap_or_default();
            for entry in entries.iter().filter(|it| buf::FILES.contains(&&*it.name)) {
                let path = inside(&entry.name);
                if buf::is_left_out(&selections, &path) {
                    continue;
                }
                let text = self.store.text(&path)?.unwrap_or_default();
                let layout = buf::read(&self.store.name(&path), &text, &inside)?;
                selections.extend(layout.selections);
                // The modules of a nested workspace are not for the other files. Its own find them
                // by inference.
                project
                    .include
                    .extend(layout.modules.into_iter().filter(|_| folder == top));
            }
            for Entry { name, is_folder } in entries {
                let path = inside(&name);
                match (is_folder, Language::of_path(&name)) {
                    (false, None) if !name.ends_with(".avpr") => {}
                    _ if self.is_skipped(top, &path, &name) => {}
                    (false, None) => project.protocols.push(path),
                    (true, _) => folders.push(path),
                    (false, found @ Some(Language::XmlSchema)) if found != self.language => {
                        project.xml_schemas.push(path);
                    }
                    (false, _) if buf::is_left_out(&selections, &path) => {
                        project.not_built.push(path);
                    }
                    (false, Some(_)) => files.push(path),
                }
            }
        }
        Ok(files)
    }

    /// Most YAML files configure something, and many are not even valid without a template engine.
    fn is_yaml_schema(&self, path: &str) -> bool {
        let marks = |line: &str| {
            let (key, value) = line.split_once(':').unwrap_or_default();
            let key = key.trim_matches(['"', '\'']);
            YAML_KEYS.split(' ').any(|it| it == key) || (key, value.trim()) == ("type", "object")
        };
        let text = || self.store.text(path).ok().flatten();
        is_named_schema(path) || text().is_some_and(|it| it.lines().any(marks))
    }

    /// Returns whether a search of the folder `top` skips the file or folder `name` at `path`.
    fn is_skipped(&self, top: &str, path: &str, name: &str) -> bool {
        let relative = path.strip_prefix(top).and_then(|it| it.strip_prefix('/'));
        let names = [name, path, relative.unwrap_or(path)];
        let mut patterns = self.excluded.iter().map(|it| tidy(it));
        name.starts_with('.')
            || name == "node_modules"
            || patterns.any(|pattern| names.iter().any(|it| is_match(&pattern, it)))
            || self.store.commit_name().is_none() && self.store.is_ignored(path)
    }
}

fn extension(path: &str) -> String {
    path.rsplit_once('.')
        .map_or("", |it| it.1)
        .to_ascii_lowercase()
}

fn is_yaml(path: &str) -> bool {
    ["yaml", "yml"].contains(&extension(path).as_str())
}

fn is_named_schema(path: &str) -> bool {
    path.rsplit_once('.')
        .is_some_and(|it| it.0.ends_with(".schema"))
}
