//! The adapter for etcd, which uses the JSON form of its API.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value as Json, json};

use super::adapter::{Answer, Client, Failure, Request, unexpected, value};
use super::http;
use crate::ServerRole;

/// Each element of a set is a key in this range.
const SET: [&str; 2] = ["set/", "set0"];

/// Performs a request. A member answers a `serializable` read by itself.
pub(super) fn perform(client: &Client<'_>, request: Request, serializable: bool) -> Answer {
    match request {
        Request::Read { key } => {
            let range = json!({"key": encoded(key), "serializable": serializable});
            values(&call(client, "kv/range", &range)?)
                .next()
                .ok_or(Failure::Absent)
        }
        Request::ReadSet => {
            let [key, end] = SET.map(encoded);
            let range = json!({"key": key, "range_end": end, "serializable": serializable});
            Ok(values(&call(client, "kv/range", &range)?).collect())
        }
        Request::Write { key, value } => {
            call(client, "kv/put", &put(key, value)).map(|_| Json::Null)
        }
        Request::Insert { element } => call(
            client,
            "kv/put",
            &put(format!("{}{element}", SET[0]), element),
        )
        .map(|_| Json::Null),
        Request::Cas { key, from, to } => {
            let transaction = json!({
                "compare": [{"key": encoded(key), "target": "VALUE", "value": encoded(from)}],
                "success": [{"request_put": put(key, to)}],
                "failure": [{"request_range": {"key": encoded(key)}}],
            });
            let answer = call(client, "kv/txn", &transaction)?;
            let range = &answer["responses"][0]["response_range"];
            match values(range).next() {
                _ if answer["succeeded"] == true => Ok(Json::Null),
                _ if range.is_null() => Err(unexpected(&answer.to_string())),
                Some(_) => Err(Failure::Mismatch),
                None => Err(Failure::Absent),
            }
        }
    }
}

pub(super) fn role(client: &Client<'_>) -> Option<ServerRole> {
    let status = call(client, "maintenance/status", &json!({})).ok()?;
    let leads = status["leader"] == status["header"]["member_id"];
    Some(ServerRole::among(["leader", "follower"], leads))
}

fn call(client: &Client<'_>, method: &str, body: &Json) -> Answer {
    let line = format!("POST /v3/{method}");
    let response = http::send(
        client,
        client.server,
        &line,
        &body.to_string(),
        method == "kv/range",
    )?;
    let answer = serde_json::from_str::<Json>(&response.body).ok();
    (answer.filter(|it| response.status == 200 && it["header"].is_object()))
        .ok_or_else(|| unexpected(&response.body))
}

fn put(key: impl ToString, value: i64) -> Json {
    json!({"key": encoded(key), "value": encoded(value)})
}

fn values(range: &Json) -> impl Iterator<Item = Json> {
    range["kvs"].as_array().into_iter().flatten().map(|entry| {
        let bytes = BASE64_STANDARD.decode(entry["value"].as_str().unwrap_or_default());
        value(&String::from_utf8_lossy(&bytes.unwrap_or_default()))
    })
}

#[allow(
    clippy::needless_pass_by_value,
    reason = "its arguments are numbers and names"
)]
fn encoded(it: impl ToString) -> String {
    BASE64_STANDARD.encode(it.to_string())
}
