//! Statements together with their source text, so that errors can quote it.

use seedbed_query::sql::{self, Statement};
use seedbed_query::{Database, Error, Report, Sink};
use seedbed_sim::DiskError;
use seedbed_storage::EngineError;
use seedbed_text::diagnostic::{Diagnostic, Origin, Problem};
use seedbed_text::near::{alternatives, nearest};

use crate::load::in_sql;

/// For each limit, a phrase that identifies its error message, and the option that raises it.
const LIMIT_OPTIONS: [(&str, &str); 3] = [
    (" rounds", "--rounds"),
    (" pairs", "--pairs"),
    (" memory ", "--memory"),
];

/// Parsed statements from one file or argument.
#[derive(Clone, Debug)]
pub struct Script {
    name: String,
    text: String,
    statements: Vec<Statement>,
}

impl Script {
    /// Parses SQL. `name` stands for the text in error messages.
    ///
    /// # Errors
    /// Returns the first syntax error.
    pub fn parse(name: &str, text: &str) -> Result<Self, Box<Diagnostic>> {
        Ok(Self {
            statements: sql::parse(text).map_err(|error| diagnose(name, text, &error))?,
            name: name.to_owned(),
            text: text.to_owned(),
        })
    }

    /// Decodes and parses a file of SQL. `name` stands for it in error messages.
    ///
    /// # Errors
    /// Fails if the file is not text, or returns the first syntax error.
    pub fn decode(name: &str, bytes: &[u8]) -> Result<Self, Box<Diagnostic>> {
        Self::parse(name, &seedbed_text::encoding::decode(name, bytes)?)
    }

    /// Returns the name that stands for the text in error messages.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the whole source text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the statements.
    pub fn statements(&self) -> &[Statement] {
        &self.statements
    }

    /// Returns the source text of one of the statements.
    pub fn text_of(&self, statement: &Statement) -> &str {
        &self.text[statement.span()]
    }

    /// Runs one of the statements.
    ///
    /// # Errors
    /// Returns the database's error, located in the source text.
    pub fn run(
        &self,
        statement: &Statement,
        database: &mut Database<'_>,
        sink: &mut dyn Sink,
    ) -> Result<Report, Box<Diagnostic>> {
        let result = database.run(statement, sink);
        result.map_err(|error| diagnose(&self.name, &self.text, &error))
    }

    /// Runs one of the statements from cold caches. The cost in the report includes the writes that
    /// the engine deferred.
    ///
    /// # Errors
    /// Returns the database's error, located in the source text.
    pub fn measure(
        &self,
        statement: &Statement,
        database: &mut Database<'_>,
        sink: &mut dyn Sink,
    ) -> Result<Report, Box<Diagnostic>> {
        let locate = |error: Error| diagnose(&self.name, &self.text, &error.at(statement.span()));
        database.start_cold().map_err(locate)?;
        let mut report = self.run(statement, database, sink)?;
        if !statement.is_query() {
            report.cost += database.settle().map_err(locate)?;
        }
        Ok(report)
    }
}

/// Locates an error in the SQL `text` that caused it, and suggests a spelling for an unknown name.
/// `name` stands for the text in the message.
pub fn diagnose(name: &str, text: &str, error: &Error) -> Box<Diagnostic> {
    let problem = problem(error, error.span.clone().unwrap_or(0..0));
    Box::new(problem.locate_in(name, text, Origin::START))
}

/// Converts an error to a problem at the given position.
pub(crate) fn problem(error: &Error, span: std::ops::Range<usize>) -> Problem {
    let mut problem = Problem::new(span, &error.message);
    if let Some(expected) = &error.expected {
        problem = problem.expected(expected);
    }
    if let Some((name, known)) = &error.unknown {
        let known = known.iter().map(String::as_str);
        let suggestion = nearest(name, known.clone());
        if suggestion.is_none() && error.expected.is_none() && known.len() > 0 {
            problem = problem.expected(alternatives(known));
        }
        // An error that lists what it expected is about keywords, such as `DOUBLE PRECISION`.
        let quoted = suggestion.filter(|_| error.expected.is_none()).map(in_sql);
        problem = problem.did_you_mean(quoted.as_deref().or(suggestion));
    }
    problem.or_help(|| advice(error))
}

/// Returns the advice for an error, with the option that raises an exceeded limit.
pub fn advice(error: &Error) -> Option<String> {
    match &error.cause {
        Some(EngineError::Disk(DiskError::Full(_))) => Some(
            "the simulated disk is held in memory; --disk raises its size, and --dir uses a real \
             directory, which needs free space"
                .to_owned(),
        ),
        _ => error.help.as_ref().map(|help| {
            let mut limits = LIMIT_OPTIONS.iter();
            match limits.find(|(word, _)| error.message.contains(word)) {
                Some((_, option)) if help.ends_with("raise the limit") => {
                    format!("{help} with {option}")
                }
                _ => help.clone(),
            }
        }),
    }
}
