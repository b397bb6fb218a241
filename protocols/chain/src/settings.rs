//! The single place where the chain's settings are declared. See [`settings`](seedbed_base::settings).

use super::config::{Reads, Settings};
use seedbed_base::replication::CHECKPOINT_ENTRIES_MAX;
use seedbed_base::settings::{Form, Setting, settings};

/// The read modes, each with its default parameters.
const READS: [Reads; 3] = [Reads::Tail, Reads::Anywhere, Reads::Relaxed { versions: 0 }];

fn place(reads: Reads) -> usize {
    match reads {
        Reads::Tail => 0,
        Reads::Anywhere => 1,
        Reads::Relaxed { .. } => 2,
    }
}

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// how often a replica reports to the master and, when it has nothing to send, to its successor
    heartbeat: duration();
    /// how many entries a replica applies before it makes its engine durable
    checkpoint_entries: number(1..=CHECKPOINT_ENTRIES_MAX) => checkpoint_every;
    /// which replica answers a read. `tail`: the tail. `anywhere`: a random replica, which consults
    /// the tail if necessary. `relaxed`: a random replica, from its own state
    reads: custom(READS_FORM);
};

const READS_FORM: Form<Settings> = Form::Word {
    words: || READS.iter().map(|it| it.name()).collect(),
    get: |settings| Some(place(settings.reads)),
    set: |settings, place| settings.reads = READS[place.expect("somebody answers")],
    with: &[Setting {
        name: "versions",
        about: "how many unacknowledged versions a read may show; for `relaxed` reads only",
        form: Form::Number {
            min: 0,
            max: u32::MAX as u64,
            get: |settings| match settings.reads {
                Reads::Relaxed { versions } => Some(versions.into()),
                Reads::Tail | Reads::Anywhere => None,
            },
            set: |settings, value| {
                if let (Reads::Relaxed { versions }, Some(value)) = (&mut settings.reads, value) {
                    *versions = value.try_into().expect("within bounds");
                }
            },
        },
    }],
};
