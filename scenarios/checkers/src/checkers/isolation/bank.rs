//! The bank workload, in which transactions transfer money and read the balances of all accounts.
//!
//! Balances repeat, so a read does not identify its writes and there is no graph. The checker tests
//! two invariants instead: the total never changes, and no balance is negative.

use crate::history::{OperationId, Value};

use super::anomaly::{Anomalies, key_name};
use super::{AnomalyKind, Transactions};

#[derive(Debug, Default)]
pub(super) struct Bank {
    /// The first read of all accounts, and its total.
    first_read: Option<(OperationId, i128)>,
    /// Whether the history contains a transfer or a read of all accounts.
    pub(super) is_used: bool,
    pub(super) anomalies: Anomalies,
}

impl Transactions {
    /// Records that the history contains a transfer, whose effect on the balances is not checked.
    pub fn note_transfer(&mut self) {
        self.bank.is_used = true;
    }

    /// Records the balances that a committed transaction read from all accounts.
    pub fn read_balances(&mut self, id: OperationId, balances: &[(Value, i64)]) {
        let bank = &mut self.bank;
        bank.is_used = true;
        let total = balances.iter().map(|it| i128::from(it.1)).sum();
        let (first, expected) = *bank.first_read.get_or_insert((id, total));
        if total != expected
            && let Some(anomaly) = bank.anomalies.count(AnomalyKind::WrongTotal)
        {
            anomaly.transactions = vec![first, id];
            anomaly.observation = (
                format!("read a total of {total}, but "),
                format!(" read {expected}"),
            );
        }
        if let Some((account, balance)) = balances.iter().find(|it| it.1 < 0)
            && let Some(anomaly) = bank.anomalies.count(AnomalyKind::NegativeBalance)
        {
            anomaly.transactions = vec![id];
            anomaly.observation.0 = format!("read {balance} from {}", key_name(account));
        }
    }

    /// Returns the total of the first read of all accounts, if this is the history of a bank.
    pub fn bank_total(&self) -> Option<i128> {
        self.bank.first_read.map(|(_, total)| total)
    }
}
