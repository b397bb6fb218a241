//! A counter that never drops below zero, even though replicas decrement it independently.

use std::collections::BTreeMap;

use super::encoding::{DecodeError, Encode, Reader, push_count};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, VersionVector};

/// A counter with a lower limit of zero, for tickets, stock or credit.
///
/// The rights to decrement are divided among the replicas in advance, as in escrow. An increment
/// creates rights at its replica, and a decrement consumes them. A replica that has too few rights
/// can receive some from another replica:
///
/// ```text
///   replica 1                          replica 2
///   increment 10   (10 rights)         (no rights)        decrement 1: refused
///   transfer 4     ( 6 rights)  ────►  (4 rights)
///   decrement 6    ( 0 rights)         decrement 4        both at once, and the value is 0
/// ```
///
/// The anomaly is that a replica without rights rejects a decrement even though the value is above
/// zero. Rights held by a replica that is down or partitioned cannot be used.
///
/// The design follows Balegas et al., "Extending Eventually Consistent Cloud Databases for
/// Enforcing Numeric Invariants" (2015). AntidoteDB implements it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BoundedCounter {
    /// The total rights that each replica has given to each other replica. A replica's increments
    /// are recorded as rights given to itself.
    given: BTreeMap<Transfer, u64>,
    /// The total amount that each replica has decremented.
    used: VersionVector,
}

/// The sender and the recipient of a transfer of rights.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Transfer {
    from: ActorId,
    to: ActorId,
}

/// The error returned when a replica has too few rights for a decrement or a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("replica {actor} has the right to {available} decrements, but needs {requested}")]
pub struct InsufficientRights {
    /// The replica that has too few rights.
    pub actor: ActorId,
    /// The number of rights that the replica has.
    pub available: u64,
    /// The number of rights required.
    pub requested: u64,
}

/// The size of an encoded transfer, in bytes.
const TRANSFER_BYTES: usize = 4 + 4 + 8;

impl BoundedCounter {
    /// Adds `amount` at the replica `actor`, which gains the right to decrement by the same amount.
    /// Each replica's total saturates at 2⁶⁴ − 1.
    ///
    /// Like the other updates, this method returns the whole state. A smaller delta could arrive
    /// before the increments that it depends on, and the value would be negative until they
    /// arrived.
    pub fn increment(&mut self, actor: ActorId, amount: u64) -> Self {
        self.give(actor, actor, amount);
        self.clone()
    }

    /// Subtracts `amount` at the replica `actor`.
    ///
    /// # Errors
    /// Returns an error if the replica has too few rights. Other replicas may have more (see
    /// [`rights`](Self::rights)).
    pub fn decrement(&mut self, actor: ActorId, amount: u64) -> Result<Self, InsufficientRights> {
        self.check_rights(actor, amount)?;
        self.used.set(actor, self.used.get(actor) + amount);
        Ok(self.clone())
    }

    /// Transfers rights from the local replica `from` to the replica `to`.
    ///
    /// # Errors
    /// Returns an error if `from` has too few rights.
    pub fn transfer(
        &mut self,
        from: ActorId,
        to: ActorId,
        amount: u64,
    ) -> Result<Self, InsufficientRights> {
        self.check_rights(from, amount)?;
        // A transfer from a replica to itself would be recorded as an increment.
        if from != to {
            self.give(from, to, amount);
        }
        Ok(self.clone())
    }

    /// Returns the sum of all increments minus the sum of all decrements.
    pub fn value(&self) -> u128 {
        let increments = self.given.iter().filter(|(it, _)| it.from == it.to);
        let increments: u128 = increments.map(|(_, amount)| u128::from(*amount)).sum();
        let decrements = self.used.iter().map(|(_, amount)| u128::from(amount));
        increments.saturating_sub(decrements.sum())
    }

    /// Returns the amount that the replica `actor` can decrement without coordination.
    pub fn rights(&self, actor: ActorId) -> u64 {
        let rights = self.gained(actor).saturating_sub(self.spent(actor));
        let countable = u64::MAX - self.used.get(actor);
        u64::try_from(rights).map_or(countable, |rights| rights.min(countable))
    }

    /// Returns the total rights that the replica has created or received.
    fn gained(&self, actor: ActorId) -> u128 {
        let gains = self.given.iter().filter(|(it, _)| it.to == actor);
        gains.map(|(_, amount)| u128::from(*amount)).sum()
    }

    /// Returns the total rights that the replica has used or given away.
    fn spent(&self, actor: ActorId) -> u128 {
        let gifts = self.given.iter();
        let gifts = gifts.filter(|(it, _)| it.from == actor && it.to != actor);
        let given: u128 = gifts.map(|(_, amount)| u128::from(*amount)).sum();
        given + u128::from(self.used.get(actor))
    }

    /// Returns a replica that has spent more rights than it had, if there is one. This never
    /// happens in a valid state.
    fn overspent(&self) -> Option<ActorId> {
        let mut balances: BTreeMap<ActorId, i128> = BTreeMap::new();
        for (Transfer { from, to }, amount) in &self.given {
            *balances.entry(*to).or_default() += i128::from(*amount);
            if from != to {
                *balances.entry(*from).or_default() -= i128::from(*amount);
            }
        }
        for (actor, amount) in self.used.iter() {
            *balances.entry(actor).or_default() -= i128::from(amount);
        }
        let mut overspent = balances.into_iter().filter(|(_, balance)| *balance < 0);
        overspent.next().map(|(actor, _)| actor)
    }

    fn check_rights(&self, actor: ActorId, requested: u64) -> Result<(), InsufficientRights> {
        let available = self.rights(actor);
        if requested > available {
            return Err(InsufficientRights {
                actor,
                available,
                requested,
            });
        }
        Ok(())
    }

    fn give(&mut self, from: ActorId, to: ActorId, amount: u64) {
        if amount > 0 {
            let given = self.given.entry(Transfer { from, to }).or_default();
            *given = given.saturating_add(amount);
        }
    }
}

impl Mergeable for BoundedCounter {
    fn merge(&mut self, other: &Self) {
        for (transfer, amount) in &other.given {
            let given = self.given.entry(*transfer).or_default();
            *given = (*given).max(*amount);
        }
        self.used.join(&other.used);
    }

    fn covers(&self, other: &Self) -> bool {
        let is_known = |(it, amount): (&Transfer, &u64)| self.given.get(it) >= Some(amount);
        other.given.iter().all(is_known) && self.used.dominates(&other.used)
    }
}

impl Encode for BoundedCounter {
    /// Appends the number of transfers (u32), then the sender (u32), recipient (u32) and amount
    /// (u64) of each transfer. The decrements follow, encoded as a [version
    /// vector](VersionVector::encode).
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.given.len(), out);
        for (Transfer { from, to }, amount) in &self.given {
            out.extend_from_slice(&from.0.to_le_bytes());
            out.extend_from_slice(&to.0.to_le_bytes());
            out.extend_from_slice(&amount.to_le_bytes());
        }
        self.used.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(TRANSFER_BYTES)?;
        let mut given = BTreeMap::new();
        for _ in 0..count {
            let (from, to) = (ActorId(reader.u32()?), ActorId(reader.u32()?));
            let transfer = Transfer { from, to };
            if given
                .last_key_value()
                .is_some_and(|(last, _)| *last >= transfer)
            {
                return Err(DecodeError::OutOfOrder);
            }
            let amount = reader.u64()?;
            if amount == 0 {
                return Err(DecodeError::EmptyEntry);
            }
            given.insert(transfer, amount);
        }
        let used = reader.vector()?;
        let counter = Self { given, used };
        match counter.overspent() {
            Some(actor) => Err(DecodeError::Overspent(actor)),
            None => Ok(counter),
        }
    }

    fn size_bytes(&self) -> usize {
        4 + self.given.len() * TRANSFER_BYTES + self.used.size_bytes()
    }
}
