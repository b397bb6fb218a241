//! The adapter for any API over HTTP, which fills in the scenario's templates.

use serde_json::Value as Json;

use super::adapter::{Answer, Client, Failure, Request, excerpt, unexpected, value};
use super::http::{self, Response};
use crate::{HttpRequest, ServerRole, Sign};

pub(super) fn perform(client: &Client<'_>, request: Request) -> Answer {
    let adapter = client.adapter;
    let template = match request {
        Request::Read { .. } | Request::ReadSet => &adapter.read,
        Request::Write { .. } | Request::Insert { .. } => &adapter.write,
        Request::Cas { .. } => &adapter.cas,
    };
    let template = template.as_ref();
    let template = template.ok_or_else(|| Failure::Refused("it has no template".to_owned()))?;
    perform_with(client, template, request)
}

/// Performs a read with the template that needs no other node, if the file has one.
pub(super) fn read_locally(client: &Client<'_>, read: Request) -> Answer {
    match &client.adapter.local_read {
        Some(template) => perform_with(client, template, read),
        None => perform(client, read),
    }
}

pub(super) fn role(client: &Client<'_>) -> Option<ServerRole> {
    let template = client.adapter.leads.as_ref()?;
    let response = http::send(
        client,
        client.server,
        &template.request,
        &template.body,
        false,
    );
    let leads = is_success(template, &response.ok()?);
    Some(ServerRole::among(["leader", "follower"], leads))
}

fn perform_with(client: &Client<'_>, template: &HttpRequest, request: Request) -> Answer {
    let is_by_key = template.value.contains("{key}");
    let template = filled(template, request);
    let is_read = matches!(request, Request::Read { .. } | Request::ReadSet);
    let response = send(client, &template, is_read)?;
    let shows = |sign: &Option<Sign>| sign.as_ref().is_some_and(|it| has_sign(&response, it));
    match request {
        Request::ReadSet if shows(&template.absent) => Ok(Json::Array(Vec::new())),
        Request::Read { .. } | Request::Cas { .. } if shows(&template.absent) => {
            Err(Failure::Absent)
        }
        // Without a sign for an absent key, this one may stand for that too.
        Request::Cas { .. } if shows(&template.mismatch) => Err(match template.absent {
            Some(_) => Failure::Mismatch,
            None => Failure::Refused("the key does not have that value".to_owned()),
        }),
        _ if !is_success(&template, &response) => Err(unexpected(&format!(
            "{} {}",
            response.status, response.body
        ))),
        Request::Read { .. } | Request::ReadSet => {
            let body = serde_json::from_str::<Json>(&response.body).ok();
            let found = body.as_ref().and_then(|body| body.pointer(&template.value));
            match (request, found) {
                (Request::ReadSet, Some(Json::Array(items))) => {
                    Ok(items.iter().map(number).collect())
                }
                // Go writes an empty list as null.
                (Request::ReadSet, Some(Json::Null)) => Ok(Json::Array(Vec::new())),
                (Request::Read { .. }, Some(Json::Null)) => Err(Failure::Absent),
                (Request::Read { .. }, Some(found)) => Ok(number(found)),
                (Request::Read { .. }, None) if template.value.is_empty() => {
                    Ok(value(&response.body))
                }
                // If the pointer selects a member by key, a missing member means an absent key.
                (Request::Read { .. }, None) if is_by_key && body.iter().any(Json::is_object) => {
                    Err(Failure::Absent)
                }
                // The answer claims success, but has no value where the template expects one.
                _ => Ok(excerpt(&response.body).into()),
            }
        }
        _ => Ok(Json::Null),
    }
}

/// Returns a copy of a template with the request's fields substituted into all its texts.
fn filled(template: &HttpRequest, request: Request) -> HttpRequest {
    let fields = match request {
        Request::Read { key } => vec![("{key}", key)],
        Request::ReadSet => vec![],
        Request::Write { key, value } => vec![("{key}", key), ("{value}", value)],
        Request::Insert { element } => vec![("{value}", element)],
        Request::Cas { key, from, to } => vec![("{key}", key), ("{from}", from), ("{value}", to)],
    };
    let mut filled = template.clone();
    let mut texts = vec![&mut filled.request, &mut filled.body, &mut filled.value];
    for sign in [
        &mut filled.success,
        &mut filled.absent,
        &mut filled.mismatch,
        &mut filled.refused,
    ] {
        if let Some(Sign::Text(text)) = sign {
            texts.push(text);
        }
    }
    for text in texts {
        for (name, number) in &fields {
            *text = text.replace(name, &number.to_string());
        }
    }
    filled
}

/// Sends a request to the node's own server. If that refuses it, the others are asked in turn.
fn send(client: &Client<'_>, template: &HttpRequest, is_read: bool) -> Result<Response, Failure> {
    let send_to = |server| http::send(client, server, &template.request, &template.body, is_read);
    match &template.refused {
        Some(sign) => client.ask_in_turn(send_to, |response| has_sign(response, sign)),
        None => send_to(client.server),
    }
}

fn is_success(template: &HttpRequest, response: &Response) -> bool {
    match &template.success {
        Some(Sign::Number(status)) => response.status == *status,
        Some(text) if !has_sign(response, text) => false,
        _ => (200..300).contains(&response.status),
    }
}

fn has_sign(response: &Response, sign: &Sign) -> bool {
    match sign {
        Sign::Number(status) => response.status == *status,
        Sign::Text(text) if text.is_empty() => {
            (200..300).contains(&response.status) && response.body.trim().is_empty()
        }
        Sign::Text(text) => response.body.contains(text),
    }
}

/// Reads an integer, or a string that holds one.
fn number(json: &Json) -> Json {
    json.as_str()
        .map_or_else(|| value(&json.to_string()), value)
}
