//! Progress bars for long-running commands.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Returns a spinner that shows the elapsed time and the number of runs of an open-ended search. It
/// is hidden unless standard error is a terminal.
pub(super) fn search() -> ProgressBar {
    let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr_with_hz(4));
    let style = ProgressStyle::with_template("{spinner} {elapsed_precise} {human_pos} runs{msg}");
    bar.set_style(style.expect("the template is right"));
    bar.enable_steady_tick(Duration::from_millis(250));
    bar
}

/// Returns a bar that shows how many of `all` runs are done, their rate, and the time remaining. It
/// is hidden unless standard error is a terminal.
pub(super) fn bar(all: u64, done: u64) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(all), ProgressDrawTarget::stderr_with_hz(4));
    let template =
        "{elapsed_precise} {bar:30} {human_pos} of {human_len} runs, {per_sec}, {eta} left{msg}";
    let style = ProgressStyle::with_template(template).expect("the template is right");
    bar.set_style(style.progress_chars("█▌░"));
    bar.set_position(done);
    bar.reset_eta();
    bar
}

/// Returns a bar that shows which share of a task is done, and the time remaining. It is hidden
/// unless standard error is a terminal, and disappears when it is dropped.
pub(super) fn share(task: String, all: u64) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(all), ProgressDrawTarget::stderr_with_hz(4));
    let style = ProgressStyle::with_template("{bar:30} {percent:>3}%, {eta} left: {wide_msg}");
    let style = style.expect("the template is right").progress_chars("█▌░");
    bar.with_style(style).with_message(task)
}
