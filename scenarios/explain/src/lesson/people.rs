//! Names the people behind the request numbers in a sentence, and numbers its generated values.

use seedbed_checkers::history::{History, OperationId};
use seedbed_report::GeneratedValues;
use seedbed_session::Session;
use seedbed_text::Text;
use seedbed_view::view::Window;

/// The number of operations that are searched for keys that look like request numbers.
const SEARCHED_MAX: usize = 200;

/// The clients of a run whose requests have numbers, such as `r2`.
pub struct People {
    history: History,
    /// The run's own names and statements, whose words are never request numbers.
    own_text: String,
    generated: GeneratedValues,
}

impl People {
    /// Gathers the clients of a run.
    pub fn of(run: &Session) -> Self {
        let history = run.history();
        let nodes = run.view(Window::plain(run.now(), run.now())).nodes;
        let statements = history
            .operations()
            .take(SEARCHED_MAX)
            .filter_map(|it| it.function.argument());
        let texts = nodes
            .into_iter()
            .map(|it| it.name)
            .chain(statements.map(|it| it.to_string()));
        Self {
            own_text: Vec::from_iter(texts).join(" "),
            history,
            generated: run.generated_values(),
        }
    }

    /// Replaces `r2` with `bob's request`, `r2's` with `bob's`, and `"shop-29"` with `value 29`.
    pub fn name(&self, sentence: &Text) -> Text {
        let mut named = Text::new();
        for (part, exact) in self.generated.render(sentence).pieces() {
            match part {
                Some(_) => named.push(part, exact),
                None => named += self.name_in_words(exact),
            }
        }
        named
    }

    fn name_in_words(&self, sentence: &str) -> String {
        let is_in_word = |it: char| it.is_alphanumeric() || "-_'/".contains(it);
        let words = sentence.split_inclusive(|it| !is_in_word(it));
        String::from_iter(words.map(|piece| {
            let word = piece.trim_end_matches(|it| !is_in_word(it));
            let token = word.trim_end_matches("'s");
            let index = token
                .strip_prefix('r')
                .and_then(|it| it.parse::<u32>().ok()?.checked_sub(1));
            let index = index.filter(|it| (*it as usize) < self.history.operation_count());
            match index.map(|it| self.history.operation(OperationId(it))) {
                Some(it)
                    if it.executes()
                        && self
                            .own_text
                            .split(|it| !is_in_word(it))
                            .all(|it| it != token) =>
                {
                    let noun = if token == word { " request" } else { "" };
                    format!("{}'s{noun}{}", it.user, &piece[word.len()..])
                }
                _ => piece.to_owned(),
            }
        }))
    }
}
