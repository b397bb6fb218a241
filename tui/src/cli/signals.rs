//! Ends the program tidily on a signal: the terminal is restored, unsaved branches are rescued, and
//! temporary folders are removed.
//!
//! A thread of its own does this, because the main thread may be busy, or may be stuck in reading a
//! terminal that has been closed.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use signal_hook::consts::{SIGINT, SIGTERM};

/// The flag of the work that can stop by itself.
static LISTENER: Mutex<Weak<AtomicBool>> = Mutex::new(Weak::new());

/// Returns a flag that the first interrupt sets instead of ending the program, as long as the flag
/// exists. Until then, all callers share it.
pub(super) fn listen() -> Arc<AtomicBool> {
    watch();
    let mut listener = LISTENER.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(flag) = listener.upgrade() {
        return flag;
    }
    let flag = Arc::default();
    *listener = Arc::downgrade(&flag);
    #[cfg(not(unix))]
    for signal in [SIGINT, SIGTERM] {
        use signal_hook::flag::{register, register_conditional_default};
        let _ = register_conditional_default(signal, Arc::clone(&flag))
            .and_then(|_| register(signal, Arc::clone(&flag)));
    }
    flag
}

/// Starts the thread, unless it is running. If it cannot start, signals end the program at once.
pub(super) fn watch() {
    #[cfg(unix)]
    {
        static START: std::sync::Once = std::sync::Once::new();
        START.call_once(|| drop(start()));
    }
}

#[cfg(unix)]
fn start() -> std::io::Result<()> {
    use std::io::{self, IsTerminal};
    use std::sync::atomic::Ordering;

    use signal_hook::consts::SIGHUP;

    let mut signals = signal_hook::iterator::Signals::new([0; 0])?;
    let handle = signals.handle();
    std::thread::Builder::new().spawn(move || {
        for signal in signals.forever() {
            let listener = LISTENER.lock().ok().and_then(|flag| flag.upgrade());
            if signal != SIGHUP && listener.is_some_and(|flag| !flag.swap(true, Ordering::Relaxed))
            {
                continue;
            }
            // These locks keep the other threads from drawing and publishing until the end.
            let _screen = crate::crash::is_terminal_taken().then(|| io::stdout().lock());
            crate::crash::restore_terminal();
            let _branches = super::explore::rescue::branches(signal == SIGHUP);
            let _drafts = super::draft::discard_all();
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    })?;
    // Under `nohup`, no output goes to a terminal, and a hangup must stay ignored.
    if io::stdout().is_terminal() || io::stderr().is_terminal() {
        handle.add_signal(SIGHUP)?;
    }
    handle.add_signal(SIGINT).and(handle.add_signal(SIGTERM))
}
