//! The `seedbed sweep` and `seedbed merge` commands, which run many seeds across threads and
//! machines and produce a single result.
//!
//! The sweep logic (lines, ordering, shards and summaries) is in [`seedbed_experiments::sweep`]. This
//! module adds the threads, the files and the progress bar.

mod arguments;
mod file;
mod merge;
mod runner;
mod search;
mod upgrade;
mod wanted;

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use anyhow::{Context, bail};
use file::{Entry, LineFile};
use runner::Runner;
use seedbed_experiments::sweep::{
    Counter, EffectTally, Gap, Header, Repeat, SeedResult, Seeds, Settings, Shard, Tally,
};
use seedbed_file::Scenario;
use seedbed_lab::text::explore_command_for;
use seedbed_programs::native;
use seedbed_session::determinism::Difference;

use super::arguments::{Format, VerdictArgs};
use super::exit::Exit;
use super::output::{print_as, tell};
use super::{Environment, finding, progress, workers};

pub(super) use self::arguments::{HuntArgs, Options};
pub(super) use self::merge::{MergeOptions, merge};

/// Runs the sweep and prints the results.
pub(super) fn sweep(env: &Environment, request: &Options) -> anyhow::Result<Exit> {
    request.check()?;
    let file = env.read_changed(&env.find(&request.scenario.name)?, &request.settings.set)?;
    if let Some(faults) = request.search.every_fault {
        return search::every_fault(env, request, &file, faults);
    }
    let (name, text, scenario) = (file.name, file.text, file.scenario);
    let mut header = Header::new(&name, &scenario, request.seeds(), request.until());
    header.shard = request.shard.unwrap_or(Shard::WHOLE);

    let jobs = request.jobs.count();
    let runner = Runner {
        scenario: &scenario,
        jobs,
        repeat: if request.check_determinism {
            Repeat::Compare
        } else {
            Repeat::Once
        },
        settings: Settings::of(&name, &scenario, &request.settings.set),
        effects: EffectTally::default(),
        hunt: request.hunt(&scenario, request.out.as_deref().filter(|_| request.resume))?,
    };
    let mut header = runner.header(header, request.settings.set.clone());
    header.counts = request.search.counts;
    if request.out.is_some() {
        header.under_test = under_test(env, &scenario)?;
    }
    let mut tally = Tally::new(&header);
    let begun = begin(request, &header, &text, &mut tally, &runner)?;
    let mut difference: Option<(u64, Box<Difference>)> = None;
    let mut out = begun.file;
    // Keeping a failing seed's record avoids running its program again for the report.
    let failed_records = Mutex::new(Vec::new());
    let run_seed = |seed| {
        let record = env.records().map(|records| records.for_seed(seed));
        let result = super::program::beside_nodes(env.records(), || runner.run(&header, seed));
        if result.line.failing && runner.hunt.is_some() {
            let mut records = failed_records
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            records.extend(record);
        }
        result
    };
    if !begun.is_complete {
        let rest = Seeds {
            from: begun.next_seed,
            to: header.own_seeds().to,
        };
        let (mut counter, mut next_seed) = (header.counts.then(Counter::default), rest.from);
        let mut add = |entry: Entry| {
            entry.add_to(&mut tally);
            let lines = out.as_ref().map(|_| entry.lines(counter.as_mut()));
            out.iter_mut()
                .zip(lines)
                .try_for_each(|(file, lines)| lines.iter().try_for_each(|it| file.add(it)))
        };
        let bar = progress::bar(
            header.own_seeds().count(),
            rest.from - header.own_seeds().from,
        );
        let (started_at, mut failing) = (Instant::now(), 0);
        let take = |ran: SeedResult| {
            let (seed, has_failed) = (ran.line.seed, ran.line.failing);
            add(Entry::Seeds(ran.line.into()))?;
            difference = difference
                .take()
                .or(ran.difference.map(|found| (seed, found)));
            (next_seed, failing) = (seed + 1, failing + u64::from(has_failed));
            bar.inc(1);
            if failing > 0 && bar.position().is_multiple_of(16) {
                bar.set_message(format!(", {failing} failing"));
            }
            let is_late = request
                .search
                .seconds
                .is_some_and(|it| started_at.elapsed().as_secs() >= it);
            if is_late && !has_failed && next_seed < rest.to {
                add(Entry::Gap(Gap::new(Seeds {
                    from: next_seed,
                    ..rest
                })))?;
                bail!(OutOfTime);
            }
            Ok(())
        };
        let swept = workers::run_all((rest, header.until), jobs, run_seed, take);
        bar.finish_and_clear();
        swept.or_else(|error| error.downcast().map(|OutOfTime| ()))?;
        if let Some((file, line)) = out.as_mut().zip(file::last_counts(counter.as_mut())) {
            file.add(&line)?;
        }
        if runner.hunt.is_none() {
            for warning in runner.effects.warnings(
                &scenario,
                Seeds {
                    to: next_seed,
                    ..rest
                },
            ) {
                tell(&format!("warning: {warning}"));
            }
        }
    }
    if let Some(file) = &out {
        file.sync()?;
    }
    if let Some((seed, found)) = difference {
        tell(format!("seed {seed} gave two different runs.\n{found}").trim_end());
    }
    let failing = tally.summary().first_failing;
    if let Some((hunt, seed)) = runner.hunt.as_ref().zip(failing)
        && let Some(finding) = hunt.run(seed).1
    {
        return search::report(
            env,
            request,
            &summary(env, &tally, request.format, request.verdicts.details),
            finding,
        );
    }
    let seed = failing.unwrap_or(header.own_seeds().from);
    let is_irregular = match &runner.hunt {
        Some(hunt) => finding::is_irregular(&hunt.scenario(seed), seed),
        None => finding::is_irregular(&scenario, seed),
    };
    let is_short = request.format == Format::Text && !request.verdicts.details;
    let example = tally.example_seed().filter(|_| is_short).map(|seed| {
        let lab = explore_command_for(env.program(), &name, &request.settings.set, seed, None);
        finding::example(
            &format!("Seed {seed}"),
            &scenario,
            Some(&text),
            seed,
            !is_irregular,
            &lab,
        )
    });
    finish(
        env,
        &tally,
        request.format,
        request.verdicts,
        &example.unwrap_or_default(),
    )
}

/// Stops the workers of a hunt that has reached its time limit.
#[derive(Debug)]
struct OutOfTime;

impl std::fmt::Display for OutOfTime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the time limit was reached")
    }
}

/// Identifies the outside program of a scenario, or this program if it has the scenario's own protocol.
fn under_test(env: &Environment, scenario: &Scenario) -> anyhow::Result<Option<String>> {
    let identity = if let Some(program) = env.records().and_then(|it| it.program()) {
        program.identity().map_err(anyhow::Error::msg)
    } else if scenario.cluster.protocol.has_foreign_nodes() {
        let own = std::env::current_exe().and_then(|it| native::identity_of_file(&it));
        own.map(Some).map_err(Into::into)
    } else {
        Ok(None)
    };
    identity.context("can't read the program under test")
}

/// The starting state of a sweep, which may have been resumed from a file.
struct Begun {
    file: Option<LineFile>,
    next_seed: u64,
    is_complete: bool,
}

fn begin(
    request: &Options,
    header: &Header,
    scenario_text: &str,
    tally: &mut Tally,
    runner: &Runner<'_>,
) -> anyhow::Result<Begun> {
    let own = header.own_seeds();
    let from_the_beginning = |file| Begun {
        file,
        next_seed: own.from,
        is_complete: own.count() == 0,
    };
    let Some(path) = &request.out else {
        return Ok(from_the_beginning(None));
    };
    if !request.resume {
        let file = file::create(path, header, request.force)?;
        return Ok(from_the_beginning(Some(file)));
    }
    let mut resumed = file::resume(path, header, tally)?;
    if upgrade::is_due(&resumed.header, header, scenario_text) {
        resumed = upgrade::resumed(resumed, runner, header, tally)?;
    }
    let found = &resumed.header;
    let is_same_scenario =
        found.scenario_hash == header.scenario_hash || found.hashes_text(scenario_text);
    // If an older file does not identify its program under test, only all its runs can.
    let mut is_current = is_same_scenario && found.under_test == header.under_test;
    // A change to the program can alter a seed's run without changing the version number, so rerun
    // the last recorded seed.
    if is_same_scenario && let Some((number, recorded)) = &resumed.last {
        let line = runner.run(header, recorded.last_seed()).line;
        if line.digest != recorded.digest {
            bail!(
                "{}:{number}: seed {} no longer gives the recorded result: the program has changed; --force starts over",
                path.display(),
                line.seed
            );
        }
        // The same run can produce different verdicts or measures if the code that computes them
        // has since been fixed.
        is_current &= header.counts || line == *recorded;
    }
    if !is_current {
        let recorded_seeds = Seeds {
            from: own.from,
            to: resumed.reader.next_seed(),
        };
        let mut lines = resumed.file.lines()?;
        lines.header()?;
        let contents = runner.rerun(header, recorded_seeds, &mut lines).with_context(|| {
            format!("{}:1: this sweep used a different version of {} or of the program (--force starts over)", path.display(), header.scenario)
        })?;
        resumed.file.replace(contents)?;
        *tally = Tally::new(header);
        resumed = resumed.file.read(header, tally)?;
    }
    Ok(Begun {
        next_seed: resumed.reader.next_seed(),
        is_complete: resumed.reader.is_complete(),
        file: Some(resumed.into_file()?),
    })
}

pub(super) fn summary(
    env: &Environment,
    tally: &Tally,
    format: Format,
    wants_details: bool,
) -> String {
    match format {
        Format::Text if wants_details => tally.to_text_for(env.program()),
        Format::Text => tally.to_short_text(env.program()),
        Format::Json => tally.to_json() + "\n",
    }
}

fn finish(
    env: &Environment,
    tally: &Tally,
    format: Format,
    verdicts: VerdictArgs,
    example: &str,
) -> anyhow::Result<Exit> {
    let mut answer = summary(env, tally, format, verdicts.details);
    answer.insert_str(finding::split_outcome(&answer).0.len(), example);
    if let Some(command) = tally
        .hunt_command(env.program())
        .filter(|_| format == Format::Text)
    {
        answer += &format!("explain   {command}\n");
    }
    print_as(format, &answer)?;
    Ok(verdicts
        .strict
        .apply(tally.status().into(), tally.conclusion()))
}
