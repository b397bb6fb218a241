//! Catches the panics of simulated programs, together with the place where they happened.
//!
//! Only a panic hook learns that place, and only a hook sees a panic that a library catches, as
//! async runtimes do. The hook is installed at the first use, and passes every panic outside
//! [`catch`] on to the previous hook.

use std::any::Any;
use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::sync::{Arc, Once};

use seedbed_sim::invariant::Observation;
use seedbed_sim::{Invariant, Process};

/// A panic that was caught.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Panic {
    /// The panic's message.
    pub message: String,
    /// The file, line and column, unless another panic hook has replaced this crate's.
    pub place: Option<String>,
    /// The backtrace, if `RUST_BACKTRACE` asks for one.
    pub backtrace: Option<Arc<Backtrace>>,
}

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The first panic in the innermost call of `catch`.
    static FIRST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Runs `work`. A panic in it prints nothing.
///
/// # Errors
/// Returns the first panic, even if `work` has caught it.
pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
    static HOOK: Once = Once::new();
    if cfg!(panic = "abort") {
        return Ok(work());
    }
    HOOK.call_once(install_hook);
    let was_catching = IS_CATCHING.replace(true);
    let outer = FIRST.take();
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(was_catching);
    match FIRST.replace(outer) {
        Some(first) => Err(first),
        None => result.map_err(|payload| Panic {
            message: message(&*payload),
            ..Panic::default()
        }),
    }
}

/// Returns whether the work in [`catch`] has had a panic, and has caught it itself.
pub(crate) fn has_happened() -> bool {
    FIRST.with_borrow(Option::is_some)
}

fn message(payload: &(dyn Any + Send)) -> String {
    let owned = payload.downcast_ref::<String>().map(String::as_str);
    let text = owned.or_else(|| payload.downcast_ref::<&str>().copied());
    text.unwrap_or("no message").to_owned()
}

/// Like [`Invariant::check`], but a failed assertion in the invariant is a violation too.
///
/// # Errors
/// Returns the description of a violation.
pub fn check<P: Process>(
    invariant: &mut Invariant<P>,
    observation: &Observation<'_, P>,
) -> Result<bool, String> {
    catch(|| invariant.check(observation)).unwrap_or_else(|panic| Err(format!("it {panic}")))
}

fn install_hook() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !IS_CATCHING.get() {
            return previous(info);
        }
        if has_happened() {
            return;
        }
        let backtrace = Backtrace::capture();
        FIRST.set(Some(Panic {
            message: message(info.payload()),
            place: info.location().map(|it| it.to_string().replace('\\', "/")),
            backtrace: (backtrace.status() == BacktraceStatus::Captured).then(|| backtrace.into()),
        }));
    }));
}

impl PartialEq for Panic {
    fn eq(&self, other: &Self) -> bool {
        self.message == other.message && self.place == other.place
    }
}

impl Eq for Panic {}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.place {
            Some(place) => write!(f, "panicked at {place}: {}", self.message),
            None => write!(f, "panicked: {}", self.message),
        }
    }
}
