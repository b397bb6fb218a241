//! The HTML of a lab in a page: a recorded picture, and the link from which `lab.js` starts the live lab.

use seedbed::web::{Link, Screen};

/// One block of HTML without blank lines, which would end it in Markdown.
pub(crate) fn html(link: &Link, screen: &Screen) -> String {
    let parameters = serde_json::json!(link.parameters()).to_string();
    format!(
        "<figure class=\"lab\" data-link=\"{}\" data-recorded-digest=\"{}\">\n\
         <div class=\"lab-screen\">\n{}</div>\n\
         <figcaption><span class=\"lab-status\" role=\"status\">A recorded picture of the lab.</span> \
         In a terminal: <code>{}</code></figcaption>\n</figure>\n",
        escape(&parameters),
        screen.digest,
        screen.svg,
        escape(&command(link)),
    )
}

/// The command that opens the same run in a terminal.
fn command(link: &Link) -> String {
    let Link { scenario, seed, .. } = link;
    if link.settings.is_empty() {
        return format!("seedbed explore {scenario} --seed {seed}");
    }
    let settings = link.settings.join("' --set '");
    format!(
        "seedbed show {scenario} --set '{settings}' > lab.toml && seedbed explore lab.toml --seed {seed}"
    )
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}
