//! Reads the files of git commits, without checking them out.
//!
//! One `git cat-file --batch` process answers all requests. Names reach it on its standard input, so
//! none can be taken for an option.

use std::cell::RefCell;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Component, Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::rc::Rc;

use anyhow::{Context, bail, ensure};
use seedbed_encoding::text::notation;
use seedbed_ordered::{SortedMap, SortedSet};

use super::files::{BYTES_MAX, Entry};

pub(super) struct Repository {
    /// The root of the working tree.
    pub(super) top: PathBuf,
    is_shallow: bool,
    process: RefCell<(Child, BufReader<ChildStdout>)>,
}

pub(super) struct Commit {
    repository: Rc<Repository>,
    /// The name that the user gave.
    pub(super) name: String,
    id: String,
    /// The object IDs of listed paths. Git finds an ID at once, but searches folders for a path.
    listed: RefCell<SortedMap<String, String>>,
}

struct Object {
    id: String,
    kind: String,
    bytes: Vec<u8>,
}

impl Repository {
    /// Opens the repository that contains a file or folder.
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        const NO_GIT: &str = "--against needs the program git, which can't be started";
        let whole = std::path::absolute(path)?;
        let folder = whole.ancestors().find(|it| it.is_dir()).unwrap_or(&whole);
        let git = |arguments: [&str; 3]| {
            let mut command = Command::new("git");
            command.args(arguments).current_dir(folder);
            command
        };
        let output = git(["rev-parse", "--is-shallow-repository", "--show-toplevel"]).output();
        let output = output.context(NO_GIT)?;
        let answer = String::from_utf8_lossy(&output.stdout);
        let Some((is_shallow, top)) = answer.split_once('\n').filter(|_| output.status.success())
        else {
            let reason = String::from_utf8_lossy(&output.stderr);
            bail!(
                "--against needs a git repository around {}\n  = git: {}",
                path.display(),
                reason.trim()
            );
        };
        let mut batch = git(["cat-file", "--batch", "--follow-symlinks"]);
        let mut child = batch
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .context(NO_GIT)?;
        let answers = BufReader::new(child.stdout.take().expect("the output is piped"));
        Ok(Self {
            top: top.trim_end_matches('\n').into(),
            is_shallow: is_shallow == "true",
            process: RefCell::new((child, answers)),
        })
    }

    /// Lists the untracked files and folders that git ignores, as paths from the top.
    pub(super) fn ignored_paths(&self) -> anyhow::Result<SortedSet<String>> {
        let options = [
            "-z",
            "--others",
            "--ignored",
            "--exclude-standard",
            "--directory",
        ];
        let mut git = Command::new("git");
        let output = git
            .arg("ls-files")
            .args(options)
            .current_dir(&self.top)
            .output()?;
        ensure!(
            output.status.success(),
            "git failed to list the ignored files"
        );
        let paths = String::from_utf8_lossy(&output.stdout);
        Ok((paths
            .split('\0')
            .map(|it| it.trim_end_matches('/').to_owned()))
        .collect())
    }

    /// Returns the object with a name in git's syntax, or `None` if there is none.
    fn object(&self, name: &str) -> anyhow::Result<Option<Object>> {
        if name.contains(char::is_control) {
            return Ok(None);
        }
        let (child, answers) = &mut *self.process.borrow_mut();
        let requests = child.stdin.as_mut().expect("the input is piped");
        let mut header = String::new();
        // A broken pipe to git must not be mistaken for the end of our own output.
        let sent = requests.write_all(format!("{name}\n").as_bytes());
        ensure!(
            sent.is_ok() && answers.read_line(&mut header)? > 0,
            "git failed to read {name}"
        );
        // The header is `ID KIND SIZE`, `PROBLEM SIZE` for a bad link, or `NAME missing`.
        let (start, size) = header.trim_end().rsplit_once(' ').unwrap_or_default();
        let Ok(size) = size.parse::<u64>() else {
            return Ok(None);
        };
        ensure!(
            size <= BYTES_MAX,
            "{name} in git is too large: the limit is 16 MiB"
        );
        let mut bytes = vec![0; size as usize + 1];
        answers
            .read_exact(&mut bytes)
            .with_context(|| format!("git failed to read {name}"))?;
        bytes.pop();
        Ok(start.split_once(' ').map(|(id, kind)| Object {
            id: id.to_owned(),
            kind: kind.to_owned(),
            bytes,
        }))
    }
}

impl Drop for Repository {
    fn drop(&mut self) {
        let (child, _) = self.process.get_mut();
        // Git may be blocked on an answer that was too large to read.
        let _ = child.kill();
        let _ = child.wait();
    }
}

impl Commit {
    pub(super) fn find(repository: &Rc<Repository>, name: &str) -> anyhow::Result<Self> {
        if name.is_empty() {
            bail!(
                "--against is empty; expected a branch, tag or commit\n  \
                 = help: check the variable or the command that supplies it"
            );
        }
        let Some(object) = repository.object(&format!("{name}^{{commit}}"))? else {
            let help = if repository.is_shallow {
                "this clone is shallow; fetch the commit, or use `fetch-depth: 0` in GitHub Actions"
            } else {
                "check the name with `git branch --all` or `git tag`, or fetch it"
            };
            bail!("git has no commit `{name}`\n  = help: {help}");
        };
        Ok(Self {
            repository: Rc::clone(repository),
            name: name.to_owned(),
            id: object.id,
            listed: RefCell::default(),
        })
    }

    /// Returns whether the commit has changes that the checked-out branch lacks. A shallow clone
    /// cannot show that.
    pub(super) fn is_unmerged(&self) -> bool {
        let mut git = Command::new("git");
        git.args(["merge-base", "--is-ancestor", &self.id, "HEAD"])
            .current_dir(&self.repository.top);
        !self.repository.is_shallow && git.output().is_ok_and(|it| it.status.code() == Some(1))
    }

    /// Converts a path on the disk to a path in the commit, unless it is outside the repository.
    pub(super) fn locate(&self, path: &Path) -> Option<String> {
        path_under(&self.repository.top, path)
    }

    pub(super) fn contains(&self, path: &str) -> anyhow::Result<bool> {
        Ok(self.object(path)?.is_some())
    }

    /// Returns the contents of a file, or `None` if the path is not a file.
    pub(super) fn read(&self, path: &str) -> anyhow::Result<Option<Vec<u8>>> {
        let object = self.object(path)?.filter(|it| it.kind == "blob");
        Ok(object.map(|it| it.bytes))
    }

    /// Returns the items of a folder, or `None` if the path is not a folder.
    pub(super) fn list(&self, path: &str) -> anyhow::Result<Option<Vec<Entry>>> {
        let Some(tree) = self.object(path)?.filter(|it| it.kind == "tree") else {
            return Ok(None);
        };
        let (mut rest, mut entries) = (&tree.bytes[..], Vec::new());
        // Each entry is `MODE NAME`, a zero byte, and an ID in binary.
        while let Some(end) = rest.iter().position(|&byte| byte == 0) {
            let text = String::from_utf8_lossy(&rest[..end]);
            let parts = text
                .split_once(' ')
                .zip(rest[end + 1..].split_at_checked(tree.id.len() / 2));
            let ((mode, name), (id, after)) = parts.context("git returned a damaged tree")?;
            // A symbolic link is read by its path, so that git follows it.
            if mode != "120000" {
                let child = format!("{path}/{name}").trim_start_matches('/').to_owned();
                self.listed.borrow_mut().insert(child, notation::hex(id));
            }
            entries.push(Entry {
                name: name.to_owned(),
                is_folder: mode == "40000",
            });
            rest = after;
        }
        Ok(Some(entries))
    }

    fn object(&self, path: &str) -> anyhow::Result<Option<Object>> {
        let name = self.listed.borrow().get(path).cloned();
        self.repository
            .object(&name.unwrap_or_else(|| format!("{}:{path}", self.id)))
    }
}

/// Returns `path` relative to `folder`, with `/` as the separator, unless it is outside that folder.
/// Symbolic links are resolved only if the path does not seem to be inside.
pub(super) fn path_under(folder: &Path, path: &Path) -> Option<String> {
    let relative = |folder: &Path, path: &Path| {
        let parts = path.strip_prefix(folder).ok()?.iter();
        Some(
            parts
                .map(|it| it.to_string_lossy())
                .collect::<Vec<_>>()
                .join("/"),
        )
    };
    let (folder, path) = (normal(folder)?, normal(path)?);
    relative(&folder, &path).or_else(|| {
        let existing = path.ancestors().find(|it| it.exists())?;
        let resolved = existing
            .canonicalize()
            .ok()?
            .join(path.strip_prefix(existing).ok()?);
        relative(&folder.canonicalize().ok()?, &resolved)
    })
}

/// Makes a path absolute and removes each `..`, without looking at the disk.
pub(super) fn normal(path: &Path) -> Option<PathBuf> {
    let mut normal = PathBuf::new();
    for component in std::path::absolute(path).ok()?.components() {
        match component {
            Component::ParentDir => drop(normal.pop()),
            other => normal.push(other),
        }
    }
    Some(normal)
}
