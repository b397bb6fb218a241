//! The `seedbed draw` command, which draws a run's space-time diagram, the timeline of its history,
//! its replicated logs, the versions of a key, or the picture of its lesson, as SVG or PNG.

use std::io::{self, IsTerminal, Write};
use std::path::Path;

use anyhow::{Context, bail};
use ratatui::buffer::Buffer;
use seedbed_session::{self as session, Keep, Session};
use seedbed_sim::{Instant, Seed};
use seedbed_tools::draw::{self, Around, Frame, Picture, Theme};

use super::Environment;
use super::arguments::{DrawOptions, ImageFormat};
use super::exit::Exit;
use super::explore::lesson_picture;
use super::output::OutputFile;
use super::source::{self};
use crate::crash;
use seedbed_lab::model::Model;

#[cfg(feature = "png")]
mod png;

/// Draws the picture that the options request.
pub(super) fn draw(
    env: &Environment,
    argument: &str,
    seed: Option<u64>,
    options: &DrawOptions,
    lesson: &lesson_picture::Options,
) -> anyhow::Result<Exit> {
    let format = options
        .format
        .unwrap_or_else(|| by_name(options.out.as_deref()));
    let out = options
        .out
        .as_ref()
        .map(|path| OutputFile::new(path, options.force))
        .transpose()?;
    if format == ImageFormat::Png && out.is_none() && io::stdout().is_terminal() {
        bail!("a PNG can't be written to a terminal; name a file with --out");
    }
    let trace = super::explore::recorded::open(argument, seed)?;
    if lesson.is_wanted && trace.is_none() {
        let model = lesson.model(env, argument, seed, options.theme)?;
        let cells = seedbed_lab::draw::picture_cells(&model);
        let image = encode_cells(&cells, &seedbed_lab::draw::title(&model), format)?;
        write_image(&image, out.as_ref())?;
        return Ok(Exit::Done);
    }
    let picture = match (trace, options.timeline, options.logs, &options.versions) {
        (Some(run), false, None, None) if options.around.is_none() && !lesson.is_wanted => {
            let [from, to] =
                [options.from, options.to].map(|it| it.map(|span| Instant::ZERO + span));
            run.picture(from, to)?
        }
        (Some(_), ..) => {
            bail!("a trace has only a space-time diagram, whose window --from and --to choose")
        }
        (_, true, ..) => timeline(env, argument, seed, options.around)?,
        (_, _, Some(at), _) => logs(env, argument, seed, Instant::ZERO + at)?,
        (.., Some(key)) => versions(env, argument, seed, key)?,
        _ => picture_of_run(env, argument, seed, options.frame())?,
    };
    write_image(&encode(&picture, options.theme, format)?, out.as_ref())?;
    Ok(Exit::Done)
}

pub(super) fn encode(
    picture: &Picture,
    theme: Theme,
    format: ImageFormat,
) -> anyhow::Result<Vec<u8>> {
    match format {
        ImageFormat::Svg => Ok(picture.svg(theme).into_bytes()),
        // A PNG cannot adapt to the page's colour scheme, so it uses the light theme unless the
        // dark one is requested.
        ImageFormat::Png => png::encode(picture, theme),
    }
}

/// The file that the option `--svg` names. It gets a PNG if its name says so.
pub(super) struct PictureFile(OutputFile, ImageFormat);

impl PictureFile {
    /// Checks that the file may be written, if one is named.
    pub(super) fn new(path: Option<&Path>, force: bool) -> anyhow::Result<Option<Self>> {
        let file = path.map(|it| OutputFile::new(it, force)).transpose()?;
        Ok(file.map(|file| Self(file, by_name(path))))
    }

    pub(super) fn write(&self, picture: &Picture) -> anyhow::Result<()> {
        write_image(&encode(picture, Theme::Auto, self.1)?, Some(&self.0))
    }
}

/// Writes an image to a file, or to standard output if no file is given.
pub(super) fn write_image(bytes: &[u8], out: Option<&OutputFile>) -> anyhow::Result<()> {
    if let Some(file) = out {
        return file.write(|w| w.write_all(bytes));
    }
    let mut stdout = io::stdout().lock();
    stdout.write_all(bytes)?;
    Ok(stdout.flush()?)
}

/// Renders the lab's screen in the format implied by the name of the output file.
pub(super) fn screen(model: &Model, path: Option<&Path>) -> anyhow::Result<Vec<u8>> {
    let (cells, title) = (
        seedbed_lab::draw::screen(model),
        seedbed_lab::draw::title(model),
    );
    encode_screen(&cells, &title, path)
}

/// Renders the cells of a screen in the format implied by the name of the output file.
pub(super) fn encode_screen(
    cells: &Buffer,
    title: &str,
    path: Option<&Path>,
) -> anyhow::Result<Vec<u8>> {
    encode_cells(cells, title, by_name(path))
}

fn encode_cells(cells: &Buffer, title: &str, format: ImageFormat) -> anyhow::Result<Vec<u8>> {
    match format {
        ImageFormat::Svg => Ok(seedbed_lab::picture::svg(cells, title).into_bytes()),
        #[cfg(feature = "png")]
        ImageFormat::Png => Ok(seedbed_lab::picture::png(cells)),
        #[cfg(not(feature = "png"))]
        ImageFormat::Png => {
            bail!("no PNG can be drawn: this program was built without the feature `png`")
        }
    }
}

/// Infers the image format from a file name.
pub(super) fn by_name(path: Option<&Path>) -> ImageFormat {
    let ending = path.and_then(Path::extension);
    if ending.is_some_and(|ending| ending.eq_ignore_ascii_case("png")) {
        ImageFormat::Png
    } else {
        ImageFormat::Svg
    }
}

/// Draws a space-time diagram of the scenario `argument` (a catalog name or a file) as SVG.
///
/// # Errors
/// Returns an error if the scenario does not exist, its file is invalid, or the frame does not fit
/// the run.
pub fn diagram(argument: &str, seed: u64, frame: Frame, theme: Theme) -> anyhow::Result<String> {
    Ok(picture_of_run(&Environment::default(), argument, Some(seed), frame)?.svg(theme))
}

/// Opens a run of the scenario `argument`, and returns it with a title for its pictures.
fn open(
    env: &Environment,
    argument: &str,
    given_seed: Option<u64>,
    keep: Keep,
) -> anyhow::Result<(Box<dyn Session>, String)> {
    let source = env.find(argument)?;
    let (name, (text, scenario)) = (source.name(), env.read(&source)?);
    let seed = source::seed(given_seed, &text);
    crash::watch(&name, seed);
    let session = session::open(&name, scenario, Seed(seed), keep);
    Ok((session, format!("{name}, seed {seed}")))
}

fn picture_of_run(
    env: &Environment,
    argument: &str,
    seed: Option<u64>,
    frame: Frame,
) -> anyhow::Result<Picture> {
    let (mut session, _) = open(env, argument, seed, Keep::Everything)?;
    session.run_to_end();
    Ok(draw::picture_of_run(session.as_ref(), frame)?)
}

/// Draws the replicated logs of the scenario `argument` at the given time.
fn logs(
    env: &Environment,
    argument: &str,
    seed: Option<u64>,
    at: Instant,
) -> anyhow::Result<Picture> {
    let (mut session, _) = open(env, argument, seed, Keep::Digest)?;
    session.run_until(at);
    Ok(draw::picture_of_sections(session.as_ref()))
}

/// Draws the versions of a key in the scenario `argument`, from its first write to its last.
fn versions(
    env: &Environment,
    argument: &str,
    seed: Option<u64>,
    key: &str,
) -> anyhow::Result<Picture> {
    let (mut session, title) = open(env, argument, seed, Keep::Digest)?;
    session.run_to_end();
    let title = format!("{title}: versions of {key}");
    let picture = draw::versions::picture(&session.history(), key, &title);
    picture.with_context(|| {
        format!("{key:?} has no versions to draw, expected a key that was written 1 to 40 times")
    })
}

/// Draws the history of the scenario `argument` as a timeline, centred on an anomaly if there is
/// one.
fn timeline(
    env: &Environment,
    argument: &str,
    seed: Option<u64>,
    around: Option<Around>,
) -> anyhow::Result<Picture> {
    let wanted = match around {
        None => None,
        Some(Around::Anomaly(number)) => Some(number),
        Some(Around::Fault(_)) => {
            bail!("a timeline is drawn around an anomaly, not around a fault")
        }
    };
    let (mut session, title) = open(env, argument, seed, Keep::Digest)?;
    session.run_to_end();
    let picture = draw::timeline::picture_of_run(session.as_ref(), &title, wanted)?;
    Ok(picture)
}

impl DrawOptions {
    fn frame(&self) -> Frame {
        let instant = |span| Instant::ZERO + span;
        match (self.around, self.from, self.to) {
            (Some(around), _, _) => Frame::Around(around),
            (None, None, None) => Frame::Telling,
            (None, from, to) => Frame::Between {
                from: from.map(instant),
                to: to.map(instant),
            },
        }
    }
}

#[cfg(not(feature = "png"))]
mod png {
    use anyhow::{Context, anyhow};
    use seedbed_tools::draw::{Picture, Theme};

    pub(super) fn encode(_: &Picture, _: Theme) -> anyhow::Result<Vec<u8>> {
        Err(anyhow!("this program was built without the feature `png`"))
            .context("no PNG can be drawn")
    }
}
