//! Reads the systems' own files into names and values. No error quotes any part of a file.

use std::collections::BTreeSet;

use seedbed_text::diagnostic::{Diagnostic, Origin, Problem};
use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::{Marker, TScalarStyle};

const DEPTH_MAX: usize = 32;
const NAME_BYTES_MAX: usize = 100;

/// A place in a configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Position {
    /// The file's name.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1.
    pub column: usize,
}

/// A setting as a file states it. It has no `Debug`, because the value may be a password.
pub(crate) struct Pair {
    pub(crate) name: String,
    pub(crate) value: String,
    /// The position of the value.
    pub(crate) position: Position,
}

type Outcome<T> = Result<T, Box<Diagnostic>>;

impl Position {
    /// Returns an error at this position, without an excerpt.
    pub fn locate(&self, problem: Problem) -> Diagnostic {
        let origin = Origin {
            line: self.line,
            column: self.column,
            offset: 0,
        };
        problem.at(0..0).locate_in(&self.file, "", origin)
    }

    pub(crate) fn error(&self, message: &str, expected: &str) -> Box<Diagnostic> {
        Box::new(self.locate(Problem::new(0..0, message).expected(expected)))
    }
}

/// Returns the settings of a file. A later one overrides an earlier one of the same name.
pub(crate) fn read(profile: &str, file: &str, text: &str) -> Outcome<Vec<Pair>> {
    let text = text
        .trim_start_matches('\u{feff}')
        .replace("\r\n", "\n")
        .replace('\r', "\n");
    let first = text
        .lines()
        .map(str::trim)
        .find(|it| !is_blank(it))
        .unwrap_or_default();
    let after_name = first.trim_start_matches(is_name).trim_start();
    let pairs = if first.starts_with('{') {
        // The MongoDB shell's output is YAML, except that it may be indented with tabs.
        Yaml::read(file, &text.replace('\t', " "))?
    } else if first.starts_with(['-', '%', '"', '\'']) || after_name.starts_with(':') {
        Yaml::read(file, &text)?
    } else {
        lines(file, &text)?
    };
    match profile {
        "redis-sentinel" => redis(pairs),
        "etcd" => Ok(pairs.into_iter().map(etcd).collect()),
        "patroni" => Ok(patroni(pairs)),
        "mongodb" => Ok(mongodb(pairs)),
        _ => Ok(pairs),
    }
}

fn is_blank(line: &str) -> bool {
    line.is_empty() || line.starts_with(['#', ';'])
}

fn is_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_-.$".contains(c)
}

/// Truncates a name at its first invalid character, because a missing space can join a password to it.
fn printable(name: &str) -> String {
    match name
        .find(|it| !is_name(it))
        .unwrap_or(name.len())
        .min(NAME_BYTES_MAX)
    {
        end if end < name.len() => format!("{}…", &name[..end]),
        _ => name.to_owned(),
    }
}

/// Reads lines of the forms `name value`, `name = value` and `export NAME=value`.
fn lines(file: &str, text: &str) -> Outcome<Vec<Pair>> {
    let mut pairs = Vec::new();
    let mut lines = text.lines().map(str::trim_end).zip(1..);
    while let Some((whole, line)) = lines.next() {
        let start = whole.trim_start();
        if is_blank(start) {
            continue;
        }
        let start = start.strip_prefix("export ").unwrap_or(start).trim_start();
        let (name, rest) = start.split_at(start.find(|it| !is_name(it)).unwrap_or(start.len()));
        let value = rest
            .trim_start()
            .strip_prefix('=')
            .unwrap_or(rest)
            .trim_start();
        let column = whole.chars().count() - value.chars().count() + 1;
        let position = Position {
            file: file.to_owned(),
            line,
            column,
        };
        if name.is_empty() || !rest.starts_with([' ', '\t', '=']) {
            return Err(position.error("this line is not a setting", "a name and a value"));
        }
        let mut value = value.to_owned();
        // Only environment files have continuation lines, and only they have upper-case names.
        while rest.starts_with('=') && !name.contains(char::is_lowercase) && value.ends_with('\\') {
            value.pop();
            value += lines.next().map_or("", |it| it.0);
        }
        let value = unquote(&value).ok_or_else(|| {
            position.error(
                "this value does not end",
                "a closing quote on the same line",
            )
        })?;
        pairs.push(Pair {
            name: printable(name).to_lowercase(),
            value,
            position,
        });
    }
    Ok(pairs)
}

/// Removes the quotes and any comment from a value. Returns `None` if a quote stays open.
fn unquote(value: &str) -> Option<String> {
    let (mut plain, mut quote, mut chars) = (String::new(), None, value.chars());
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, '#') => break,
            (None, '"' | '\'') => quote = Some(c),
            (Some(open), _) if open == c => quote = None,
            (Some(_), '\\') => plain.extend(chars.next()),
            _ => plain.push(c),
        }
    }
    quote.is_none().then(|| plain.trim().to_owned())
}

/// A reader that names each scalar by its dotted path. The items of a list share the list's path.
struct Yaml<'a> {
    file: &'a str,
    parser: Parser<std::str::Chars<'a>>,
    pairs: Vec<Pair>,
}

impl<'a> Yaml<'a> {
    fn read(file: &'a str, text: &'a str) -> Outcome<Vec<Pair>> {
        let mut yaml = Self {
            file,
            parser: Parser::new_from_str(text),
            pairs: Vec::new(),
        };
        while yaml.node("", 0)? {}
        Ok(yaml.pairs)
    }

    fn next(&mut self) -> Outcome<(Event, Position)> {
        let position = |at: &Marker| Position {
            file: self.file.to_owned(),
            line: at.line(),
            column: at.col() + 1,
        };
        match self.parser.next_token() {
            Ok((event, at)) => Ok((event, position(&at))),
            Err(error) => Err(position(error.marker()).error(
                "this is not valid YAML or JSON",
                "`name: value`, indented with spaces, with all quotes and brackets closed",
            )),
        }
    }

    /// Reads a value. Returns `false` at the end of a list or of the file.
    fn node(&mut self, path: &str, depth: usize) -> Outcome<bool> {
        let (event, position) = self.next()?;
        let name = path.trim_start_matches('.').to_owned();
        match event {
            _ if depth > DEPTH_MAX => {
                return Err(position.error("this is nested too deeply", "a setting"));
            }
            Event::SequenceEnd | Event::StreamEnd => return Ok(false),
            Event::Scalar(value, TScalarStyle::Plain, ..)
                if matches!(&*value, "" | "~" | "null") && !name.ends_with('…') => {}
            Event::Scalar(..) if name.is_empty() => {
                return Err(position.error("this is not a setting", "`name: value`"));
            }
            Event::Scalar(value, ..) => self.pairs.push(Pair {
                name,
                value,
                position,
            }),
            // Aliases are not followed. No profile translates the name that one gets here.
            Event::Alias(_) => self.pairs.push(Pair {
                name: name + ".alias",
                value: String::new(),
                position,
            }),
            Event::SequenceStart(..) => while self.node(path, depth + 1)? {},
            Event::MappingStart(..) => loop {
                match self.next()? {
                    (Event::MappingEnd, _) => break,
                    (Event::Scalar(key, ..), _) => {
                        self.node(&format!("{path}.{}", printable(&key)), depth + 1)?
                    }
                    (_, at) => {
                        return Err(at.error(
                            "this key is not a name",
                            "`name: value`, with any template filled in",
                        ));
                    }
                };
            },
            _ => {}
        }
        Ok(true)
    }
}

/// Joins the `save` lines, and turns the first master's `sentinel OPTION MASTER VALUE` into `OPTION VALUE`.
fn redis(mut pairs: Vec<Pair>) -> Outcome<Vec<Pair>> {
    const OF_A_MASTER: [&str; 5] = [
        "monitor",
        "down-after-milliseconds",
        "failover-timeout",
        "parallel-syncs",
        "master-reboot-down-after-period",
    ];
    let (mut save, mut first_master) = (String::new(), None);
    for pair in &mut pairs {
        if pair.name == "save" {
            save = if pair.value.is_empty() {
                String::new()
            } else {
                format!("{save} {}", pair.value)
            };
            pair.value.clone_from(&save);
        } else if pair.name == "rename-command" {
            let command = pair.value.split_whitespace().next();
            pair.value = command.unwrap_or_default().to_lowercase();
        } else if pair.name == "sentinel" {
            let line = std::mem::take(&mut pair.value);
            let words = Vec::from_iter(line.split_whitespace());
            pair.name = printable(words.first().unwrap_or(&"sentinel")).to_lowercase();
            let (name, master, value) = match (&*pair.name, &words[..]) {
                (name, _) if !OF_A_MASTER.contains(&name) => continue,
                ("monitor", &[_, master, _, _, quorum]) => ("quorum", master, quorum),
                ("monitor", _) => {
                    return Err(pair.position.error(
                        "`monitor` has the wrong number of values",
                        "a master's name, address, port and quorum",
                    ));
                }
                (name, &[_, master, value]) => (name, master, value),
                _ => {
                    return Err(pair.position.error(
                        "this option has the wrong number of values",
                        "a master's name and one value",
                    ));
                }
            };
            let is_first = first_master.get_or_insert_with(|| master.to_owned()) == master;
            pair.name = if is_first { name } else { "other-masters" }.to_owned();
            pair.value = value.to_owned();
        }
    }
    Ok(pairs)
}

/// Gives a variable the name of its flag, and counts the members.
fn etcd(mut pair: Pair) -> Pair {
    if let Some(flag) = pair.name.strip_prefix("etcd_") {
        pair.name = flag.replace('_', "-");
    }
    if pair.name == "initial-cluster" {
        let names = pair
            .value
            .split(',')
            .filter_map(|it| Some(it.split_once('=')?.0.trim()));
        pair.value = BTreeSet::from_iter(names).len().to_string();
        pair.name = "members".to_owned();
    }
    pair
}

/// Lets a member's own parameters override those in `bootstrap`. Patroni reads the cluster's
/// settings only from there, so in a member's file any at the top level are marked as misplaced.
fn patroni(mut pairs: Vec<Pair>) -> Vec<Pair> {
    let is_local = |it: &Pair| {
        matches!(
            it.name.split('.').next(),
            Some("scope" | "name" | "namespace" | "restapi" | "bootstrap")
        )
    };
    if pairs.iter().any(is_local) {
        for pair in pairs
            .iter_mut()
            .filter(|it| !is_local(it) && !it.name.contains('.'))
        {
            pair.name.insert_str(0, "top-level.");
        }
    }
    pairs.sort_by_key(|it| !it.name.starts_with("bootstrap."));
    pairs
}

/// Converts the shell's numbers, such as `Long("1")`, to plain ones, and counts the members.
fn mongodb(mut pairs: Vec<Pair>) -> Vec<Pair> {
    let count = pairs.iter().filter(|it| it.name == "members.host").count();
    for pair in &mut pairs {
        if pair.name == "members.host" {
            (pair.name, pair.value) = ("members".to_owned(), count.to_string());
        } else if let Some(("Long" | "NumberLong" | "NumberInt", rest)) = pair.value.split_once('(')
        {
            pair.value = rest.trim_matches([')', '"', '\'']).to_owned();
        }
    }
    pairs
}
