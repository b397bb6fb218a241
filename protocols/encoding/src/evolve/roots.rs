//! Pairs the top types of two versions.

use std::collections::{BTreeMap, BTreeSet};

use super::Root;
use crate::error::{Error, Result};
use crate::schema::{Location, Schema, Type};

/// An old top type and the new one that replaces it.
pub(super) type Pair<'a> = [&'a Type; 2];

/// Pairs the roots that `name` stands for, or all roots. The name may be that of one version alone.
pub(super) fn pair<'a>(
    old: &'a Schema,
    new: &'a Schema,
    name: Option<&str>,
) -> Result<Vec<Pair<'a>>> {
    let mut pairs = pair_all(old, new);
    match (old.root(name), new.root(name)) {
        (Ok(old), Ok(new)) if name.is_some() => return Ok(vec![[old.ty, new.ty]]),
        (Ok(known), Err(error)) | (Err(error), Ok(known)) if name.is_some() => {
            pairs.retain(|pair| pair.iter().any(|it| std::ptr::eq(*it, known.ty)));
            return if pairs.is_empty() {
                Err(error)
            } else {
                Ok(pairs)
            };
        }
        (Err(_), Err(error)) if name.is_some() => return Err(error),
        _ => {}
    }
    if pairs.is_empty() {
        let error = Error::new("the two versions have no top type in common");
        return Err(error.expected("a record with the same name in both, or one record in each"));
    }
    Ok(pairs)
}

/// Lists the old and the new roots that are neither in `roots` nor in a pair of `records`.
pub(super) fn unpaired(
    schemas: [&Schema; 2],
    roots: &[Pair<'_>],
    records: &[[usize; 2]],
) -> [Vec<Root>; 2] {
    [0, 1].map(|side| {
        let nested = records.iter().map(|pair| Type::Named(pair[side]));
        let paired: BTreeSet<_> = roots
            .iter()
            .map(|pair| pair[side].clone())
            .chain(nested)
            .collect();
        let unpaired = schemas[side]
            .roots
            .iter()
            .filter(|it| !paired.contains(&it.1));
        let root = |(name, ty): &(String, Type)| Root {
            name: name.clone(),
            location: location(schemas[side], ty),
        };
        unpaired.map(root).collect()
    })
}

/// Returns the declaration of a named type, or else the start of the first file.
pub(super) fn location(schema: &Schema, ty: &Type) -> Location {
    match ty {
        Type::Named(position) => schema.definitions[*position].location.clone(),
        _ => Location::default(),
    }
}

/// Pairs roots by their full names, then by the new version's aliases, then by their names without
/// packages. The only outermost root of one version pairs with that of the other.
fn pair_all<'a>(old: &'a Schema, new: &'a Schema) -> Vec<Pair<'a>> {
    let mut partners: Vec<Option<usize>> = vec![None; new.roots.len()];
    let mut taken = vec![false; old.roots.len()];
    let rules: [fn(&str) -> &str; 2] = [|name| name, without_package];
    for key in rules {
        let mut free: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (position, (name, _)) in old.roots.iter().enumerate().filter(|it| !taken[it.0]) {
            free.entry(key(name)).or_default().push(position);
        }
        for by_alias in [false, true] {
            for (partner, (name, ty)) in partners.iter_mut().zip(&new.roots) {
                let names = match ty {
                    Type::Named(position) if by_alias => &new.definitions[*position].aliases,
                    _ => std::slice::from_ref(name),
                };
                if partner.is_none()
                    && let Some(found) = names.iter().find_map(|it| free.remove(key(it)))
                    && let [position] = found[..]
                {
                    (*partner, taken[position]) = (Some(position), true);
                }
            }
        }
    }
    let pairs = partners.iter().zip(&new.roots);
    let mut pairs: Vec<_> =
        (pairs.filter_map(|(at, new)| Some([&old.roots[(*at)?].1, &new.1]))).collect();
    if let (Ok(old), Ok(new)) = (old.root(None), new.root(None))
        && pairs
            .iter()
            .all(|pair| pair[0] != old.ty && pair[1] != new.ty)
    {
        pairs.push([old.ty, new.ty]);
    }
    pairs
}

/// Removes the leading parts of a name that begin in lower case, as the names of packages do.
fn without_package(name: &str) -> &str {
    match name.split_once('.') {
        Some((_, rest)) if name.starts_with(char::is_lowercase) => without_package(rest),
        _ => name,
    }
}
