//! Checks the links of the built pages, including those that directives generate. Links to other
//! sites are not followed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns one line for each link or image under `site` whose target file or anchor does not exist.
pub(crate) fn broken(site: &Path) -> io::Result<Vec<String>> {
    let site = site.canonicalize()?;
    let mut pages = BTreeMap::new();
    read_pages(&site, &mut pages)?;
    let mut problems = Vec::new();
    // Skip the print page, which duplicates all the other pages.
    for (page, html) in pages
        .iter()
        .filter(|(page, _)| !page.ends_with("print.html"))
    {
        for target in targets(html) {
            let (file, fragment) = target.split_once('#').unwrap_or((target, ""));
            if file.contains(':') {
                continue;
            }
            let path = if file.is_empty() {
                Some(page.clone())
            } else {
                page.with_file_name(file).canonicalize().ok()
            };
            let has_anchor = |html: &String| html.contains(&format!(" id=\"{fragment}\""));
            let missing = match path.filter(|path| path.starts_with(&site)) {
                None => "file",
                Some(path) if fragment.is_empty() || pages.get(&path).is_some_and(has_anchor) => {
                    continue;
                }
                Some(_) => "anchor",
            };
            let name = page.strip_prefix(&site).unwrap_or(page).display();
            problems.push(format!("{name}: no such {missing}: {target}"));
        }
    }
    Ok(problems)
}

/// Returns the address within `site` of the section that lists each exercise, by its number.
pub(crate) fn exercises(site: &Path) -> io::Result<BTreeMap<usize, String>> {
    let (mut pages, mut addresses) = (BTreeMap::new(), BTreeMap::new());
    read_pages(site, &mut pages)?;
    pages.remove(&site.join("print.html"));
    for (page, html) in pages {
        let page = page
            .strip_prefix(site)
            .unwrap_or(&page)
            .to_string_lossy()
            .replace('\\', "/");
        for (start, title) in html.match_indices("<strong>Exercise ") {
            let number = html[start + title.len()..]
                .split(':')
                .next()
                .and_then(|text| text.parse().ok());
            let heading = html[..start]
                .rsplit_once("<h2 id=\"")
                .and_then(|(_, rest)| rest.split('"').next());
            addresses.extend(
                number.map(|number: usize| {
                    (number, format!("{page}#{}", heading.unwrap_or_default()))
                }),
            );
        }
    }
    Ok(addresses)
}

fn read_pages(folder: &Path, pages: &mut BTreeMap<PathBuf, String>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            read_pages(&path, pages)?;
        } else if path
            .extension()
            .is_some_and(|extension| extension == "html")
        {
            let html = fs::read_to_string(&path)?;
            pages.insert(path, html);
        }
    }
    Ok(())
}

/// Returns the targets of all `a` and `img` elements in mdBook's HTML.
fn targets(html: &str) -> impl Iterator<Item = &str> {
    html.split('<').filter_map(|rest| {
        let (tag, _) = rest.split_once('>')?;
        let attribute = match tag.split_once(' ')?.0 {
            "a" => " href=\"",
            "img" => " src=\"",
            _ => return None,
        };
        tag.split_once(attribute)?.1.split('"').next()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exercise_is_found_below_its_heading_and_not_on_the_print_page() {
        let site = tempfile::tempdir().unwrap();
        let html =
            r#"<h2 id="a"><h2 id="exercises"><strong>Exercise 18: Route</strong><h2 id="c">"#;
        fs::create_dir(site.path().join("part")).unwrap();
        for page in ["part/b.html", "print.html"] {
            fs::write(site.path().join(page), html).unwrap();
        }
        let expected = BTreeMap::from([(18, "part/b.html#exercises".to_owned())]);
        assert_eq!(exercises(site.path()).unwrap(), expected);
    }

    #[test]
    fn missing_files_and_anchors_are_reported() {
        let site = tempfile::tempdir().unwrap();
        let first = r##"<h1 id="top"><a href="#top"><a href="part/b.html#b"><a href="https://example.com/">
            <a class="x" href="part/b.html#top"><img src="gone.svg"><a href="..">"##;
        fs::create_dir(site.path().join("part")).unwrap();
        fs::write(site.path().join("a.html"), first).unwrap();
        fs::write(
            site.path().join("part/b.html"),
            r#"<a id="b" href="../a.html#top">"#,
        )
        .unwrap();
        assert_eq!(
            broken(site.path()).unwrap(),
            [
                "a.html: no such anchor: part/b.html#top",
                "a.html: no such file: gone.svg",
                "a.html: no such file: .."
            ]
        );
    }
}
