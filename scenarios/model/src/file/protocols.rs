//! The set of protocols that a scenario file may name.

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use seedbed_profiles::Config;
use seedbed_programs::Records;
use seedbed_services::Codecs;
use seedbed_text::diagnostic::Diagnostic;

use super::Scenario;
use crate::families::{CATALOG, External, ExternalProtocol, Protocol};

/// A protocol's name in files, and the function that returns its default settings.
type Entry = (&'static str, fn() -> Protocol);

/// A function that returns the text of a file, or `None` if the file does not exist. An error is a
/// clause that names the file.
pub type ReadFile = fn(path: &str) -> Result<Option<String>, String>;

/// The folder of a scenario file, and the function that reads the files to which it refers.
#[derive(Clone, Debug)]
pub(crate) struct Folder {
    path: PathBuf,
    read: ReadFile,
    /// A pointer, so that a program without folders, such as the book's lab, links no YAML parser.
    pub(super) add_config: AddConfig,
}

type AddConfig = fn(&mut Config, &str, &str) -> Result<(), Box<Diagnostic>>;

impl Folder {
    /// Returns the path of the file that a scenario calls `name`.
    pub(crate) fn path_of(&self, name: &str) -> String {
        self.path.join(name).display().to_string()
    }

    /// Reads a file. Its line endings become LF, so that they do not change the scenario.
    pub(crate) fn read(&self, name: &str) -> Result<Option<String>, String> {
        let text = (self.read)(&self.path_of(name))?;
        Ok(text.map(|it| it.replace("\r\n", "\n")))
    }
}

/// The protocols that a program supports, which are the built-in ones and at most one
/// [`ExternalProtocol`].
///
/// Editing, comparing and shrinking a scenario all parse its text again. These operations either
/// take a `Protocols` argument or get one from the scenario with [`Protocols::of`], so no protocol
/// has to be registered globally.
#[derive(Clone, Debug)]
pub struct Protocols {
    external: Option<Entry>,
    program: Cow<'static, str>,
    records: Option<Records>,
    folder: Option<Folder>,
    codecs: Option<&'static Codecs>,
}

impl Protocols {
    /// The protocols of the `seedbed` program.
    pub const BUILT_IN: Self = Self {
        external: None,
        program: Cow::Borrowed(seedbed_report::PROGRAM),
        records: None,
        folder: None,
        // A browser gets them with the nodes that use them.
        codecs: if cfg!(target_arch = "wasm32") {
            None
        } else {
            Some(Codecs::ALL)
        },
    };

    /// Returns the built-in protocols plus `P`. If `P` has the same name as a built-in protocol,
    /// `P` replaces that protocol.
    pub fn with<P: ExternalProtocol>() -> Self {
        Self {
            external: Some((P::NAME, External::standard::<P>)),
            program: P::PROGRAM.into(),
            ..Self::BUILT_IN
        }
    }

    /// The protocols that can read the text of `scenario`.
    pub fn of(scenario: &Scenario) -> Self {
        scenario.cluster.protocol.protocols()
    }

    /// Returns the same protocols, for a program that the shell command `program` starts.
    pub fn with_program(self, program: &str) -> Self {
        let program = program.to_owned().into();
        Self { program, ..self }
    }

    /// Returns the same protocols, with the outside program or saved record that scenarios with
    /// `protocol = "program"` run. Without one, such a run is aborted at its start.
    pub fn with_records(self, records: &Records) -> Self {
        Self {
            records: Some(records.clone()),
            ..self
        }
    }

    /// Returns the same protocols, for a scenario in the folder `path`. Without a folder, a scenario
    /// that refers to other files is refused.
    pub fn with_folder(self, path: &Path, read: ReadFile) -> Self {
        let folder = Some(Folder {
            path: path.to_owned(),
            read,
            add_config: Config::add_file,
        });
        Self { folder, ..self }
    }

    /// Returns the built-in protocols, with the same folder.
    pub(crate) fn built_in(&self) -> Self {
        Self {
            folder: self.folder.clone(),
            codecs: self.codecs,
            ..Self::BUILT_IN
        }
    }

    /// Returns the same protocols, with `codecs` if they had none.
    pub fn or_codecs(self, codecs: Option<&'static Codecs>) -> Self {
        let codecs = self.codecs.or(codecs);
        Self { codecs, ..self }
    }

    /// Returns the codecs. Without them, schemas are not parsed, and services cannot run.
    pub(crate) fn codecs(&self) -> Option<&'static Codecs> {
        self.codecs
    }

    pub(crate) fn folder(&self) -> Option<&Folder> {
        self.folder.as_ref()
    }

    pub(crate) fn records(&self) -> Option<&Records> {
        self.records.as_ref()
    }

    /// Returns the shell command that starts the program with these protocols.
    pub fn program(&self) -> &str {
        &self.program
    }

    /// Returns each protocol's name and default settings.
    pub(crate) fn catalog(&self) -> Vec<Entry> {
        let is_replaced = |name| self.external.is_some_and(|(external, _)| external == name);
        let built_in = CATALOG.iter().filter(|(name, _)| !is_replaced(*name));
        self.external.iter().chain(built_in).copied().collect()
    }
}
