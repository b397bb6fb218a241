//! Loads RDF/XML, by passing its triples to the loader of Turtle.

use oxrdfxml::RdfXmlParser;
use quick_xml::events::Event;
use seedbed_query::{Database, Error};
use seedbed_text::records::Framing;

use super::reader::File;
use super::turtle::{loaded, located};
use super::{LoadError, Loaded, Source};

/// The size of a file, which is held in memory.
const BYTES_MAX: usize = 256 << 20;

/// Loads the triples of a file. `name` stands for it in error messages.
///
/// # Errors
/// Fails if the file is not valid RDF/XML, exceeds 256 MiB, or has an entity that is long or refers
/// to another.
pub fn load_rdf_xml(
    database: &mut Database<'_>,
    name: &str,
    source: &Source<'_>,
) -> Result<Loaded, LoadError> {
    let file = File { name, source };
    let (mut lines, mut text) = (file.records()?, Vec::new());
    while lines.advance(Framing::Lines)? && text.len() <= BYTES_MAX {
        text.extend(lines.bytes());
    }
    check(&text).map_err(|it| located(file, it.into()))?;
    let mut parser = RdfXmlParser::new()
        .with_base_iri("file:///")
        .expect("it is an IRI")
        .for_slice(&text);
    // For each triple, its end in the Turtle, and its place in the file.
    let (mut places, mut end) = (Vec::new(), 0);
    let mut read = || {
        let line = parser
            .next()
            .map(|triple| triple.map(|it| format!("{it} .\n")))
            .transpose();
        let start = end;
        end += line
            .as_ref()
            .map_or(1, |it| it.as_ref().map_or(0, String::len));
        places.push((end, (parser.buffer_position() as usize).saturating_sub(1)));
        let invalid =
            |cause| Error::new(format!("this is not valid RDF/XML: {cause}")).at(start..start);
        Ok(line.map_err(invalid)?.unwrap_or_default().into_bytes())
    };
    let report = database.load_turtle(&mut read).map_err(|error: Error| {
        let Some(span) = &error.span else {
            return error.into();
        };
        let place = places
            .iter()
            .find(|it| it.0 > span.start)
            .map_or(0, |it| it.1);
        located(file, Error::new(&error.message).at(place..place).into())
    })?;
    loaded(database, report)
}

/// Refuses what the parser would accept: a file that is cut short, and the entities with which a
/// small file could expand to a huge one.
fn check(text: &[u8]) -> Result<(), Error> {
    if text.len() > BYTES_MAX {
        return Err(
            Error::new("the file exceeds the limit of 256 MiB for RDF/XML")
                .help("convert it to Turtle"),
        );
    }
    let (mut reader, mut depth, mut has_element) = (quick_xml::Reader::from_reader(text), 0, false);
    loop {
        let start = reader.buffer_position() as usize;
        match reader.read_event() {
            Ok(Event::DocType(it)) => {
                let declarations = String::from_utf8_lossy(&it).replace("&amp;", "");
                let mut entities = declarations
                    .split("<!ENTITY")
                    .skip(1)
                    .filter_map(|it| it.split('"').nth(1));
                if entities.any(|it| it.len() > 200 || it.contains('&')) {
                    let error = Error::new("an entity is not supported").at(start..start);
                    return Err(error.expected("at most 200 bytes, without another entity"));
                }
            }
            Ok(Event::Start(_)) => (depth, has_element) = (depth + 1, true),
            Ok(Event::Empty(_)) => has_element = true,
            Ok(Event::End(_)) => depth -= 1,
            Ok(Event::Eof) if depth > 0 || !has_element => {
                let end = text.trim_ascii_end().len();
                return Err(Error::new("the XML ends too early").at(end..end));
            }
            // The parser reports any other mistake.
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(_) => {}
        }
    }
}
