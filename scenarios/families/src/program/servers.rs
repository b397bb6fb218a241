//! The settings that describe real servers, and their translation for one node.

use seedbed_file::cluster::Members;
use seedbed_file::fields::{Form, Pass, Shape, fields, form};
use seedbed_file::reader::Value;
use seedbed_file::write::text::quoted;
use seedbed_programs::{Adapter, AdapterKind, HttpRequest, Network, ServerProcess, Servers, Sign};
use seedbed_sim::{NodeId, Span};
use seedbed_storage::settings::Safer;

use super::node::{Config, Cx};
use super::settings::{Settings, Workload};

const PROCESSES_MAX: usize = 64;
const TEXT_BYTES_MAX: usize = 1 << 16;
/// All commands of a node together are one argument of its supervisor.
const COMMAND_BYTES_MAX: usize = 4_000;

/// The placeholders that depend on the node. A node's name also stands for its address.
const OWN: [&str; 5] = ["address", "folder", "index", "name", "number"];

const KINDS: &[(&str, AdapterKind)] = &[
    ("program", AdapterKind::Program),
    ("redis", AdapterKind::Redis),
    ("etcd", AdapterKind::Etcd),
    ("http", AdapterKind::Http),
    ("postgresql", AdapterKind::Postgresql),
];

const READS: &[(&str, bool)] = &[("primary", false), ("local", true)];

/// PostgreSQL's isolation levels, by their names in files and in SQL.
const LEVELS: &[(&str, &str)] = &[
    ("read-committed", "read committed"),
    ("repeatable-read", "repeatable read"),
    ("serializable", "serializable"),
];

/// A `[[cluster.process]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Process {
    pub(super) command: String,
    /// The names of its nodes. If there are none, it runs on all.
    on: Vec<String>,
    /// The names of the nodes that it waits for.
    after: Vec<String>,
    ready: Option<Sign>,
    restart: Vec<u8>,
    setup: bool,
    once: bool,
    retry: bool,
    input: String,
    file: Option<String>,
    text: String,
}

/// A `[[cluster.step]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct CommandStep {
    pub(super) at: Span,
    on: String,
    pub(super) command: String,
}

impl Process {
    fn is_on(&self, node: &str) -> bool {
        self.on.is_empty() || self.on.iter().any(|name| name == node)
    }
}

impl Settings {
    /// Declares the settings that describe real servers.
    pub(super) fn server_fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        let declare = |pass: &mut Pass<'_>, it: &mut Process| process_fields(pass, it, members);
        let process = form::table("a process", Process::default(), declare);
        let declare = |pass: &mut Pass<'_>, it: &mut CommandStep| step_fields(pass, it, members);
        let step = form::table("a command", CommandStep::default(), declare);
        let workload = self.workload;
        let declare =
            move |pass: &mut Pass<'_>, it: &mut Adapter| adapter_fields(pass, it, workload);
        fields!(pass, "" {
            /// The commands of [real servers](../programs/servers.md), in the order in which each node starts them.
            process: process.array("processes", PROCESSES_MAX).or(Vec::new()) => self.processes, default: "none";
            /// The commands that run beside those servers at given times, such as a promotion.
            step: step.array("steps", PROCESSES_MAX).or(Vec::new()) => self.steps, default: "none";
            /// The client of those servers.
            adapter: form::table("an adapter", Adapter::default(), declare).or(Adapter::default())
                => *self.adapter, default: "the program of `--bin`";
            /// Whether those servers are told that they run as the user `nobody`. This takes away no permission.
            unprivileged: form::flag().or(false) => self.is_unprivileged;
        });
        if self.processes.is_empty() && pass.is_complete() {
            for field in ["adapter", "step", "unprivileged"] {
                pass.fail(field, "has no server", "a [[cluster.process]]");
            }
        }
        let mut later = self.processes.iter().skip_while(|process| process.setup);
        if later.any(|process| process.setup) {
            let expected = "those with `setup` first";
            pass.fail("process", "has a set-up after another process", expected);
        }
    }

    /// Iterates over the steps of a node, each with its index among the node's processes.
    pub(super) fn steps_on(&self, node: &str) -> impl Iterator<Item = (u8, &CommandStep)> {
        let own = self
            .processes
            .iter()
            .filter(|it| it.is_on(node) && !it.setup);
        (own.count() as u8..).zip(self.steps.iter().filter(move |step| step.on == node))
    }

    /// Returns whether replies come from a built-in adapter, which passes on a server's values as they are.
    pub(super) fn has_built_in_adapter(&self) -> bool {
        self.adapter.kind != AdapterKind::Program
    }

    /// Returns whether the servers can take a `cas`.
    pub(super) fn has_cas(&self) -> bool {
        self.adapter.kind != AdapterKind::Http || self.adapter.cas.is_some()
    }
}

fn command<'a>(members: &'a Members<'_>) -> Form<'a, String> {
    form::sentence(COMMAND_BYTES_MAX).checked(|value, text| {
        check_placeholders(value, text, members);
        let process = parse_command(text);
        if process.words.is_empty() {
            value.fail("is not a command", "words, and quotes in pairs");
        } else if (process.variables.iter()).any(|(name, _)| name.starts_with("LD_")) {
            // Those would make a program that the user has named load any other.
            value.fail("sets a variable of the dynamic linker", "it in `--env`");
        }
    })
}

/// Splits a command into words as a shell does, and takes the variables from its start.
pub(super) fn parse_command(text: &str) -> ServerProcess {
    let mut process = ServerProcess::default();
    for word in shlex::split(text).unwrap_or_default() {
        let is_name = |name: &str| {
            !name.is_empty()
                && name
                    .bytes()
                    .all(|it| it.is_ascii_alphanumeric() || it == b'_')
        };
        match word.split_once('=') {
            Some((name, value)) if process.words.is_empty() && is_name(name) => {
                process.variables.push((name.to_owned(), value.to_owned()));
            }
            _ => process.words.push(word),
        }
    }
    process
}

fn node<'a>(members: &'a Members<'_>) -> Form<'a, String> {
    form::name().checked(|value, _| _ = members.scope.replica().read(value))
}

fn step_fields(pass: &mut Pass<'_>, it: &mut CommandStep, members: &Members<'_>) {
    fields!(pass, "cluster-step" {
        /// When the command starts. If its node is down then, the step is skipped.
        at: members.scope.moment() => it.at, required: "a time, such as \"2s\"";
        /// The node that runs it.
        on: node(members) => it.on, required: "the name of a node";
        /// The command, as for a process. If it fails, the report warns and the run goes on.
        command: command(members) => it.command, required: "a command";
    });
}

fn process_fields(pass: &mut Pass<'_>, it: &mut Process, members: &Members<'_>) {
    let check = |value: &Value<'_>, text: &String| check_placeholders(value, text, members);
    let nodes = || node(members).array("nodes", 200).or(Vec::new());
    let file = form::sentence(255).checked(|value, path| {
        let is_name =
            |name: &str| !name.contains(['\\', '\0']) && !name.trim_matches('.').is_empty();
        if !path.split('/').all(is_name) {
            let expected = "a path in the node's folder, such as `data/server.conf`";
            value.fail("is not the name of a file", expected);
        }
    });
    fields!(pass, "process" {
        /// A program that `--server` names, and its arguments. Quotes and a leading `NAME=value` work as in a shell, but no shell runs.
        command: command(members) => it.command, required: "a command";
        /// The nodes that run it.
        on: nodes() => it.on, default: "all";
        /// The nodes that must be ready before its first start. A node that is in the list waits only for those before it.
        after: nodes() => it.after, default: "none";
        /// The port at which it listens once it is ready, or a text that it then writes.
        ready: sign(1..=u16::MAX, false).optional() => it.ready, default: "at once";
        /// The exit statuses with which it ends on purpose. It then starts again after 100 ms, as under a supervisor.
        restart: form::integer(0..=u8::MAX).array("statuses", 256).or(Vec::new()) => it.restart, default: "none";
        /// Whether it only prepares files, and needs no other node. It then runs once for all seeds, and nodes with the same set-up get copies of one folder.
        setup: form::flag().or(false) => it.setup;
        /// Whether it only prepares a new node, in every run. It must exit with status 0 before the next process starts.
        once: form::flag().or(false) => it.once;
        /// Whether a process that runs `once` starts again 100 ms after each failure.
        retry: form::flag().or(false) => it.retry;
        /// The text on its standard input.
        input: form::text(COMMAND_BYTES_MAX).checked(check).or(String::new()) => it.input, default: "empty";
        /// The path of a file that the node's folder has at first. Unless this process is part of the set-up, the file is added after that.
        file: file.optional() => it.file, default: "none";
        /// The contents of that file.
        text: form::text(TEXT_BYTES_MAX).checked(check).or(String::new()) => it.text, default: "empty";
    });
    if it.file.is_none() && pass.is_complete() {
        pass.fail("text", "has no file", "its name in `file`");
    }
    if it.setup {
        for field in ["after", "ready", "restart", "once", "retry"] {
            pass.fail(field, "has no effect with `setup`", "only one of them");
        }
    } else if it.once {
        for field in ["ready", "restart"] {
            pass.fail(field, "has no effect with `once`", "only one of them");
        }
    } else if it.retry {
        pass.fail("retry", "has no effect without `once`", "`once = true`");
    }
}

fn adapter_fields(pass: &mut Pass<'_>, it: &mut Adapter, workload: Workload) {
    fields!(pass, "adapter" {
        /// The protocol. With `program`, the adapter is the node that `--bin` names.
        kind: form::word(KINDS).selector() => it.kind, safer: Safer::Never;
    });
    let [is_redis, is_etcd, is_http] =
        [AdapterKind::Redis, AdapterKind::Etcd, AdapterKind::Http].map(|kind| it.kind == kind);
    let is_postgresql = it.kind == AdapterKind::Postgresql;
    let (_, usual_level) = LEVELS[0];
    let mut levels = LEVELS.iter().map(|(_, sql)| *sql);
    let mut level =
        (levels.find(|sql| it.isolation.as_deref() == Some(sql))).unwrap_or(usual_level);
    let request = |verb: &'static str, fields: &'static [&'static str]| {
        let declare = move |pass: &mut Pass<'_>, it: &mut _| request_fields(pass, it, verb, fields);
        form::table("a request", HttpRequest::default(), declare).optional()
    };
    let [read, write]: [&[_]; 2] = match workload {
        Workload::GSet => [&[], &["value"]],
        _ => [&["key"], &["key", "value"]],
    };
    fields!(pass, "adapter" {
        /// The port of the server on the adapter's own node.
        port: form::integer(1..=u16::MAX) => it.port, required: "a port", default: "*required*, except for `program`", when: it.kind != AdapterKind::Program;
        /// For `redis`: the name of a master. `port` is then a Sentinel's, which is asked before each request.
        master: form::sentence(255).optional() => it.master, default: "none", when: is_redis;
        /// For `redis`: the start of an error with which a server refuses a command without any effect, as a follower may. The other nodes are then asked in turn.
        refused: form::sentence(255).optional() => it.refused, default: "none", when: is_redis;
        /// For `etcd`: whether a member answers reads without asking a majority.
        serializable: form::flag().or(false) => it.serializable, when: is_etcd;
        /// For `postgresql`: whether single reads go to the primary, or to the adapter's own node.
        reads: form::word(READS).or(false) => it.reads_locally, when: is_postgresql,
            safer: Safer::Never;
        /// For `postgresql`: the level that its transactions ask for. The `isolation` of `[cluster]` is the level that is checked.
        isolation: form::word(LEVELS).or(usual_level) => level, when: is_postgresql,
            safer: Safer::Ranked(&["read-committed", "repeatable-read"]);
        /// For `http`: the request that reads `{key}`, or the whole set.
        read: request("read", read) => it.read, required: "a request", default: "*required* for `http`", when: is_http;
        /// For `http`: the request that writes `{value}` to `{key}`, or adds it to the set.
        write: request("write", write) => it.write, required: "a request", default: "*required* for `http`", when: is_http;
        /// For `http`: the request that changes `{key}` to `{value}` if it holds `{from}`.
        cas: request("cas", &["key", "from", "value"]) => it.cas, default: "no such requests", when: is_http;
        /// For `http`: a read that a server answers from its own state. Only the [values picture](../programs/servers.md#see-the-replicas) uses it.
        local_read: request("read", read) => it.local_read, default: "the same as `read`", when: is_http;
        /// For `http`: a request that succeeds only at a leader. Only the values picture uses it.
        leads: request("leads", &[]) => it.leads, default: "none", when: is_http;
    });
    it.isolation = (level != usual_level).then(|| level.to_owned());
    let is_served = match workload {
        Workload::LinKv | Workload::GSet => true,
        Workload::ListAppend if is_postgresql => true,
        _ => it.kind == AdapterKind::Program,
    };
    if !is_served {
        let expected =
            "`lin-kv` or `g-set` as the `workload`, or `txn-list-append` for `postgresql`";
        pass.fail("kind", "does not serve this workload", expected);
    }
}

fn request_fields(pass: &mut Pass<'_>, it: &mut HttpRequest, verb: &str, fields: &[&str]) {
    let line = form::sentence(COMMAND_BYTES_MAX).checked(|value, text| {
        let is_word = |it: &str| it.bytes().all(|it| it.is_ascii_graphic());
        let parts = text.split_once(" /").filter(|it| !it.0.is_empty());
        if !parts.is_some_and(|(method, path)| is_word(method) && is_word(path)) {
            value.fail(
                "is not a request",
                "a method and a path, such as `GET /keys/{key}`",
            );
        }
    });
    let pointer = form::text(255).checked(|value, text| {
        if !text.is_empty() && !text.starts_with('/') {
            value.fail("is not a JSON pointer", "a path such as `/node/value`");
        }
    });
    let status = || sign(100..=599, true).optional();
    fields!(pass, "http-request" {
        /// The method and the path, such as `GET /keys/{key}`.
        request: line => it.request, required: "a method and a path";
        /// The body. It is sent as JSON if it begins with a bracket, and as a form if it has `=`.
        body: form::text(COMMAND_BYTES_MAX).or(String::new()) => it.body, default: "empty";
        /// For `read`: a JSON pointer to the value, such as `/data/{key}`. The value is an integer, a string with one, or a list of those.
        value: pointer.or(String::new()) => it.value, default: "the whole body", when: verb == "read";
        /// A status, or a text in the body, that a success has.
        success: status() => it.success, default: "any status from 200 to 299";
        /// For `read` and `cas`: a status, or a text in the body, that means that the key does not exist. `""` stands for a success with an empty body.
        absent: status() => it.absent, default: "none", when: verb == "read" || verb == "cas";
        /// For `cas`: a status, or a text in the body, that means that the key has another value.
        mismatch: status() => it.mismatch, default: "none", when: verb == "cas";
        /// A status, or a text in the body, with which a server refuses the request without any effect, as a follower may. The other nodes are then asked in turn.
        refused: status() => it.refused, default: "none", when: verb != "leads";
    });
    let text = format!("{} {} {}", it.request, it.body, it.value);
    let used = Vec::from_iter(placeholders(&text));
    if let Some(name) = used.iter().find(|it| !fields.contains(it)) {
        pass.fail_table(
            &format!("this request has no field `{{{name}}}`"),
            &braced(fields),
        );
    } else if let Some(name) = fields
        .iter()
        .find(|it| !used.contains(it) && pass.is_complete())
    {
        pass.fail_table(
            &format!("neither `request` nor `body` uses `{{{name}}}`"),
            &braced(fields),
        );
    }
}

fn braced(names: &[&str]) -> String {
    match names {
        [] => "no placeholder".to_owned(),
        _ => Vec::from_iter(names.iter().map(|it| format!("`{{{it}}}`"))).join(", "),
    }
}

/// Returns the form of a number in `range`, or of a text.
fn sign(range: std::ops::RangeInclusive<u16>, may_be_empty: bool) -> Form<'static, Sign> {
    let shapes = [
        Shape::Integer((*range.start()).into(), (*range.end()).into()),
        Shape::Text,
    ];
    let read = move |value: &Value<'_>| {
        if value.is_text() {
            if may_be_empty && value.text(1_000)?.is_empty() {
                return Some(Sign::Text(String::new()));
            }
            return Some(Sign::Text(value.sentence(1_000)?.to_owned()));
        }
        form::integer(range.clone()).read(value).map(Sign::Number)
    };
    Form::new(&shapes, read, |it| match it {
        Sign::Number(number) => Some(number.to_string()),
        Sign::Text(text) => Some(quoted(text)),
        _ => None,
    })
}

/// Iterates over the words that stand in braces. Other braces, as in JSON, are only text.
fn placeholders(text: &str) -> impl Iterator<Item = &str> {
    let is_word = |it: &&str| {
        it.starts_with(|it: char| it.is_ascii_alphabetic())
            && it
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
    };
    let names = text
        .match_indices('{')
        .filter(|it| !text[..it.0].ends_with('$'));
    (names.filter_map(|it| Some(text[it.0 + 1..].split_once('}')?.0))).filter(is_word)
}

fn check_placeholders(value: &Value<'_>, text: &str, members: &Members<'_>) {
    let names = members.scope.names();
    let is_node = |name| {
        names
            .replicas()
            .iter()
            .any(|it| names.name_of(*it) == Some(name))
    };
    let is_known = |name| OWN.contains(&name) || is_node(name);
    if let Some(name) = placeholders(text).find(|it| !is_known(*it)) {
        let expected = format!("{}, or a node's name in braces", braced(&OWN));
        value.fail(
            &format!("has the unknown placeholder `{{{name}}}`"),
            &expected,
        );
    }
}

/// Replaces the placeholders in a text for one node.
fn fill(text: &str, config: &Config, node: NodeId) -> String {
    placeholders(text).fold(text.to_owned(), |text, placeholder| {
        let value = match placeholder {
            "folder" => Servers::FOLDER.to_owned(),
            "name" => config.addresses.name(node).to_owned(),
            "index" => node.0.to_string(),
            "number" => (node.0 + 1).to_string(),
            other => Network::address(config.addresses.find(other).unwrap_or(node).0).to_string(),
        };
        text.replace(&format!("{{{placeholder}}}"), &value)
    })
}

/// Returns the servers of a node, if the scenario has any.
pub(super) fn of_node(config: &Config, is_new: bool, cx: &Cx<'_>) -> Option<Box<Servers>> {
    let (settings, name) = (&config.settings, config.addresses.name(cx.node()));
    let filled = |text: &str| fill(text, config, cx.node());
    let process_of = |command: &str| parse_command(&filled(command));
    let (mut servers, mut setup) = (Box::<Servers>::default(), Box::<Servers>::default());
    for it in settings.processes.iter().filter(|it| it.is_on(name)) {
        let mut process = process_of(&it.command);
        (process.ready, process.once) = (it.ready.clone(), it.once || it.setup);
        (process.retry, process.input) = (it.retry, filled(&it.input));
        process.restart.clone_from(&it.restart);
        for other in it.after.iter().take_while(|other| *other != name) {
            let index = config.addresses.find(other).map(|node| node.0);
            (process.after).extend(index.map(|index| (other.clone(), index)));
        }
        let owner = if it.setup { &mut setup } else { &mut servers };
        owner.processes.push(process);
        (owner.files).extend(it.file.clone().map(|file| (file, filled(&it.text))));
    }
    for (_, step) in settings.steps_on(name) {
        let mut process = process_of(&step.command);
        process.is_step = true;
        servers.processes.push(process);
    }
    setup.is_unprivileged = settings.is_unprivileged;
    servers.setup = Some(setup).filter(|setup| !setup.processes.is_empty());
    servers.adapter = (*settings.adapter).clone();
    servers.adapter.confirms_role = settings.edition() >= 4 && settings.adapter.master.is_some();
    servers.is_unprivileged = settings.is_unprivileged;
    servers.is_awaited = settings.processes.iter().any(|it| !it.after.is_empty());
    // The reason must be known before the run ends.
    let left = (config.duration.as_nanos() / 10 * 9).saturating_sub(cx.clock().as_nanos());
    servers.ready_millis = is_new.then_some(left / 1_000_000);
    servers.timeout_millis = config.client_timeout.as_nanos() / 1_000_000;
    (!settings.processes.is_empty()).then_some(servers)
}
