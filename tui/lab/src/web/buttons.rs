//! The labelled buttons with which a page offers what the model offers, so that a phone needs no keys.

use seedbed_play::view::{Picture, Scene};
use seedbed_play::{Offer, Thing};
use seedbed_sim::NodeId;
use serde::{Deserialize, Serialize};

use super::NEED_A_TERMINAL;
use crate::actions::{self, Action, Context, PanelAction, TimeAction};
use crate::model::{Command, Lab, Model, PlayScreen, Playable, Way, Work, lesson_named};

/// The number of servers above which only the links of the selected one have buttons.
const SERVERS_WITH_ALL_LINKS_MAX: usize = 4;

/// A button below the screen. Its row and its label identify it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Button {
    /// The row that it belongs to.
    pub row: Row,
    /// Its text.
    pub label: String,
    /// Whether it stands for the chosen answer or the selected thing.
    pub is_chosen: bool,
    /// Whether it can be pressed now.
    pub is_enabled: bool,
    #[serde(skip)]
    pub(super) command: Command,
}

/// A row of buttons.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Row {
    /// The answers to a lesson's question.
    Answers,
    /// The ways to go on with the line at the prompt.
    Offers,
    /// The servers, links and messages of the play screen.
    Things,
    /// The next steps.
    Main,
    /// The places to which the first screen leads.
    Ways,
    /// The other actions of a run, which a page folds away.
    Rest,
}

impl Row {
    fn button(self, label: impl Into<String>, command: Command) -> Button {
        Button {
            row: self,
            label: label.into(),
            is_chosen: false,
            is_enabled: true,
            command,
        }
    }

    fn action(self, label: impl Into<String>, action: Action) -> Button {
        self.button(label, Command::Do(action))
    }
}

/// Returns the buttons for the screen.
pub(super) fn buttons(model: &Model) -> Vec<Button> {
    match (model.context(), &model.play, &model.lab) {
        _ if model.progress_of(Work::Line).is_some() => {
            vec![Row::Main.action("stop", Action::Back)]
        }
        (Context::Play, Some(play), _) => play_buttons(model, play),
        (Context::Lab, _, Some(lab)) => {
            let mut buttons = lesson_buttons(model, lab);
            let mut rest = hinted(model, Row::Rest);
            rest.retain(|other| {
                let is_next = other.command == Command::Do(Action::Time(TimeAction::NextAnomaly));
                !is_next && buttons.iter().all(|button| button.command != other.command)
            });
            buttons.extend(rest);
            buttons
        }
        (Context::Door, ..) => door_buttons(model),
        _ => hinted(model, Row::Main),
    }
}

/// Returns the command that replaces the text at the prompt of the play screen.
pub(super) fn typing(line: String) -> Command {
    Command::Offer(Offer {
        label: String::new(),
        line,
        is_complete: false,
    })
}

/// Returns a button for each action that has a hint in the footer, or that needs one without keys.
fn hinted(model: &Model, row: Row) -> Vec<Button> {
    let mut buttons = Vec::new();
    for spec in actions::in_context(model.context()) {
        let label = match spec.action {
            action if NEED_A_TERMINAL.contains(&action) => None,
            Action::Move(-1) => Some("↑"),
            Action::Move(1) => Some("↓"),
            Action::Time(TimeAction::ToStart) => Some("rewind"),
            Action::Time(TimeAction::StepBack) => Some("step back"),
            Action::Save => Some("save"),
            _ => spec.hint,
        };
        buttons.extend(label.map(|label| row.action(label, spec.action)));
    }
    buttons
}

fn lesson_buttons(model: &Model, lab: &Lab) -> Vec<Button> {
    let mut buttons = Vec::new();
    for (number, choice) in (1..).zip(model.choices()) {
        buttons.push(Row::Answers.action(&choice.says, Action::Follow(number)));
    }
    if let Some(index) = lab
        .lesson
        .choice
        .filter(|_| buttons.is_empty() && lab.lesson.is_shown)
    {
        let says = &lab.lesson.topic.lesson.choices[index].says;
        let chosen = Row::Answers.button(format!("You chose: {says}"), Command::Cancel);
        buttons.push(Button {
            is_chosen: true,
            is_enabled: false,
            ..chosen
        });
    }
    buttons.push(Row::Main.action("back", Action::Time(TimeAction::PreviousAnomaly)));
    buttons.push(Row::Main.action("next", Action::Time(TimeAction::NextAnomaly)));

    // The cause and the cure would give the answer away.
    let is_changed = lab.branches.current > 0;
    let is_answered = lab.is_finished() || is_changed || !lab.lesson.is_shown;
    buttons.push(Button {
        is_enabled: is_answered,
        ..Row::Main.action("why", Action::Why)
    });
    if let Some(number) = next_suggestion(model, lab) {
        let suggestion = Row::Main.action("suggestion", Action::Suggestion(number));
        buttons.push(Button {
            is_enabled: is_answered,
            ..suggestion
        });
    }
    buttons.extend(is_changed.then(|| Row::Main.action("undo", Action::Undo)));
    let play = match model.play {
        Some(_) => "back to the prompt",
        None if lab.lesson.has_keys => "type commands",
        None => "play from here",
    };
    buttons.push(Row::Main.action(play, Action::Play));
    if lab.is_finished() {
        buttons.extend(
            model
                .next_lesson()
                .map(|_| Row::Main.action("next lesson", Action::NEXT_LESSON)),
        );
        buttons.extend(
            model
                .exercise()
                .map(|number| Row::Main.action(format!("exercise {number}"), Action::EXERCISE)),
        );
    }
    buttons
}

/// Returns the number of the suggestion after the one that was tried last. The first follows the last.
fn next_suggestion(model: &Model, lab: &Lab) -> Option<u8> {
    let origin = lab.branches.current().origin.as_ref();
    let tried = origin.and_then(|origin| lab.card.suggestion_of(origin));
    let tried = lab
        .card
        .suggestions
        .iter()
        .position(|suggestion| Some(suggestion) == tried);
    let open = model.open_suggestions();
    let later = open
        .iter()
        .find(|(number, _)| Some(usize::from(*number)) > tried);
    later.or(open.first()).map(|(number, _)| *number)
}

fn play_buttons(model: &Model, play: &PlayScreen) -> Vec<Button> {
    let offered =
        |row: Row, offer: &Offer| row.button(offer.label.trim_end(), Command::Offer(offer.clone()));
    let mut buttons = Vec::from_iter(
        play.suggestions()
            .offers
            .iter()
            .map(|offer| offered(Row::Offers, offer)),
    );
    buttons.push(if play.text.is_empty() && play.selected.is_none() {
        // After a space, the prompt offers the first word of every command.
        Row::Offers.button("other…", typing(" ".to_owned()))
    } else {
        Row::Offers.action("cancel", Action::Back)
    });
    let latest = play.view.picture(usize::MAX);
    if let Picture::Cluster(picture) = latest {
        buttons.extend(thing_buttons(&picture.scene, play.selected));
    }

    let is_cluster = matches!(latest, Picture::Cluster(_));
    let (has_moves, has_next) = (!play.view.turns.is_empty(), play.next_challenge().is_some());
    let mut add = |is_shown: bool, label: &str, action, is_enabled| {
        buttons.extend(is_shown.then(|| Button {
            is_enabled,
            ..Row::Main.action(label, action)
        }));
    };
    add(
        has_next,
        "next challenge",
        Action::Confirm,
        play.text.is_empty(),
    );
    add(
        is_cluster && !has_next,
        "next event",
        Action::Confirm,
        play.text.is_empty(),
    );
    add(true, "undo", Action::Undo, !play.commands.is_empty());
    add(true, "←", Action::Vary(-1), has_moves || !is_cluster);
    add(
        true,
        "→",
        Action::Vary(1),
        play.step.is_some() || !is_cluster,
    );
    add(
        is_cluster,
        "panels",
        Action::Panel(PanelAction::LESSON),
        has_moves,
    );
    add(true, "help", Action::Help, true);
    add(
        model.lab.is_some() || model.door.is_some(),
        "leave",
        Action::Back,
        true,
    );
    buttons.extend(
        play.view
            .vocabulary
            .studies
            .iter()
            .map(|offer| offered(Row::Main, offer)),
    );
    buttons
}

fn thing_buttons(scene: &Scene, selected: Option<Thing>) -> Vec<Button> {
    let servers = Vec::from_iter((0..).map(NodeId).zip(&scene.servers));
    let mut things = Vec::from_iter(
        servers
            .iter()
            .map(|(node, server)| (server.name.clone(), Thing::Server(*node))),
    );
    for (index, (one, first)) in servers.iter().enumerate() {
        for (other, second) in &servers[index + 1..] {
            let link = Thing::Link(*one, *other);
            let is_near = [link, Thing::Server(*one), Thing::Server(*other)]
                .map(Some)
                .contains(&selected);
            if is_near || servers.len() <= SERVERS_WITH_ALL_LINKS_MAX {
                things.push((format!("{} ⇄ {}", first.name, second.name), link));
            }
        }
    }
    for message in &scene.messages {
        things.extend(message.number.map(|number| {
            (
                format!("[{number}] {}", message.route),
                Thing::Message(number),
            )
        }));
    }
    let button = |(label, thing)| Button {
        is_chosen: selected == Some(thing),
        ..Row::Things.button(label, Command::Select(thing))
    };
    things.into_iter().map(button).collect()
}

fn door_buttons(model: &Model) -> Vec<Button> {
    let mark = |is_done| if is_done { "✓ " } else { "" };
    let mut buttons = Vec::new();
    for (row, ways) in model.ways().iter().enumerate() {
        for (column, way) in ways.iter().enumerate() {
            let label = match way {
                Way::Play(Playable::Blank(blank)) => format!("Play: {}", blank.title),
                Way::Play(Playable::Challenge(challenge)) => {
                    let is_won = model.achievements.won.contains_key(&challenge.name);
                    format!("{}Challenge: {}", mark(is_won), challenge.title)
                }
                Way::MoreChallenges(count) => format!("{count} more challenges"),
                Way::Lesson(name) => {
                    let question = lesson_named(name).and_then(|lesson| lesson.question.as_deref());
                    format!(
                        "{}Lesson: {}",
                        mark(model.has_done(name)),
                        question.unwrap_or(name)
                    )
                }
                Way::Catalog => "Everything".to_owned(),
            };
            buttons.push(Row::Ways.button(label, Command::Take(row, column)));
        }
    }
    buttons
}
