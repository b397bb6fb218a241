//! Carries out the commands for a storage engine's playground.

use std::sync::Arc;

use seedbed_store::playground::{COMMANDS, Playground};
use seedbed_view::view::marks::Sign;

use crate::command::Form;
use crate::prompt::Vocabulary;
use crate::view::{Note, Picture, PlayView, Turn};

/// A playground after some lines.
#[derive(Clone)]
pub(crate) struct Engine {
    playground: Playground,
    opening: Arc<Picture>,
    turns: Vec<Arc<Turn>>,
}

impl Engine {
    pub(crate) fn new(playground: Playground) -> Self {
        Self {
            opening: Arc::new(Picture::Engines(playground.drawings().to_vec())),
            playground,
            turns: Vec::new(),
        }
    }

    /// Runs a line as a whole, because its writes share one sync.
    pub(crate) fn enter(&mut self, line: &str) -> Result<(), String> {
        self.playground.enter(line)?;
        let drawings = self.playground.drawings();
        let sentences = match drawings {
            [only] => only.sentence.clone(),
            _ => Vec::from_iter(
                drawings
                    .iter()
                    .map(|drawing| format!("{}: {}", drawing.title, drawing.sentence)),
            )
            .join(" "),
        };
        self.turns.push(Arc::new(Turn {
            command: line.to_owned(),
            result: Sign::Routine.mark(sentences),
            picture: Picture::Engines(drawings.to_vec()),
        }));
        Ok(())
    }

    pub(crate) fn view(&self) -> PlayView {
        let drawing = &self.playground.drawings()[0];
        let key = Some(drawing.focus.clone())
            .filter(|key| !key.is_empty())
            .unwrap_or("fox".to_owned());
        let new_value = (self.playground.command_count() + 1).to_string();
        let forms = COMMANDS
            .iter()
            .map(|(usage, meaning)| Form::new(usage, meaning));
        let settings = self.playground.settings();
        let openers = [format!("put {key} {new_value}"), format!("get {key}")].into_iter();
        let openers =
            openers.chain(["fill 30", "flush", "compact", "crash", "set "].map(str::to_owned));
        PlayView {
            heading: "play".to_owned(),
            title: drawing.title.to_owned(),
            design: self.playground.design(),
            task: None,
            is_won: false,
            opening: Arc::clone(&self.opening),
            turns: self.turns.clone(),
            frames: Vec::new(),
            note: Note::default(),
            vocabulary: Vocabulary {
                forms: forms.chain(Form::find("undo").copied()).collect(),
                options: Vec::new(),
                studies: Vec::new(),
                servers: Vec::new(),
                clients: Vec::new(),
                message_numbers: Vec::new(),
                openers: openers.collect(),
                keys: vec![key],
                new_value,
                settings: Arc::new(move || settings.clone()),
            },
        }
    }
}
