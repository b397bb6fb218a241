//! Measures: how stale, how long unavailable, how much lost.
//!
//! Checkers say *whether* a guarantee held; measures say *how far* a run was from it, for whoever has to choose among
//! designs that all fall short. They see what checkers see: the history, and for losses the final contents. No replica,
//! no log, no trace; so the same measures can be taken of other people's systems.
//!
//! | measure | of what | unit |
//! |---|---|---|
//! | [`Staleness`] | every acknowledged read whose write is known | versions; time |
//! | [`Availability`] | stretches in which operations were tried and nobody was served | time |
//! | [`Loss`] | acknowledged updates that no replica reflects in the end | updates |
//! | [`Divergence`] | keys that replicas do not hold alike in the end | keys |
//! | [`Typing`] | words that clients typed into a text | words |
//!
//! Clients do not see in which order updates took their places, so each measure is a **lower bound**, of the same kind
//! as a checker's proof (see [what the history proves](crate::checkers)): a read was *at least* so stale, *at least* so
//! many updates are gone. What is not proven does not count. With updates one after the other, as in most scenarios that
//! measure, the bounds are exact.

mod availability;
mod divergence;
mod loss;
mod stale_reads;
mod staleness;
mod typing;

pub use availability::{
    Access, Availability, Outage, all_outages, availability, availability_of, outages, outages_of,
};
pub use divergence::{Divergence, divergence};
pub use loss::{Loss, loss};
pub use stale_reads::StaleReads;
pub(crate) use staleness::instant_of;
pub use staleness::{Behind, Staleness, StalenessSpread, each_read, staleness};
pub use typing::{Typing, lost_words, typing};

/// A number as people read it: `1,234,567`.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}
