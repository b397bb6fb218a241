//! The option `merge --of`, which says what sweep the files must be.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{bail, ensure};
use clap::{Arg, ArgMatches, value_parser};
use seedbed_explain::sweep::{EffectTally, FileHeader, Header, Reader, Repeat, Settings};

use super::file::{self, Entry, Lines};
use super::runner::Runner;
use super::{Request, read_changed, under_test};
use crate::cli::{Environment, help, program};

/// The sweep that was asked for, with the program that it names.
pub(in crate::cli) struct Wanted {
    env: Environment,
    request: Request,
}

impl Wanted {
    pub(super) fn argument() -> Arg {
        Arg::new("of")
            .long("of")
            .value_name("ARGUMENT")
            .value_parser(value_parser!(OsString))
            .num_args(1..)
            .allow_hyphen_values(true)
            .help("Refuse files that are not those of `sweep` with all the arguments that follow")
    }

    /// Reads the option from the matches of the whole program, if it is given.
    pub(in crate::cli) fn of(
        env: &Environment,
        matches: &ArgMatches,
    ) -> anyhow::Result<Option<Self>> {
        let merge = matches.subcommand_matches("merge");
        let Some(words) = merge.and_then(|it| it.get_many::<OsString>("of")) else {
            return Ok(None);
        };
        // Some options of a sweep need a file. Nothing is written to it.
        let start = ["seedbed", "sweep", "--out=-"].map(OsString::from);
        let words = Vec::from_iter(start.into_iter().chain(words.cloned()));
        let matches = help::parse(env.base.program(), words).map_err(|error| {
            anyhow::anyhow!(
                "--of: {}",
                error.to_string().trim_start_matches("error: ").trim_end()
            )
        })?;
        let mut env = Environment::from(env.base);
        program::configure(&mut env, &matches)?;
        let request = Request::of(&matches)?;
        Ok(Some(Self { env, request }))
    }

    /// Fails unless each file is a shard that this sweep would write now.
    pub(super) fn check(&self, paths: &[PathBuf]) -> anyhow::Result<()> {
        let Self { env, request } = self;
        let source = env.find(&request.scenario)?;
        let (text, scenario) = read_changed(env, &source, &request.settings)?;
        let header = Header::new(
            &source.name(),
            &text,
            &scenario,
            request.seeds,
            request.until,
        );
        let program = under_test(env, &scenario)?;
        for path in paths {
            // A hunt that was resumed has kept its strategy.
            let mut faults = request.search.faults.clone();
            faults.strategy = faults.strategy.or_else(|| file::strategy_of(path));
            let runner = Runner {
                scenario: &scenario,
                jobs: 1,
                repeat: Repeat::Once,
                settings: Settings::of(&source.name(), &scenario, &request.settings),
                effects: EffectTally::default(),
                hunt: request
                    .search
                    .hunt
                    .then(|| faults.hunt(&scenario))
                    .transpose()?,
            };
            let mut wanted = runner.header(header.clone(), request.settings.clone());
            (wanted.counts, wanted.under_test) = (request.search.counts, program.clone());

            let (name, mut lines) = (path.display(), Lines::open(path)?);
            let found = lines.header()?;
            if let Some(reason) = difference(&found, &wanted) {
                bail!("{name}:1: {reason}");
            }
            let (mut reader, mut last) = (Reader::new(found.header.clone()), None);
            while let Some((_, entry)) = lines.next_checked(&mut reader)? {
                if let Entry::Seeds(line) = entry {
                    last = Some(line);
                }
            }
            if let Some(recorded) = last {
                let seed = recorded.last_seed();
                let rerun = program::beside_nodes(env.records(), || runner.run(&wanted, seed));
                ensure!(
                    rerun.line.digest == recorded.digest,
                    "{name}: seed {seed} no longer gives the recorded result: the program has changed"
                );
            }
        }
        Ok(())
    }
}

fn difference(found: &FileHeader, wanted: &FileHeader) -> Option<String> {
    found.other_settings(wanted).or_else(|| {
        let what = if found.scenario_hash != wanted.scenario_hash {
            format!("{} as it is now", wanted.scenario)
        } else if found.seeds != wanted.seeds {
            format!("the seeds {}, but of {}", wanted.seeds, found.seeds)
        } else if found.until != wanted.until {
            format!("`--until {}`", wanted.until)
        } else if found.under_test != wanted.under_test || found.program != wanted.program {
            "this program".to_owned()
        } else {
            return None;
        };
        Some(format!("this is not a sweep of {what}"))
    })
}
