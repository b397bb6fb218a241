//! Reads and writes `replication`, `repair`, `cleanup` and `timestamps`.

use seedbed_protocols::replication::leaderless::{
    EXTENSIONS, Extensions, Maintenance, Replication,
};
use seedbed_sim::Span;

use super::{CHANGES_MAX, Settings, site_names};
use crate::families::declared;
use crate::file::cluster::Members;
use crate::file::model::{Replica, Scenario};
use crate::file::near::quoted;
use crate::file::reader::{Table, Value};
use crate::file::script::read_moment;
use crate::file::write::{inline, text};

/// Reads the extensions of `settings`, whose `sites` must already be filled in.
pub(super) fn read(
    table: &Table<'_>,
    settings: &Settings,
    members: &Members<'_, '_>,
) -> Extensions {
    let mut extensions = Extensions::default();
    declared::read(table, EXTENSIONS, &mut extensions);
    if let Some(value) = table.optional("replication") {
        let has_replicas = *settings.copy_counts(&extensions).start() > 0;
        extensions.replication = read_replication(&value, settings, members);
        if has_replicas && *settings.copy_counts(&extensions).start() == 0 {
            value.wrong("leaves the keys without a replica", |problem| {
                problem.expected("at least one copy in a site that has members, at all times")
            });
        }
    }
    if let Some(value) = table.optional("repair") {
        extensions.repairs = read_commands(&value, "a repair", members);
    }
    if let Some(value) = table.optional("cleanup") {
        extensions.cleanups = read_commands(&value, "a cleanup", members);
    }
    extensions
}

/// Reads `[{ site = "eu", copies = 3 }, { at = "2s", site = "us", copies = 3 }]` or `[{ at = "2s",
/// copies = 5 }]`.
fn read_replication(
    value: &Value<'_>,
    settings: &Settings,
    members: &Members<'_, '_>,
) -> Vec<Replication> {
    let example = "replication factors, such as `{ site = \"eu\", copies = 3 }`";
    let items = value.items(example, CHANGES_MAX).unwrap_or_default();
    let mut factors: Vec<Replication> = Vec::new();
    for item in &items {
        let Some(factor) = read_factor(item, settings, members) else {
            continue;
        };
        if factors
            .iter()
            .any(|it| (it.at, it.site) == (factor.at, factor.site))
        {
            item.wrong("sets the same number of copies twice", |problem| {
                problem.expected("one entry for each site and time")
            });
        }
        factors.push(factor);
    }
    if factors.len() < items.len() {
        return Vec::new();
    }
    let has_sites = factors.iter().any(|it| it.site.is_some());
    if has_sites && factors.iter().any(|it| it.site.is_none()) {
        value.wrong(
            "mixes copies for a site with copies for the whole cluster",
            |problem| problem.expected("a `site` in every entry, or in none"),
        );
    } else if has_sites && factors.iter().all(|it| it.at > Span::ZERO) {
        value.wrong(
            "does not say which sites have copies at the start",
            |problem| problem.expected("an entry without `at` for each of those sites"),
        );
    }
    factors
}

fn read_factor(
    item: &Value<'_>,
    settings: &Settings,
    members: &Members<'_, '_>,
) -> Option<Replication> {
    let table = item.table("a replication factor")?;
    let at = table
        .optional("at")
        .map(|value| read_moment(&value, members.duration));
    let site = table
        .optional("site")
        .map(|value| read_site(&value, settings, members));
    let value = table.required("copies", "how many replicas hold each key");
    table.finish();
    let value = value?;
    let copies = value.small(u32::from(site.is_none())..=1_000)?;
    let site = match site {
        Some(site) => Some(site?),
        None => None,
    };
    let available = settings
        .sites
        .iter()
        .filter(|it| site.is_none_or(|site| site == **it))
        .count();
    if copies as usize > available && available > 0 {
        let place = if site.is_some() { "site" } else { "cluster" };
        value.wrong(
            &format!("is {copies}, which exceeds the number of replicas in the {place}"),
            |problem| problem.expected(format!("at most {available}")),
        );
    }
    Some(Replication::new(site, copies).starting_at(at.unwrap_or(Some(Span::ZERO))?))
}

/// Reads the name of a site that has replicas, and returns its number.
fn read_site(value: &Value<'_>, settings: &Settings, members: &Members<'_, '_>) -> Option<u32> {
    let name = members.names.site(value)?;
    if settings.cluster_per_site {
        value.out_of_place("with `cluster_per_site`, all clusters have the same number of copies");
        return None;
    }
    let number = site_names(members.replicas)
        .iter()
        .position(|it| *it == name);
    if number.is_none() {
        value.wrong(
            &format!("is {}, which has no replicas", quoted(&name)),
            |problem| problem.expected("the `site` of a [[node]]"),
        );
    }
    number.map(|it| it as u32)
}

/// Reads `[{ at = "1s" }, { at = "2s", replica = "replica-1" }]`.
fn read_commands(
    value: &Value<'_>,
    what: &'static str,
    members: &Members<'_, '_>,
) -> Vec<Maintenance> {
    let example = "tables, such as `{ at = \"1s\", replica = \"replica-1\" }`";
    let read = |item: Value<'_>| {
        let table = item.table(what)?;
        let at = table.required("at", "a time, such as \"1s\"");
        let at = at.and_then(|value| read_moment(&value, members.duration));
        let node = table
            .optional("replica")
            .and_then(|value| members.names.replica(&value));
        table.finish();
        Some(Maintenance::new(at?, node))
    };
    let items = value.items(example, CHANGES_MAX).unwrap_or_default();
    items.into_iter().filter_map(read).collect()
}

/// Returns the extensions, dropping the replication factors if they refer to a site that no longer
/// has replicas. This happens when shrinking removes sites.
pub(super) fn fitted(extensions: &Extensions, replicas: &[Replica]) -> Extensions {
    let names = site_names(replicas);
    let exists = |site: u32| names.get(site as usize).is_some_and(|it| !it.is_empty());
    let mut fitted = extensions.clone();
    if !extensions
        .replication
        .iter()
        .filter_map(|it| it.site)
        .all(exists)
    {
        fitted.replication.clear();
    }
    fitted
}

pub(super) fn write(extensions: &Extensions, table: &mut text::Table, scenario: &Scenario) {
    let extensions = fitted(extensions, &scenario.replicas);
    let sites = site_names(&scenario.replicas);
    let factor = |it: &Replication| {
        let at = (it.at > Span::ZERO).then(|| ("at", text::duration(it.at)));
        let site = it
            .site
            .map(|site| ("site", text::quoted(sites[site as usize])));
        let fields = at
            .into_iter()
            .chain(site)
            .chain([("copies", it.copies.to_string())]);
        inline(&fields.collect::<Vec<_>>())
    };
    let command = |it: &Maintenance| {
        let mut fields = vec![("at", text::duration(it.at))];
        fields.extend(
            it.node
                .map(|node| ("replica", text::quoted(scenario.name(node)))),
        );
        inline(&fields)
    };
    let structured = |name: &str| {
        let items: Vec<String> = match name {
            "replication" => extensions.replication.iter().map(factor).collect(),
            "repair" => extensions.repairs.iter().map(command).collect(),
            "cleanup" => extensions.cleanups.iter().map(command).collect(),
            _ => unreachable!("{name} is a value"),
        };
        format!("[{}]", items.join(", "))
    };
    declared::write(
        table,
        EXTENSIONS,
        (&extensions, &Extensions::default()),
        structured,
    );
}
