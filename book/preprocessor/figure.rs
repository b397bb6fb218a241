//! The HTML for a lab embedded in a page. It consists of a recorded picture and the link from which
//! `lab.js` starts the live lab.

use base64::prelude::*;
use seedbed::text::explore_command;
use seedbed::web::{Link, Screen};
use seedbed_book_lab::Module;
use seedbed_scenarios::visible::markup;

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
        markup(&explore_command(
            &link.scenario,
            &link.settings,
            link.seed,
            link.at
        )),
    )
}

/// Returns an image element with an embedded PNG. Its alternative text is the text on the screen.
pub(crate) fn image(png: &[u8], text: &str) -> String {
    let words: Vec<&str> = text
        .split(|c: char| !c.is_ascii_graphic())
        .filter(|it| !it.is_empty())
        .collect();
    format!(
        "<img class=\"screen\" alt=\"{}\" src=\"data:image/png;base64,{}\">\n",
        markup(&words.join(" ")),
        BASE64_STANDARD.encode(png)
    )
}
