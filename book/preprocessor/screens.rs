//! The lab in plain Markdown: as a command, as text, and as an animation.

use seedbed_lab::layout::Size;
use seedbed_lab::text::explore_command;
use seedbed_lab::web::{Request, WebLab};
use seedbed_lab::{canvas, draw, picture};

use crate::directive::Screen;
use crate::expand::html;
use crate::lab::{link, record};

/// The time for which an animation shows a screen.
const SCREEN_MS: u64 = 5_000;
/// The same for a moment from which the lesson plays on.
const MOMENT_MS: u64 = 2_500;
/// The time between the frames of a playback.
const FRAME_MS: u64 = 150;

/// One picture of an animation.
struct Frame {
    svg: String,
    duration_ms: u64,
}

fn svg(screen: &Screen, title: &str) -> Result<String, String> {
    Ok(picture::svg(
        &draw::screen(&record(screen)?.host.model),
        title,
    ))
}

/// Returns the command that opens an embedded lab.
pub(crate) fn command(screen: &Screen, has_picture: bool) -> Result<String, String> {
    // A lesson's first screen has only its question.
    let has_picture = has_picture && (screen.at_ms != Some(0) || !screen.keys.is_empty());
    // Drawing also checks what the page says about the picture. The site draws every lab.
    let svg = if has_picture || !screen.shows.is_empty() {
        svg(screen, &format!("The lab with {}", screen.scenario))?
    } else {
        String::new()
    };
    let link = link(screen);
    let end = link.at.is_none().then_some('G');
    let keys = Vec::from_iter(end.into_iter().chain(link.keys.chars()).map(String::from)).join(" ");
    let hint = if keys.is_empty() {
        keys
    } else {
        format!("    # then press {keys}")
    };
    let command = explore_command(&link.scenario, &link.settings, link.seed, link.at);
    let command = command.trim_end_matches(" --seed 1 --at 0ms");
    Ok(format!(
        "```console\n$ {command}{hint}\n```\n\n{}",
        if has_picture {
            html(&svg)
        } else {
            String::new()
        }
    ))
}

pub(crate) fn text(screen: &Screen) -> Result<String, String> {
    let model = record(screen)?.host.model;
    let cells = if screen.is_cropped {
        draw::focused_cells(&model).1
    } else {
        draw::screen(&model)
    };
    let text = canvas::to_text(&cells);
    let mut lines = Vec::from_iter(text.trim_end().lines());
    lines.dedup_by(|a, b| a == b && a.chars().all(|it| " │┃".contains(it)));
    Ok(format!("```text\n{}\n```", lines.join("\n")))
}

/// Returns an SVG that shows the screen after each sequence of keys in turn. A sequence that adds
/// one `n` to the previous one is played, as in the lab.
pub(crate) fn animation(scenario: &str, sequences: &[&str]) -> Result<String, String> {
    let mut frames: Vec<Frame> = Vec::new();
    // A viewer without animations shows this frame: the end of the last playback, or else the first.
    let mut still = 0;
    for (index, keys) in sequences.iter().enumerate() {
        let earlier = keys.strip_suffix('n');
        if let Some(earlier) = earlier.filter(|keys| sequences[..index].last() == Some(keys)) {
            let moment = frames.last_mut().expect("each sequence has a frame");
            moment.duration_ms = MOMENT_MS;
            frames.extend(playback(open(scenario, earlier)?));
            still = frames.len();
        }
        frames.push(frame(&open(scenario, keys)?, SCREEN_MS));
    }
    frames.first().ok_or("an animation needs keys")?;
    Ok(in_turn(&frames, still))
}

fn open(scenario: &str, keys: &str) -> Result<WebLab, String> {
    record(&Screen {
        scenario: scenario.to_owned(),
        at_ms: Some(0),
        keys: keys.to_owned(),
        size: Some(Size {
            width: 100,
            height: 30,
        }),
        ..Screen::default()
    })
}

fn frame(lab: &WebLab, duration_ms: u64) -> Frame {
    let title = "The lab shows an anomaly, its cause and a cure";
    let svg = picture::svg(&draw::screen(&lab.host.model), title);
    Frame { svg, duration_ms }
}

/// Presses `n`, and returns the frames on the way to the next moment.
fn playback(mut lab: WebLab) -> Vec<Frame> {
    let mut frames: Vec<Frame> = Vec::new();
    let _ = lab.handle(Request::Key("n".to_owned()));
    loop {
        let _ = lab.handle(Request::Tick(FRAME_MS * 1_000));
        if !lab.host.model.is_playing() {
            return frames;
        }
        let next = frame(&lab, FRAME_MS);
        match frames.last_mut() {
            Some(last) if last.svg == next.svg => last.duration_ms += FRAME_MS,
            _ => frames.push(next),
        }
    }
}

/// Combines frames of one size into an SVG in which only one is visible at a time.
fn in_turn(frames: &[Frame], still: usize) -> String {
    let total_ms: u64 = frames.iter().map(|frame| frame.duration_ms).sum();
    let share = |time_ms: u64| time_ms as f64 / total_ms as f64;
    let (mut all, mut start_ms) = (String::new(), 0);
    for (index, Frame { svg, duration_ms }) in frames.iter().enumerate() {
        let (head, body) = svg.split_once("</title>").expect("a picture has a title");
        if index == 0 {
            all += &format!("{head}</title>\n");
        }
        all += &format!(
            "<g visibility=\"{}\"><animate attributeName=\"visibility\" values=\"hidden;visible;hidden\" \
             keyTimes=\"0;{:.4};{:.4}\" dur=\"{total_ms}ms\" calcMode=\"discrete\" \
             repeatCount=\"indefinite\"/>{}</g>\n",
            if index == still { "visible" } else { "hidden" },
            share(start_ms),
            share(start_ms + duration_ms),
            body.trim_end().trim_end_matches("</svg>")
        );
        start_ms += duration_ms;
    }
    all + "</svg>\n"
}
