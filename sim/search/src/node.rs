//! A form of [`Process`] with fewer requirements, for programs that are only hunted.

use std::borrow::Borrow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::{self, Debug, Write};
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut};

use seedbed_sim::{
    Context, Datum, Halt, Kind, NodeId, Outcome, Payload, Process, RequestId, Span, SyncTicket,
    TimerHandle,
};

use crate::Hunt;

/// The kind of a value whose text starts with no name, such as a number.
const UNNAMED: Kind = Kind("value");

/// The result of a handler.
pub type Handled = Result<(), Halt>;

/// A node's program. It follows the rules of a [`Process`], but need not be `Clone`, and its data
/// need only be `Clone` and `Debug`. Use `()` for a type that the program does not have.
pub trait Node: Sized + Send + Sync + 'static {
    /// The configuration that the node receives at every boot.
    type Config: Clone + Debug + Send + Sync + 'static;
    /// The messages between nodes.
    type Message: Clone + Debug + Send + Sync + 'static;
    /// The data attached to timers.
    type Timer: Clone + Debug + Send + Sync + 'static;
    /// The requests of users.
    type Request: Clone + Debug + Send + Sync + 'static;
    /// The replies to requests.
    type Reply: Clone + Debug + Send + Sync + 'static;
    /// The significant events that the node reports to invariants. A hunt also aims faults at them.
    type Note: Clone + Debug + Send + Sync + 'static;

    /// Starts the node, initially and after every crash.
    fn boot(config: &Self::Config, cx: &mut Cx<'_, '_, Self>) -> Result<Self, Halt>;

    /// Handles a message.
    fn on_message(
        &mut self,
        from: NodeId,
        message: Self::Message,
        cx: &mut Cx<'_, '_, Self>,
    ) -> Handled;

    /// Handles a timer that is due.
    fn on_timer(&mut self, timer: Self::Timer, _cx: &mut Cx<'_, '_, Self>) -> Handled {
        panic!("implement `Node::on_timer` to handle {timer:?}")
    }

    /// Handles a request, which the node may [answer](Cx::reply) once.
    fn on_request(
        &mut self,
        _id: RequestId,
        request: Self::Request,
        _cx: &mut Cx<'_, '_, Self>,
    ) -> Handled {
        panic!("implement `Node::on_request` to handle {request:?}")
    }

    /// Handles the completion of a [`Context::sync_later`].
    fn on_synced(&mut self, _ticket: SyncTicket, _cx: &mut Cx<'_, '_, Self>) -> Handled {
        Ok(())
    }

    /// Returns the part of a message whose `Debug` text starts with the name of its kind. A hunt
    /// aims faults at each kind separately. The default suits an enum.
    fn message_kind(message: &Self::Message) -> impl Debug {
        message
    }

    /// Prepares a hunt on nodes with these configurations.
    fn hunt(configs: impl IntoIterator<Item = Self::Config>) -> Hunt<Adapter<Self>> {
        Hunt::new(configs).without_clones()
    }
}

/// The [`Context`] of a [`Node`], which also lends it the disk, the clocks and randomness.
pub struct Cx<'a, 'b, N: Node>(&'a mut Context<'b, Adapter<N>>);

impl<N: Node> Cx<'_, '_, N> {
    /// See [`Context::send`].
    pub fn send(&mut self, to: NodeId, message: N::Message) {
        let kind = kind_of(&N::message_kind(&message));
        self.0.send(to, Plain(message, kind));
    }

    /// See [`Context::set_timer`].
    pub fn set_timer(&mut self, after: Span, timer: N::Timer) -> TimerHandle {
        self.0.set_timer(after, timer.into())
    }

    /// See [`Context::reply`].
    pub fn reply(&mut self, id: RequestId, outcome: Outcome<N::Reply>) {
        let outcome = match outcome {
            Outcome::Ok(reply) => Outcome::Ok(reply.into()),
            Outcome::Fail(reason) => Outcome::Fail(reason),
            Outcome::Info(reason) => Outcome::Info(reason),
        };
        self.0.reply(id, outcome);
    }

    /// See [`Context::note`].
    pub fn note(&mut self, note: N::Note) {
        self.0.note(note.into());
    }
}

impl<'b, N: Node> Deref for Cx<'_, 'b, N> {
    type Target = Context<'b, Adapter<N>>;

    fn deref(&self) -> &Self::Target {
        self.0
    }
}

impl<N: Node> DerefMut for Cx<'_, '_, N> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.0
    }
}

/// The [`Process`] that [`Node::hunt`] runs. Cloning it panics, and that hunt never does.
pub struct Adapter<N>(N);

impl<N> Clone for Adapter<N> {
    fn clone(&self) -> Self {
        panic!("a `Node` cannot be cloned; run it with `Node::hunt`")
    }
}

impl<N> Borrow<N> for Adapter<N> {
    fn borrow(&self) -> &N {
        &self.0
    }
}

impl<N: Node> Process for Adapter<N> {
    type Config = N::Config;
    type Message = Plain<N::Message>;
    type Timer = Plain<N::Timer>;
    type Request = Plain<N::Request>;
    type Reply = Plain<N::Reply>;
    type Note = Plain<N::Note>;

    fn boot(config: &N::Config, cx: &mut Context<'_, Self>) -> Result<Self, Halt> {
        N::boot(config, &mut Cx(cx)).map(Self)
    }

    fn on_message(
        &mut self,
        from: NodeId,
        message: Self::Message,
        cx: &mut Context<'_, Self>,
    ) -> Handled {
        self.0.on_message(from, message.0, &mut Cx(cx))
    }

    fn on_timer(&mut self, timer: Self::Timer, cx: &mut Context<'_, Self>) -> Handled {
        self.0.on_timer(timer.0, &mut Cx(cx))
    }

    fn on_synced(&mut self, ticket: SyncTicket, cx: &mut Context<'_, Self>) -> Handled {
        self.0.on_synced(ticket, &mut Cx(cx))
    }

    fn on_request(
        &mut self,
        id: RequestId,
        request: Self::Request,
        cx: &mut Context<'_, Self>,
    ) -> Handled {
        self.0.on_request(id, request.0, &mut Cx(cx))
    }
}

/// Makes any `Debug` value a message, timer, request, reply or note of a [`Process`]. The value is
/// hashed by its `Debug` text, and its kind is the first word of that text. Create it with `into`.
#[derive(Clone)]
pub struct Plain<T>(pub T, Kind);

impl<T: Debug> From<T> for Plain<T> {
    fn from(value: T) -> Self {
        let kind = kind_of(&value);
        Self(value, kind)
    }
}

impl<T> Borrow<T> for Plain<T> {
    fn borrow(&self) -> &T {
        &self.0
    }
}

impl<T: Debug> Debug for Plain<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Debug> Hash for Plain<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        format!("{self:?}").hash(hasher);
    }
}

impl<T: Clone + Debug + Send + Sync + 'static> Datum for Plain<T> {
    fn kind(&self) -> Kind {
        self.1
    }
}

impl<T: Clone + Debug + Send + Sync + 'static> Payload for Plain<T> {
    fn size_bytes(&self) -> u32 {
        size_of::<T>() as u32
    }
}

/// Collects the identifier at the start of a text, and then stops the formatting.
struct FirstWord(String);

impl Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for it in text.chars() {
            if !(it.is_alphabetic() || !self.0.is_empty() && (it.is_numeric() || it == '_')) {
                return Err(fmt::Error);
            }
            self.0.push(it);
        }
        Ok(())
    }
}

fn kind_of(value: &dyn Debug) -> Kind {
    let mut word = FirstWord(String::new());
    // The error only marks the end of the word.
    let _ = write!(word, "{value:?}");
    if word.0.is_empty() {
        UNNAMED
    } else {
        intern(word.0)
    }
}

pub(crate) fn intern(name: String) -> Kind {
    thread_local! {
        /// A kind is a static string, so each distinct one is leaked once.
        static KINDS: RefCell<BTreeSet<&'static str>> = const { RefCell::new(BTreeSet::new()) };
    }
    KINDS.with_borrow_mut(|kinds| {
        let name = kinds.get(&*name).copied().unwrap_or_else(|| name.leak());
        kinds.insert(name);
        Kind(name)
    })
}
