//! Hunts: sweeps in which each seed draws its own faults, network, disks, load and tuning.
//!
//! The strategy is that of the test runner, in `seedbed-search`. A seed's run depends on no other
//! seed, so a hunt is stored, resumed and merged like any [sweep](crate::sweep).

use std::any::Any;

use seedbed_checkers::checkers::dataflow::RECOVERY;
use seedbed_checkers::checkers::{CheckId, ExpectedVerdict};
use seedbed_file::family::{Harness, hunting};
use seedbed_file::{Protocols, Scenario};
use seedbed_report::{Conclusion, VerdictReport};
use seedbed_search::Hazard;
use seedbed_search::strategy::{Adversary, Strike, Target, Version};
use seedbed_session::steered::{self, Bursts, Hunted};
use seedbed_sim::{CrashPolicy, Fault, Instant, Seed, Span, Stream};

use super::claims::{Claims, Finding, PROGRESS, skips_steps};
use crate::sweep::{Header, HuntCoverage, HuntScope, Line, SeedResult, Until};
use crate::tuning;

/// A scenario that is prepared for hunting.
#[derive(Clone, Debug)]
pub struct Hunt {
    claims: Claims,
    target: Target,
    version: Version,
    variants: Vec<Scenario>,
}

impl Hunt {
    /// Prepares a hunt. The scenario's own faults stay. So do its nemeses, except that those of an
    /// outside program only say which faults it tolerates.
    pub fn new(scenario: &Scenario) -> Self {
        let mut claims = Claims::of(scenario, Seed(1));
        if scenario.cluster.protocol.needs_program() {
            claims.scenario.nemeses.clear();
        }
        let has_servers = (scenario.family().harness()).is_some_and(Harness::has_servers);
        Self {
            target: hunting::target(scenario),
            version: if has_servers {
                Version::PACED
            } else {
                Version::CURRENT
            },
            variants: tuning::of(&claims.scenario),
            claims,
        }
    }

    /// Gives seeds the runs that they have in the stored hunt to which `line` belongs, which an older
    /// version may have begun.
    #[must_use]
    pub fn continuing(self, line: &HuntCoverage) -> Self {
        let version = line.version().unwrap_or(self.version);
        Self { version, ..self }
    }

    /// Adds one of the [optional](Hazard::OPTIONAL) classes of faults.
    ///
    /// # Errors
    /// Returns the reason why the scenario cannot have such faults.
    pub fn with(mut self, hazard: Hazard) -> Result<Self, String> {
        let node = *self
            .target
            .disks
            .first()
            .ok_or("the scenario has no replica")?;
        let fault = match hazard {
            Hazard::DriftingClocks => Fault::ClockDrift { node, ppm: 1 },
            Hazard::LostDisks => Fault::Replace { node },
            Hazard::MinorityDown => Fault::Crash { node },
            _ => {
                return Err(format!(
                    "the scenario decides whether a hunt has {}",
                    hazard.name()
                ));
            }
        };
        // A finding must be a valid file.
        let mut scenario = self.claims.scenario.clone();
        let (at, until) = (Instant::ZERO, Instant::ZERO + self.target.duration);
        scenario
            .faults
            .push(steered::timed(Strike { at, until, fault }));
        seedbed_file::parse_among(
            Protocols::of(&scenario),
            "",
            &seedbed_file::write(&scenario),
        )
        .map_err(|_| format!("its protocol cannot have {}", hazard.name()))?;
        self.target.hazards.push(hazard);
        Ok(self)
    }

    /// Turns the header of a sweep of the same scenario into that of this hunt.
    pub fn header(&self, mut header: Header) -> Header {
        let descriptor = self.claims.scenario.descriptor();
        let strings = |words: &[&str]| words.iter().map(|it| (*it).to_owned()).collect();
        let target = self.checkable_target();
        // An outside program's writes are torn by its own disk, in any crash.
        let tears = is_drawn(&target, Hazard::Crashes) && tears_writes(&self.claims.scenario);
        let (tried, mut untried): (Vec<Hazard>, Vec<_>) = Hazard::ALL.iter().partition(|hazard| {
            is_drawn(&target, **hazard) || tears && **hazard == Hazard::TornWrites
        });
        // Older files do not list these, so the summary adds them.
        untried.retain(|it| !Hazard::OPTIONAL.contains(it));
        let names = |hazards: Vec<Hazard>| hazards.iter().map(|it| it.name().to_owned()).collect();
        header.until = Until::First;
        let expectations = self.claims.scenario.expectations.iter();
        header.expectations = expectations.map(ToString::to_string).collect();
        header.hunt = Some(HuntScope {
            tried: names(tried),
            untried: names(untried),
            ignored: self.claims.ignored.clone(),
            already_violated: CheckId::labels(self.claims.already_violated.clone()),
            messages: strings(descriptor.message_kinds),
            // The notes of an outside program are the host's.
            notes: strings(
                self.target
                    .message_kinds
                    .map_or(&[], |_| descriptor.note_kinds),
            ),
        });
        header
    }

    /// Runs one seed. Returns its line, and the finding if it fails.
    pub fn run(&self, seed: u64) -> (SeedResult, Option<Finding>) {
        self.run_with_bug(seed, &())
    }

    /// Like [`run`](Self::run), with a value of the protocol's `Planted` type.
    pub fn run_with_bug(&self, seed: u64, planted: &dyn Any) -> (SeedResult, Option<Finding>) {
        let hunted = self.hunted(seed, planted);
        let (mut report, history) = (hunted.session.outcome(), hunted.session.history());
        report.set_check_aside(
            RECOVERY,
            &"a hunt leaves too little time after its faults; use a nemesis".into(),
        );
        if let Some(stall) = report.verdict(PROGRESS).and_then(VerdictReport::violation) {
            report.set_check_aside(PROGRESS, &stall.summary.clone());
        }
        let finding = self
            .claims
            .finding(&report, hunted.scenario)
            .filter(|_| !hunted.is_cut_short);
        let mut line = Line::with_details(&report, &history);
        let is_undecided = |verdict| self.claims.is_undecided(verdict);
        // Faults can keep one run from testing anything. The tally sees whether all runs were like that.
        let doubt = (report.verdicts.iter()).find(|it| it.is_undecided() && is_undecided(it));
        let doubt = doubt.map(|doubt| {
            let reason = doubt.reason().cloned().unwrap_or_default();
            format!("{reason} ({})", doubt.check)
        });
        let untested = self.claims.untested.map(|check| {
            format!(
                "a hunt cannot test {check}, because its faults may last longer; \
                 sweep with a [[nemesis]] instead"
            )
        });
        let concern = doubt.or(untested).filter(|_| finding.is_none());
        line.concern = concern.map(|reason| (Conclusion::Undecided, reason));
        line.accepted = false;
        line.failing = finding.is_some();
        line.unmet = (self.claims.broken(&report).filter(|_| finding.is_some()))
            .map(|check| check.expecting(ExpectedVerdict::Holds).to_string())
            .collect();
        line.hunt = Some(HuntCoverage {
            strategy: self.version.stored_name().map(str::to_owned),
            faults: hunted.faults,
            incomplete: skips_steps(&self.claims.scenario, &report),
            kinds: hunted.kinds.into_iter().map(str::to_owned).collect(),
            undecided: hunted.is_cut_short
                || self.claims.untested.is_some()
                || report.verdicts.iter().any(is_undecided),
        });
        (
            SeedResult {
                line,
                difference: None,
            },
            finding,
        )
    }

    /// Returns a scenario that gives the run of `seed` without the hunt.
    pub fn scenario(&self, seed: u64) -> Scenario {
        self.hunted(seed, &()).scenario
    }

    /// Returns the target without the faults whose result cannot be checked. Older versions drew them.
    fn checkable_target(&self) -> Target {
        let mut target = self.target.clone();
        // Values that replicas have merged match no write, so any fault of a disk would leave
        // durability undecided.
        if self.version.is_current()
            && self.claims.includes(CheckId::plain("durability"))
            && self.claims.scenario.descriptor().makes_values.is_some()
        {
            let of_disks = [Hazard::SlowDisks, Hazard::TornWrites, Hazard::DiskErrors];
            target.hazards.retain(|hazard| !of_disks.contains(hazard));
        }
        target
    }

    fn hunted(&self, seed: u64, planted: &dyn Any) -> Hunted {
        let adversary =
            Adversary::new(Seed(seed), self.checkable_target(), self.version).fully_aimed();
        let random = &mut Stream::named(Seed(seed), "hunt/tuning");
        let mut scenario = random
            .pick(&self.variants)
            .expect("the scenario itself is one")
            .clone();
        let crashing = [Hazard::Crashes, Hazard::MinorityDown];
        if (self.target.hazards.iter()).any(|hazard| crashing.contains(hazard))
            && let Some(harness) = scenario.cluster.protocol.family_mut().harness_mut()
        {
            harness.prepare_for_crashes();
        }
        // Only a patient client sees the answer that comes after several faults.
        if random.below(3) > 0 && scenario.changes.is_empty() {
            let timeout = &mut scenario.cluster.client_timeout;
            *timeout = timeout
                .saturating_mul(10)
                .min(Span::from_millis(scenario.duration.as_nanos() / 6_000_000))
                .max(*timeout);
        }
        let bursts = Bursts::new(&scenario, Seed(seed));
        // A light load suits only a run that also has bursts.
        let load_percent = adversary.load_percent(bursts.is_some());
        for load in &mut scenario.loads {
            tuning::scale(load, load_percent);
        }
        steered::hunt(scenario, Seed(seed), adversary, bursts, planted)
    }
}

/// Returns whether a crash can tear the writes of an outside program.
fn tears_writes(scenario: &Scenario) -> bool {
    use CrashPolicy::{Prefix, Reorder, TornBytes, TornGarbage, TornSectors};
    let tearing = [Prefix, Reorder, TornSectors, TornGarbage, TornBytes];
    (scenario.family().harness()).is_some_and(Harness::can_lose_power)
        && (scenario.replicas.iter()).any(|replica| tearing.contains(&replica.disk.crash))
}

/// Returns whether a target tolerates a hazard, and has the links that the hazard needs.
fn is_drawn(target: &Target, hazard: Hazard) -> bool {
    let has_links = match hazard {
        Hazard::Duplicates => target.servers.len() > 1,
        Hazard::Losses => target.servers.len() + target.clients.len() > 1,
        _ => true,
    };
    has_links && target.hazards.contains(&hazard)
}
