//! The HTML for the lab in a page. A live lab consists of a recorded picture and the link from which
//! `lab.js` starts it. A screenshot is only a picture.

use seedbed_book_lab::Module;
use seedbed_lab::model::Playable;
use seedbed_lab::text::explore_command;
use seedbed_lab::theme::Theme;
use seedbed_lab::web::{Link, Screen};
use seedbed_text::visible::markup;

/// Returns the lab's HTML as a single block without blank lines, which would end the block in
/// Markdown.
pub(crate) fn html(link: &Link, module: Module, screen: &Screen) -> String {
    let parameters = serde_json::json!(link.parameters()).to_string();
    format!(
        "<figure class=\"lab\" data-link=\"{}\" data-module=\"{}\" data-recorded-digest=\"{}\">\n\
         <div class=\"lab-screen\">\n{}</div>\n\
         <figcaption><span class=\"lab-status\" role=\"status\">A recorded picture of the lab.</span> \
         In a terminal: <code>{}</code></figcaption>\n</figure>\n",
        markup(&parameters),
        module.name,
        screen.digest,
        screen.svg,
        markup(&terminal_command(link)),
    )
}

/// Returns the command that opens a link's scenario, blank cluster or challenge in a terminal.
pub(crate) fn terminal_command(link: &Link) -> String {
    let explore = explore_command(&link.scenario, &link.settings, link.seed, link.at);
    let subject = match Playable::find(&link.scenario) {
        Some(Playable::Blank(blank)) => blank.name.to_owned(),
        Some(Playable::Challenge(challenge)) => format!("--challenge {}", challenge.name),
        None => return explore,
    };
    let command = explore.replacen(
        &format!("explore {}", link.scenario),
        &format!("play {subject}"),
        1,
    );
    command.trim_end_matches(" --seed 1").to_owned()
}

/// Returns a picture of the lab as HTML that `lab.css` keeps legible on a phone. A picture in the
/// dark theme also takes the colours of a light page.
pub(crate) fn screenshot(svg: &str, theme: Theme) -> String {
    let (_, rest) = svg
        .split_once("viewBox=\"0 0 ")
        .expect("a picture has a size");
    let (width, _) = rest.split_once(' ').expect("a size has two numbers");
    let themed = if theme == Theme::Dark { " themed" } else { "" };
    // The keyboard can scroll only an element that takes the focus.
    format!(
        "<div class=\"screenshot{themed}\" style=\"--width: {width}px\" tabindex=\"0\">\n{}\n</div>\n",
        svg.trim_end()
    )
}
