#![doc = include_str!("../README.md")]
#![allow(deprecated, reason = "released paths stay")]

pub use seedbed_checkers::{bounds, checkers, failovers, history, measures};
pub use seedbed_course as course;
pub use seedbed_explain::{experiment, lesson, search, sweep};
pub use seedbed_import as import;
pub use seedbed_model::{catalog, nemesis, promises, trace};
pub use seedbed_profiles as profiles;
pub use seedbed_programs as programs;
#[doc(hidden)]
pub use seedbed_store::playground;
pub use seedbed_store::{b_tree, store, workload};
pub use seedbed_text::{encoding, visible};
pub use seedbed_tools::{check, compare, disks, draw, export, prediction, recorded, rehearsal};
pub use seedbed_view::view;

/// Reports on the results of a run, as JSON and as human-readable text. [`seedbed_report`]
/// has the details.
pub mod report {
    pub use seedbed_report::{
        ApartReport, ChangedRun, CheckCounts, CommitFacts, CommitReport, Conclusion, Excuse,
        Execution, ExpectationFact, ExpectationReport, FailoverReport, FaultFact, FaultReport,
        LagFact, LagReport, Latency, NarratedReport, NemesisFact, NemesisReport, Number,
        OperationCounts, PROGRAM, ParkedReport, Report, RunFacts, SCHEMA, Status, StorageReport,
        StoryLine, VacancyReport, VerdictReport, WIDTH_DEFAULT, WIDTH_MIN, WaitReport,
        WitnessOperation, WriteWait, replay_command, run_command, shell_word,
    };
}

/// The protocol families and the single list of all families. [`seedbed_model::families`] has the
/// details.
pub mod families {
    pub use seedbed_hosts::Nodes;
    pub use seedbed_model::families::Protocol;
    pub use seedbed_model::families::{
        Acknowledgement, Apply, Arbitration, Chain, Choice, Choose, CommitPoint, External,
        ExternalProtocol, Guard, Guarded, Keep, Leaderless, Level, LogKind, LongReads, Master,
        MultiLeader, Order, Partitioned, Planted, Program, Reads, Retention, Rewound, Routing,
        ServiceKind, Services, Setup, SingleLeader, Switchover, Tables, Transactions, Upstream,
        Wait, upgrade_scenario,
    };
}

/// Scenario files, which describe a simulation in TOML. [`seedbed_model::file`] has the details.
pub mod file {
    pub use seedbed_model::file::{
        CHANGES_MAX, CLIENTS_MAX, Comments, DIAGNOSTICS_MAX, Diagnostic, FAULT_LINKS_MAX,
        FAULTS_MAX, FILE_BYTES_MAX, KEY_BYTES_MAX, LINKS_MAX, LOAD_BYTES_MAX, LOAD_OPERATIONS_MAX,
        LOADS_MAX, MESSAGES_MAX, NEMESES_MAX, PHI_MAX, Part, Protocols, REPLICAS_MAX, ReadFile,
        SCHEMA, SERVICES_MAX, SITES_MAX, STEPS_MAX, SUGGESTIONS_MAX, SWITCHOVERS_MAX, Scenario,
        ScenarioErrors, TEXT_BYTES_MAX, parse, parse_among, parse_for, reference, schema, seed_of,
        server_starter_names, standalone, starter, starter_names, terms_of, warnings,
        with_files_inlined, write, write_plain, write_with,
    };

    /// Changes a scenario through assignments that a user types, and lists the settings that can be
    /// changed. [`seedbed_model::file::edit`] has the details.
    pub mod edit {
        pub use seedbed_model::file::edit::{
            EditError, apply, apply_among, options, options_among,
        };
    }

    /// The validated contents of a scenario file, as plain data from which a simulation is built.
    /// [`seedbed_model::file::model`] has the details.
    pub mod model {
        pub use seedbed_model::file::model::{
            Acknowledgement, Action, Apply, ApplyOrder, Arbiter, Arbitration, Arrivals, Chain,
            ChainReads, ChangeAction, Choice, Choose, Client, Cluster, CommitPoint, ConfirmedLevel,
            Expectation, ExpectedVerdict, FaultSelector, Followers, Guard, Guarded, Keep,
            KeyDistribution, Keys, Leaderless, Level, Load, Log, LogKind, LongReads, Master,
            MessageSelector, Order, Partition, Protocol, Reads, Replica, RequestLevel, Retention,
            Rewound, Routing, Scenario, Service, ServiceKind, Setup, SingleLeader, Spacing,
            Spelling, Step, Stonith, Suggestion, Switchover, Tables, TimedChange, TimedFault,
            Upstream, Wait, When, Writes,
        };
    }

    /// Finds settings in a scenario file by name, such as `cluster.heartbeat`, and changes them in the
    /// file's text. [`seedbed_model::file::settings`] has the details.
    pub mod settings {
        pub use seedbed_model::file::settings::{Place, Settings, Unknown, change, read_value};
    }
}

/// Sessions: runs of a scenario that can be stepped, rewound, forked and inspected.
/// [`seedbed_session`] has the details.
pub mod session {
    pub use seedbed_session::{
        Asked, Injection, Keep, NodeLabels, Session, host, open, open_planted, open_with_bug,
    };

    /// The determinism check, which executes a run twice in lockstep.
    /// [`seedbed_session::determinism`] has the details.
    pub mod determinism {
        pub use seedbed_session::determinism::{Difference, TellingBranch, check, irregularity};
    }
}
