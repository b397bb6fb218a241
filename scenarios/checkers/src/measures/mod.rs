//! Measures of staleness, unavailability and data loss.
//!
//! Checkers report *whether* a guarantee held. Measures report *how far* a run was from meeting it,
//! which helps in choosing among designs that all fall short. Like checkers, measures use only the
//! history and, for losses, the replicas' final contents. They do not inspect replicas, logs or
//! traces, so they can also be applied to other systems.
//!
//! | measure | subject | unit |
//! |---|---|---|
//! | [`Staleness`] | every acknowledged read whose write is known | versions; time |
//! | [`Availability`] | periods in which operations were attempted and none was served | time |
//! | [`Loss`] | acknowledged updates that no replica reflects at the end | updates |
//! | [`Divergence`] | keys on which the replicas disagree at the end | keys |
//! | [`Typing`] | words that clients typed into a text | words |
//!
//! Clients cannot see the order in which updates took effect, so each measure is a **lower bound**,
//! established in the same way as a checker's proof (see [what the history
//! proves](crate::checkers)). A read was *at least* as stale as reported, and *at least* the
//! reported number of updates were lost. Anything that cannot be proven is not counted. The bounds
//! are exact when updates are sequential, as in most scenarios that take measurements.

mod availability;
mod divergence;
pub mod intervals;
mod loss;
mod percentiles;
pub(crate) mod searches;
mod selection;
mod stale_reads;
mod staleness;
mod typing;

pub(crate) use crate::checkers::dataflow;
pub(crate) use crate::checkers::workloads::stable_latencies;
pub(crate) use availability::selected_outages;
pub use availability::{
    Access, Availability, Outage, availability, availability_of, is_answered, outages,
    outages_by_group, widest_affected, without_success, worst_outage,
};
pub use divergence::{Divergence, divergence};
pub(crate) use loss::written;
pub use loss::{Loss, loss, lost_updates};
pub use percentiles::Percentiles;
pub use searches::{WrongQuery, wrong_queries};
pub use selection::Selection;
pub use stale_reads::StaleReads;
pub use staleness::{Behind, Staleness, each_read, staleness};
pub(crate) use staleness::{instant_of, staleness_of};
pub use typing::{Typing, lost_words, typing};
