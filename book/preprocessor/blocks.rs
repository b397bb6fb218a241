//! The generated blocks of a page, as the repository stores them:
//!
//! ```text
//! <!-- run ddia/5-3 part=Why -->
//! …the output…
//! <!-- end -->
//! ```

use crate::directive::DIRECTIVES;
use crate::excerpt;
use crate::expand::Problem;

pub(crate) const END: &str = "<!-- end -->";
/// The directives that exist only in this form.
const OWN: [&str; 4] = ["include", "animation", "moment", "rerun"];

/// An option of every directive, which must come last.
const ONLY: &str = " only=";

pub(crate) enum Piece<'a> {
    Line(&'a str),
    Block(Block<'a>),
}

pub(crate) struct Block<'a> {
    /// The number of its first line.
    pub(crate) line: usize,
    /// The directive's name and options.
    pub(crate) directive: &'a str,
    pub(crate) body: Vec<&'a str>,
}

fn directive(line: &str) -> Option<&str> {
    let inner = line.strip_prefix("<!-- ")?.strip_suffix(" -->")?;
    let mut names = DIRECTIVES
        .iter()
        .map(|it| it.trim_start_matches("{{#"))
        .chain(OWN);
    names
        .any(|it| inner.split(' ').next() == Some(it))
        .then_some(inner)
}

pub(crate) fn split(text: &str) -> Result<Vec<Piece<'_>>, Problem> {
    let (mut pieces, mut lines) = (Vec::new(), (1..).zip(text.lines()));
    while let Some((line, text)) = lines.next() {
        let problem = |message: &str| Problem {
            line,
            message: message.to_owned(),
        };
        let Some(own) = directive(text) else {
            if text == END {
                return Err(problem("no known directive comes before this end"));
            }
            pieces.push(Piece::Line(text));
            continue;
        };
        let mut body = Vec::new();
        loop {
            match lines.next() {
                Some((_, END)) => break,
                Some((_, text)) if directive(text).is_none() => body.push(text),
                _ => return Err(problem(&format!("expected `{END}` after this directive"))),
            }
        }
        pieces.push(Piece::Block(Block {
            line,
            directive: own,
            body,
        }));
    }
    Ok(pieces)
}

impl Block<'_> {
    pub(crate) fn name(&self) -> &str {
        self.directive.split(' ').next().unwrap_or_default()
    }

    /// Returns the words after the directive's name, without the option `only`.
    pub(crate) fn arguments(&self) -> Vec<&str> {
        let directive = self.directive.split(ONLY).next().unwrap_or_default();
        directive.split(' ').skip(1).collect()
    }

    /// Applies the option `only` to the directive's output.
    pub(crate) fn cut(&self, output: String) -> Result<String, String> {
        match self.directive.split_once(ONLY) {
            Some((_, starts)) => excerpt::cut(
                &output,
                &Vec::from_iter(starts.trim_matches('\'').split("; ")),
            ),
            None => Ok(output),
        }
    }

    /// Returns the directive as [`expand`](crate::expand()) reads it.
    pub(crate) fn source(&self) -> String {
        let directive = self.directive.split(ONLY).next().unwrap_or_default();
        let mut source = format!("{{{{#{directive}}}}}\n");
        if matches!(self.name(), "query" | "encoding" | "command") {
            let lines = self.body.get(1..).unwrap_or_default();
            let length = excerpt::command_length(lines).unwrap_or(lines.len().min(1));
            let command = lines[..length].join("\n");
            source += &format!("```sh\n{}\n```\n", command.trim_start_matches("$ "));
        }
        source
    }
}
