//! The `seedbed evolve` command.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use anyhow::{anyhow, bail};
use seedbed_inspector::encoding::evolve::{self, Direction, Options, ThriftProtocol};
use seedbed_inspector::{Evolution, Version};
use seedbed_scenarios::families::upgrade_scenario;

use super::arguments::{Evolve, EvolveOutput, Requirement, ThriftVariant, UnknownFields};
use super::files::Store;
use super::git::{self, Repository};
use super::{layout, print_page};
use crate::cli::arguments::wildcards;
use crate::cli::console::Console;
use crate::cli::exit::Exit;
use crate::cli::output::is_closed_pipe;

pub(super) fn evolve(arguments: &Evolve, console: &Console) -> anyhow::Result<Exit> {
    let scenario_file = console.image_file(arguments.scenario.as_deref(), arguments.force)?;
    let paths: Vec<_> = arguments.paths.iter().map(PathBuf::from).collect();
    let paths = wildcards::expand(&paths);
    let paths: Vec<_> = paths.iter().map(|it| it.to_string_lossy()).collect();
    let mut paths: Vec<&str> = paths.iter().map(|it| &**it).collect();
    let mut top = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
    let (old, new) = if arguments.against.is_empty() {
        versions_on_disk(&paths, arguments, console)?
    } else {
        paths.extend(paths.is_empty().then_some("."));
        let repository = Rc::new(Repository::open(&console.resolve(Path::new(paths[0])))?);
        let store = |commit| Store::new(console, commit).excluding(&arguments.exclude);
        let new = store(None).without_ignored_files(&repository)?;
        let new = new.load(&paths, &arguments.lookup.include)?;
        top = Some(repository.top.clone());
        let old = arguments.against.iter().map(|name| {
            let store = store(Some(git::Commit::find(&repository, name)?));
            Ok(Version::new(
                name,
                Some(name),
                store.load(&paths, &arguments.lookup.include)?,
            ))
        });
        (
            old.collect::<anyhow::Result<_>>()?,
            Version::new("the working tree", None, new),
        )
    };
    let required: Vec<_> = arguments
        .require
        .iter()
        .flat_map(directions)
        .copied()
        .collect();
    let evolution = Evolution::new(old, new, &options(arguments), &required)?
        .denying_warnings(arguments.deny_warnings);
    if let Some(file) = scenario_file {
        let (schemas, report) = evolution.worst();
        let text = upgrade_scenario(schemas, &options(arguments), report, &required);
        let text = text.map_err(|error| anyhow!("can't write a scenario: {error}"))?;
        file.write(|out| out.write_all(text.as_bytes()))?;
    }
    let in_repository = |path: &str| {
        let inside = top
            .as_deref()
            .and_then(|top| git::path_under(top, &console.resolve(Path::new(path))));
        inside.unwrap_or_else(|| path.to_owned())
    };
    let printed = match arguments.format {
        EvolveOutput::Text => {
            print_page(console, &evolution.text(layout(console, arguments.details)))
        }
        EvolveOutput::Json => console.print(&evolution.json()).map_err(Into::into),
        EvolveOutput::Github => print_page(console, &evolution.github(&in_repository)),
    };
    match (printed, evolution.holds()) {
        // A check must not pass because its output was piped into `head`.
        (Err(error), _) if !is_closed_pipe(&error) => Err(error),
        _ if evolution.has_denied_warnings() => Ok(Exit::NotAsExpected),
        (_, Some(true)) => Ok(Exit::Done),
        (_, Some(false)) => Ok(Exit::NotAsExpected),
        (_, None) => Ok(Exit::Undecided),
    }
}

/// Loads one version from each path. The last is the new one.
fn versions_on_disk(
    paths: &[&str],
    arguments: &Evolve,
    console: &Console,
) -> anyhow::Result<(Vec<Version>, Version)> {
    if let [only] = paths {
        bail!("expected an old version before {only}, or --against GIT-REF");
    }
    let contains = |folder: &str, path: &str| {
        git::path_under(
            &console.resolve(Path::new(folder)),
            &console.resolve(Path::new(path)),
        )
        .is_some()
    };
    let mut versions = Vec::new();
    for path in paths {
        // A version must not import the files of another, as with `-I old -I new`.
        let is_foreign = |folder: &str| {
            let is_related = |version: &str| contains(folder, version) || contains(version, folder);
            !is_related(path) && paths.iter().any(|other| is_related(other))
        };
        let mut include = arguments.lookup.include.clone();
        include.retain(|folder| !is_foreign(folder));
        let store = Store::new(console, None).excluding(&arguments.exclude);
        versions.push(Version::new(path, None, store.load(&[path], &include)?));
    }
    let new = versions.pop().expect("there are two paths");
    Ok((versions, new))
}

fn options(arguments: &Evolve) -> Options {
    let mut options = Options::default();
    options.root.clone_from(&arguments.lookup.root);
    options.protocol = match arguments.protocol {
        ThriftVariant::Binary => ThriftProtocol::Binary,
        ThriftVariant::Compact => ThriftProtocol::Compact,
    };
    options.unknown_fields = arguments.unknown_fields.map(|it| match it {
        UnknownFields::Keep => evolve::UnknownFields::Keep,
        UnknownFields::Drop => evolve::UnknownFields::Drop,
    });
    options
}

fn directions(requirement: &Requirement) -> &'static [Direction] {
    match requirement {
        Requirement::Backward => &[Direction::Backward],
        Requirement::Forward => &[Direction::Forward],
        Requirement::Full => &[Direction::Backward, Direction::Forward],
        Requirement::Rewrite => &[Direction::Rewrite],
    }
}
