//! The `seedbed store simulate` command, which compares compaction policies without a store.

use seedbed_store::store::simulate::{
    Levelled, Pattern, Policy, SimulationOptions, Tiered, compare,
};

use super::arguments::{PolicyName, SimulateOptions, WritePattern};
use crate::cli::arguments::Format;
use crate::cli::draw::PictureFile;
use crate::cli::exit::Exit;
use crate::cli::output::print_exactly;

pub(super) fn simulate(asked: &SimulateOptions) -> anyhow::Result<Exit> {
    let picture = PictureFile::new(asked.picture.svg.as_deref(), asked.picture.force)?;
    let policies: Vec<Policy> = asked
        .policy
        .iter()
        .map(|name| policy(*name, asked))
        .collect();
    let options = SimulationOptions {
        writes: asked.writes,
        keys: asked.keys,
        pattern: match asked.pattern {
            WritePattern::Uniform => Pattern::Uniform,
            WritePattern::Sequential => Pattern::Sequential,
            WritePattern::Skewed => Pattern::Skewed,
        },
        deletes_per_mille: asked.deletes_per_mille,
        entry_bytes: asked.entry_bytes,
        memtable_bytes: asked.memtable_bytes,
        table_bytes: asked.memtable_bytes,
        background_percent: asked.background_percent,
        ..SimulationOptions::default()
    };
    let comparison = compare(&policies, &options, asked.seed.or_default());
    if let Some(file) = picture {
        file.write(&comparison.to_picture())?;
    }
    print_exactly(&match asked.told.format {
        Format::Text => comparison.to_text(),
        Format::Json => format!("{}\n", comparison.to_json()),
    })?;
    Ok(Exit::Done)
}

fn policy(name: PolicyName, asked: &SimulateOptions) -> Policy {
    match name {
        PolicyName::Levelled => Policy::Levelled(Levelled {
            level0_runs: asked.runs,
            base_bytes: asked.memtable_bytes.saturating_mul(asked.growth),
            growth: asked.growth,
        }),
        PolicyName::SizeTiered => Policy::Tiered(Tiered {
            runs_min: asked.runs,
            ..Tiered::default()
        }),
        PolicyName::Never => Policy::Never,
    }
}
