//! A client for HTTP/1.1 that never repeats a request, as general libraries may after an error.

use std::io::{self, Read};
use std::net::{SocketAddr, ToSocketAddrs};

use oxiri::Iri;

use super::adapter::{Client, Connection, Failure, REDIRECTS_MAX, invalid, read_bytes, read_line};

const HEADERS_MAX: usize = 100;

pub(super) struct Response {
    pub(super) status: u16,
    pub(super) body: String,
    location: Option<String>,
}

/// Sends a request to a server. `line` has its method and its path.
pub(super) fn send(
    client: &Client<'_>,
    mut server: SocketAddr,
    line: &str,
    body: &str,
    is_read: bool,
) -> Result<Response, Failure> {
    let (method, path) = line.split_once(' ').expect("the file was checked");
    let mut path = path.to_owned();
    let content_type = match body.trim_start().chars().next() {
        Some('{' | '[') => "application/json",
        _ if body.contains('=') => "application/x-www-form-urlencoded",
        _ => "text/plain",
    };
    for redirects in 0.. {
        let request = format!(
            "{method} {path} HTTP/1.1\r\nHost: {server}\r\nContent-Type: {content_type}\r\n\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        );
        let response = match client.exchange(server, request.as_bytes(), read_response) {
            // The first server may have acted, whatever its status says.
            Err(Failure::Refused(text)) if redirects > 0 => return Err(Failure::Unknown(text)),
            result => result?,
        };
        // Only 307 and 308 say that a request was not performed. After the others, RFC 9110 lets a
        // client go on with a GET, and many servers rely on that.
        let may_repeat = match response.status {
            307 | 308 => true,
            301 | 302 => is_read,
            _ => false,
        };
        let is_moved = may_repeat && redirects < REDIRECTS_MAX;
        let location = response.location.as_deref().filter(|_| is_moved);
        match location.and_then(|location| target(location, server, &path)) {
            Some(next) => (server, path) = next,
            None => return Ok(response),
        }
    }
    unreachable!("redirects are limited")
}

/// Returns the server and the path of a `Location`, which may be relative to those of the request.
fn target(location: &str, server: SocketAddr, path: &str) -> Option<(SocketAddr, String)> {
    let base = Iri::parse_unchecked(format!("http://{server}{path}"));
    let next = Some(base.resolve_unchecked(location)).filter(|next| next.scheme() == "http")?;
    let host = next.authority()?;
    let port = if host.contains(':') { "" } else { ":80" };
    let server = format!("{host}{port}").to_socket_addrs().ok()?.next()?;
    let query = next.query().map(|query| format!("?{query}"));
    let path = next.path().strip_prefix('/').unwrap_or(next.path());
    Some((server, format!("/{path}{}", query.unwrap_or_default())))
}

fn read_response(connection: &mut Connection) -> io::Result<Response> {
    let mut head = read_head(connection)?;
    // Interim responses, whose status begins with 1, have no body.
    while head
        .split(' ')
        .nth(1)
        .is_some_and(|status| status.starts_with('1'))
    {
        head = read_head(connection)?;
    }
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut parsed = httparse::Response::new(&mut headers);
    parsed.parse(head.as_bytes()).map_err(|_| invalid("HTTP"))?;
    let status = parsed.code.ok_or_else(|| invalid("HTTP"))?;
    let header = |name: &str| {
        let found = parsed
            .headers
            .iter()
            .find(|it| it.name.eq_ignore_ascii_case(name));
        found.map(|it| String::from_utf8_lossy(it.value).into_owned())
    };
    let mut body = Vec::new();
    if header("transfer-encoding").is_some() {
        read_chunks(connection, &mut body)?;
    } else if let Some(size) = header("content-length") {
        read_bytes(
            connection,
            size.parse().map_err(|_| invalid("HTTP"))?,
            &mut body,
        )?;
    } else if ![204, 304].contains(&status) {
        connection.read_to_end(&mut body)?;
    }
    // A connection with bytes unread is not used again, and neither is one that has been shut down.
    let keeps = header("connection").map_or(parsed.version == Some(1), |it| {
        it.eq_ignore_ascii_case("keep-alive")
    });
    if !keeps {
        let _ = connection.get_ref().shutdown(std::net::Shutdown::Both);
    }
    Ok(Response {
        status,
        body: String::from_utf8_lossy(&body).into_owned(),
        location: header("location"),
    })
}

fn read_head(connection: &mut Connection) -> io::Result<String> {
    let mut head = String::new();
    while !head.ends_with("\n\n") {
        head += &(read_line(connection)? + "\n");
    }
    Ok(head)
}

fn read_chunks(connection: &mut Connection, body: &mut Vec<u8>) -> io::Result<()> {
    loop {
        let line = read_line(connection)? + "\r\n";
        match httparse::parse_chunk_size(line.as_bytes()) {
            Ok(httparse::Status::Complete((_, 0))) => break,
            Ok(httparse::Status::Complete((_, size))) => read_bytes(connection, size, body)?,
            _ => return Err(invalid("HTTP")),
        }
        read_line(connection)?;
    }
    // Trailing headers end with an empty line.
    while !read_line(connection)?.is_empty() {}
    Ok(())
}
