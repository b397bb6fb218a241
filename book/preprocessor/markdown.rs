//! Fills the [blocks] of pages with plain Markdown, and turns them into the site's HTML.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use seedbed_lab::theme::Theme;
use seedbed_sim::stable_hash;

use crate::blocks::{self, Block, END, Piece};
use crate::directive::{self, Directive};
use crate::expand::{Lab, Problem, cut, expand, html};
use crate::lab::Catalog;
use crate::{figure, lessons, screens, source};

/// The folder of generated pictures, within the book's source.
const IMAGES: &str = "images/generated";

/// The contents that files should have, by their paths.
pub type Files = BTreeMap<PathBuf, String>;

/// A page with generated blocks.
#[derive(Debug)]
pub struct Page {
    path: PathBuf,
    /// The path from the page to the book's source.
    to_source: String,
}

fn source() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src")
}

fn read(path: &Path) -> anyhow::Result<String> {
    fs::read_to_string(path).with_context(|| format!("can't read {}", path.display()))
}

/// Returns the README and the pages of the book.
///
/// # Errors
/// If a page can't be read.
pub fn pages() -> anyhow::Result<Vec<Page>> {
    let mut pages = vec![Page {
        path: source().join("../../README.md"),
        to_source: "book/src/".to_owned(),
    }];
    let summary = read(&source().join("SUMMARY.md"))?;
    for (name, _) in summary
        .split("](")
        .skip(1)
        .filter_map(|it| it.split_once(')'))
    {
        pages.push(Page {
            path: source().join(name),
            to_source: "../".repeat(name.matches('/').count()),
        });
    }
    Ok(pages)
}

/// Returns the generated pictures that no page shows.
///
/// # Errors
/// If a page or the folder can't be read.
pub fn unused_pictures() -> anyhow::Result<Vec<PathBuf>> {
    let texts: String = pages()?
        .iter()
        .map(|it| read(&it.path))
        .collect::<Result<_, _>>()?;
    let entries = fs::read_dir(source().join(IMAGES))?.collect::<Result<Vec<_>, _>>()?;
    Ok(entries
        .iter()
        .filter(|it| !texts.contains(&*it.file_name().to_string_lossy()))
        .map(fs::DirEntry::path)
        .collect())
}

/// Rewrites the pages whose paths contain one of `words`, or all pages.
///
/// # Errors
/// If a directive fails, or a file can't be written. The other pages are still rewritten.
pub fn refresh(words: &[&str]) -> anyhow::Result<()> {
    fs::create_dir_all(source().join(IMAGES))?;
    let is_chosen = |page: &Page| {
        words.is_empty()
            || words
                .iter()
                .any(|it| page.path.to_string_lossy().contains(it))
    };
    let mut errors = Vec::new();
    for page in pages()?.into_iter().filter(is_chosen) {
        for (path, text) in page
            .stale_files()
            .map_err(|it| errors.push(format!("{it:#}")))
            .unwrap_or_default()
        {
            fs::write(&path, text).with_context(|| format!("can't write {}", path.display()))?;
        }
    }
    anyhow::ensure!(errors.is_empty(), "{}", errors.join("\n"));
    Ok(unused_pictures()?.iter().try_for_each(fs::remove_file)?)
}

impl Page {
    /// Runs the page's directives, and returns the page and the pictures that differ from their files.
    ///
    /// # Errors
    /// If a directive fails.
    pub fn stale_files(&self) -> anyhow::Result<Files> {
        let mut files = self
            .generate(&read(&self.path)?)
            .map_err(|it| anyhow::anyhow!("{}:{it}", self.path.display()))?;
        files.retain(|path, text| !read(path).is_ok_and(|it| it.lines().eq(text.lines())));
        Ok(files)
    }

    fn generate(&self, old: &str) -> Result<Files, Problem> {
        let (mut files, mut text, mut needs_picture) = (Files::new(), String::new(), true);
        for piece in blocks::split(old)? {
            text += &match piece {
                Piece::Line(line) => format!("{line}\n"),
                Piece::Block(block) => {
                    let has_picture = block.name() == "lab" && std::mem::take(&mut needs_picture);
                    let output = self
                        .output(&block, has_picture)
                        .and_then(|it| block.cut(it))
                        .map_err(|message| Problem {
                            line: block.line,
                            message,
                        })?;
                    let plain = self.without_html(&output, &block, &mut files);
                    // A comment directly below a table or a list would become part of it in some readers.
                    let gap = if plain.ends_with("```") { "" } else { "\n" };
                    format!("<!-- {} -->\n{plain}\n{gap}{END}\n", block.directive)
                }
            };
        }
        files.insert(self.path.clone(), text);
        Ok(files)
    }

    fn output(&self, block: &Block<'_>, has_picture: bool) -> Result<String, String> {
        match (block.name(), &block.arguments()[..]) {
            ("moment", [scenario, number, rest @ ..]) => lessons::moment(scenario, number, rest),
            ("rerun", arguments) => lessons::rerun(arguments),
            ("include", [language, file, range]) if range.starts_with("lines=") => {
                let range = directive::parse_lines(&range["lines=".len()..])?;
                let lines = cut(&self.excerpt(file)?, Some(range))?;
                Ok(format!("```{language}\n{lines}\n```"))
            }
            ("include", [language, files @ ..]) => {
                let parts: String = files
                    .iter()
                    .map(|it| self.excerpt(it))
                    .collect::<Result<_, _>>()?;
                Ok(format!("```{language}\n{parts}```"))
            }
            ("animation", [scenario, keys @ ..]) => Ok(html(&screens::animation(scenario, keys)?)),
            _ => match directive::parse(block.source().lines().next().unwrap_or_default())
                .ok_or("the directive lacks its arguments")??
            {
                Directive::Lab(screen) => screens::command(&screen, has_picture),
                Directive::Screen(screen) => screens::text(&screen),
                _ => expand(&block.source(), &Catalog).map_err(|mut it| it.remove(0).message),
            },
        }
    }

    /// Returns the lines of `PATH`, those between the markers of `PATH:ANCHOR`, or `PATH:ITEM`.
    fn excerpt(&self, name: &str) -> Result<String, String> {
        let (path, anchor) = name.split_once(':').unwrap_or((name, ""));
        let text = read(&self.path.with_file_name(path)).map_err(|it| format!("{it:#}"))?;
        if !anchor.is_empty() && !text.contains(&format!("ANCHOR: {anchor}\n")) {
            return source::item(&text, anchor).ok_or(format!("`{path}` has no `{anchor}`"));
        }
        let lines = text
            .lines()
            .skip_while(|it| !anchor.is_empty() && !it.ends_with(&format!("ANCHOR: {anchor}")));
        let lines = lines.take_while(|it| !it.ends_with(&format!("ANCHOR_END: {anchor}")));
        let excerpt = String::from_iter(
            lines
                .filter(|it| !it.contains("ANCHOR"))
                .map(|it| format!("{it}\n")),
        );
        if excerpt.is_empty() {
            Err(format!("`{name}` has no lines"))
        } else {
            Ok(excerpt)
        }
    }

    /// Keeps the wide layout of each report, and moves each picture to a file.
    fn without_html(&self, output: &str, block: &Block<'_>, files: &mut Files) -> String {
        let (mut plain, mut lines) = (String::new(), output.lines());
        while let Some(line) = lines.next() {
            if !line.starts_with("<div") {
                plain += &format!("{}\n", line.trim_end());
                continue;
            }
            let inside = Vec::from_iter(
                lines
                    .by_ref()
                    .take_while(|it| *it != "</div>")
                    .map(str::trim_end),
            )
            .join("\n");
            if line == "<div>" {
                let stem = self
                    .path
                    .file_stem()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .to_lowercase();
                let name = format!(
                    "{IMAGES}/{stem}-{:08x}.svg",
                    stable_hash(&block.source()) as u32
                );
                plain += &format!(
                    "![{}]({}{name})\n\n",
                    title(&inside)
                        .unwrap_or("A chart")
                        .replace(['[', ']', '\n'], " "),
                    self.to_source
                );
                files.insert(source().join(name), inside + "\n");
            } else if !line.contains("narrow") {
                plain += &format!("{}\n\n", inside.trim());
            }
        }
        plain.trim().to_owned()
    }
}

fn title(svg: &str) -> Option<&str> {
    Some(
        svg.split_once("<title")?
            .1
            .split_once('>')?
            .1
            .split_once('<')?
            .0,
    )
}

/// Returns a page for the site. Labs, screens and reports have another form there, so they run again.
pub(crate) fn for_site(text: &str, lab: &impl Lab) -> Result<String, Vec<Problem>> {
    let pieces = blocks::split(text).map_err(|it| vec![it])?;
    if pieces.iter().all(|it| matches!(it, Piece::Line(_))) {
        return expand(text, lab);
    }
    let piece = |piece: &Piece<'_>| match piece {
        Piece::Line(line) => Ok(format!("{line}\n")),
        Piece::Block(block) => match block.name() {
            "lab" | "screen" | "run" => expand(&block.source(), lab)
                .map_err(|mut it| it.remove(0).message)
                .and_then(|it| block.cut(it)),
            "rerun" => lessons::rerun(&block.arguments()).and_then(|it| block.cut(it)),
            _ => with_html(block).map_err(|it| format!("{it:#}")),
        }
        .map_err(|message| {
            vec![Problem {
                line: block.line,
                message,
            }]
        }),
    };
    pieces.iter().map(piece).collect()
}

/// Reverses [`Page::without_html`]. An inline picture follows the site's theme.
fn with_html(block: &Block<'_>) -> anyhow::Result<String> {
    let (mut text, mut is_in_report) = (String::new(), false);
    let class = if block.name() == "compare" {
        "comparison"
    } else {
        "query"
    };
    for &line in &block.body {
        text += &match (
            line,
            line.strip_suffix(')')
                .and_then(|it| it.get(it.find(IMAGES)?..)),
        ) {
            (_, Some(name)) if matches!(block.name(), "moment" | "animation") => html(
                &figure::screenshot(&read(&source().join(name))?, Theme::Dark),
            ),
            (_, Some(name)) => html(&read(&source().join(name))?),
            ("```console", _) => {
                is_in_report = true;
                format!("<div class=\"report {class}\">\n\n{line}\n")
            }
            ("```", _) if std::mem::take(&mut is_in_report) => "```\n\n</div>\n".to_owned(),
            _ => format!("{line}\n"),
        };
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn generate(text: &str) -> Result<String, Problem> {
        let page = Page {
            path: source().join("page.md"),
            to_source: String::new(),
        };
        Ok(page.generate(text)?[&page.path].clone())
    }

    #[test]
    fn stale_output_is_replaced_and_the_command_stays() {
        let start = "Text.\n<!-- query -->\n```console\n$ seedbed query \"SELECT\n  6 * 7\"\n";
        let fresh = generate(&format!("{start}stale\n```\n{END}\nMore.\n")).unwrap();
        assert!(
            fresh.starts_with(start)
                && fresh.contains("42")
                && !fresh.contains("stale")
                && fresh.ends_with("More.\n"),
            "{fresh}"
        );
        assert_eq!(generate(&fresh).unwrap(), fresh);
    }

    #[test]
    fn a_moment_on_the_site_follows_the_theme_and_states_its_width() {
        let page = read(&source().join("storage/b-tree.md")).unwrap();
        let (start, end) = (page.find("<!-- moment").unwrap(), page.find(END).unwrap());
        let site = for_site(&page[start..end + END.len()], &Catalog).unwrap();
        let wrapper = "<div class=\"screenshot themed\" style=\"--width: 696.0px\"";
        assert!(site.contains(wrapper), "{site}");
    }

    #[test]
    fn a_missing_end_or_a_misspelt_directive_loses_no_text() {
        assert_eq!(
            generate(&format!(
                "A.\n<!-- lattice -->\nB.\n<!-- lattice -->\n{END}\n"
            ))
            .unwrap_err()
            .line,
            2
        );
        assert_eq!(
            generate(&format!("<!-- latice -->\n{END}\n"))
                .unwrap_err()
                .line,
            2
        );
    }
}
