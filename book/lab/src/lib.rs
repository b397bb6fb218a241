//! The lab as a WebAssembly module without imports or generated bindings. `cargo lab` builds it, and `lab.js` runs it.
//!
//! An instance holds one lab. The caller writes a JSON message to [`buffer_resize`]'s address, calls [`respond`], and reads
//! the JSON reply at [`buffer_address`]. A panic traps and leaves its message there as an error reply.
//!
//! [`scenario_count`] and [`digest_of`] let the regression suite compare this same module with the native program.
#![expect(
    unsafe_code,
    reason = "JavaScript calls functions by their unmangled names"
)]

use std::cell::RefCell;

use seedbed::host::Flow;
use seedbed::layout::Size;
use seedbed::web::{Link, Request, Screen, WebLab};
use seedbed_scenarios::catalog::CATALOG;
use seedbed_scenarios::session::{Keep, open};
use seedbed_sim::Seed;
use serde::{Deserialize, Serialize};

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static LAB: RefCell<Option<WebLab>> = const { RefCell::new(None) };
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Message {
    /// The parameters of a link, columns and rows. If it fails, the lab that was open stays open.
    Open(Vec<(String, String)>, u16, u16),
    Request(Request),
    CheckLink,
}

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Reply {
    Screen(Screen),
    Leave,
    LinkIsExact(bool),
    Error(String),
}

/// Makes room for a message of this length, and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn buffer_resize(length: usize) -> *mut u8 {
    BUFFER.set(vec![0; length]);
    buffer_address()
}

/// The address of the reply.
#[unsafe(no_mangle)]
pub extern "C" fn buffer_address() -> *mut u8 {
    BUFFER.with_borrow_mut(Vec::as_mut_ptr)
}

/// The length of the reply in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn buffer_length() -> usize {
    BUFFER.with_borrow(Vec::len)
}

/// Replaces the message in the buffer with its reply.
#[unsafe(no_mangle)]
pub extern "C" fn respond() {
    std::panic::set_hook(Box::new(|panic| store(&Reply::Error(panic.to_string()))));
    let reply = LAB.with_borrow_mut(|lab| handle(lab, &BUFFER.take()));
    store(&reply.unwrap_or_else(Reply::Error));
}

fn handle(lab: &mut Option<WebLab>, message: &[u8]) -> Result<Reply, String> {
    let message = serde_json::from_slice(message).map_err(|error| error.to_string())?;
    Ok(match (message, lab) {
        (Message::Open(parameters, width, height), lab) => {
            let link = Link::from_parameters(&parameters)?;
            Reply::Screen(
                lab.insert(WebLab::open(&link, Size { width, height })?)
                    .screen(),
            )
        }
        (Message::Request(request), Some(lab)) => match lab.handle(request) {
            Flow::GoOn => Reply::Screen(lab.screen()),
            Flow::Leave => Reply::Leave,
        },
        (Message::CheckLink, Some(lab)) => Reply::LinkIsExact(lab.link_is_exact()),
        (_, None) => return Err("no lab is open".to_owned()),
    })
}

fn store(reply: &Reply) {
    BUFFER.set(serde_json::to_vec(reply).expect("a reply is plain data"));
}

/// The number of scenarios in the catalog.
#[unsafe(no_mangle)]
pub extern "C" fn scenario_count() -> u32 {
    CATALOG.len() as u32
}

/// Runs a scenario of the catalog to its end, and returns the digest of its trace.
///
/// # Panics
/// If the index is out of range.
#[unsafe(no_mangle)]
pub extern "C" fn digest_of(scenario_index: u32, seed: u64) -> u64 {
    let entry = &CATALOG[scenario_index as usize];
    let mut run = open(entry.name, entry.load(), Seed(seed), Keep::Digest);
    run.run_to_end();
    run.digest()
}
