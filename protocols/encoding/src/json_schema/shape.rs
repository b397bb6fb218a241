//! The subschemas that apply to one value, and validation against them.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use super::{Bound, JsonType, Length, Opaque, ValueType, float, integer, key};
use crate::error::{Error, Result};
use crate::schema::{Kind, Location, Schema, Type, Typed};
use crate::text::{json, tree::Node};
use crate::value::Value;

/// Subschemas that a value must all satisfy. Without any, every value is valid.
#[derive(Clone)]
pub(crate) struct Shape<'a> {
    pub(crate) schema: &'a Schema,
    pub(crate) positions: BTreeSet<usize>,
}

/// The subschemas that apply to the values of one type, with all references followed.
pub(crate) struct View<'a> {
    schema: &'a Schema,
    pub(crate) ty: ValueType,
    parts: Vec<(&'a JsonType, &'a Location)>,
    pub(crate) opaque: Vec<&'a Opaque>,
}

impl Schema {
    /// Returns a subschema of a JSON Schema.
    pub(crate) fn json_type(&self, position: usize) -> &JsonType {
        match &self.definitions[position].kind {
            Kind::Json(ty) => ty,
            _ => unreachable!("a JSON Schema has no other kind of definition"),
        }
    }

    /// Returns the keywords of a JSON Schema that validation ignores, in the order of the source.
    pub fn unchecked_keywords(&self) -> Vec<(&'static str, Location)> {
        let mut found = BTreeMap::new();
        for definition in &self.definitions {
            let Kind::Json(ty) = &definition.kind else {
                continue;
            };
            let overlaps = |branches| {
                ValueType::ALL
                    .iter()
                    .any(|&it| allowing(self, branches, it).count() > 1)
            };
            let choices = ty
                .choices
                .iter()
                .filter(|it| overlaps(&it.0))
                .map(|it| &it.1);
            for Opaque {
                keyword, location, ..
            } in choices.chain(&ty.opaque)
            {
                found.insert(
                    (location.file, location.span.start),
                    (*keyword, location.clone()),
                );
            }
        }
        found.into_values().collect()
    }
}

impl<'a> Shape<'a> {
    pub(crate) fn of(typed: Typed<'a>) -> Self {
        let mut positions = BTreeSet::new();
        if let Type::Named(position) = typed.ty {
            positions.insert(*position);
        }
        Self {
            schema: typed.schema,
            positions,
        }
    }

    pub(crate) fn allows(&self, ty: ValueType) -> bool {
        (self.positions.iter()).all(|&it| self.schema.json_type(it).excluded & ty.bit() == 0)
    }

    pub(crate) fn allows_nothing(&self) -> bool {
        !ValueType::ALL.iter().any(|&ty| self.allows(ty))
    }

    pub(crate) fn location(&self) -> Option<&'a Location> {
        (self.positions.first()).map(|&it| &self.schema.definitions[it].location)
    }

    /// Returns the constraints on values of one type, or `None` if the type is not allowed.
    pub(crate) fn view(&self, ty: ValueType) -> Option<View<'a>> {
        if !self.allows(ty) {
            return None;
        }
        let schema = self.schema;
        let mut view = View {
            schema,
            ty,
            parts: Vec::new(),
            opaque: Vec::new(),
        };
        let mut seen = self.positions.clone();
        let mut pending = Vec::from_iter(seen.iter().copied());
        while let Some(position) = pending.pop() {
            let part = schema.json_type(position);
            view.parts
                .push((part, &schema.definitions[position].location));
            view.opaque
                .extend(part.opaque.iter().filter(|it| it.types & ty.bit() != 0));
            pending.extend(part.all.iter().filter(|&&it| seen.insert(it)));
            for (branches, keyword) in &part.choices {
                let mut branches = allowing(schema, branches, ty);
                match (branches.next(), branches.next()) {
                    (only, None) => pending.extend(only.filter(|&it| seen.insert(it))),
                    _ => view.opaque.push(keyword),
                }
            }
        }
        Some(view)
    }

    /// Validates a value. If it may be valid, returns an opaque keyword that could still refuse it.
    pub(crate) fn check(&self, value: &Value) -> Result<Option<&'a Opaque>> {
        if self.positions.is_empty() {
            return Ok(None);
        }
        let is_finite = float(value).is_none_or(f64::is_finite);
        if !is_finite || matches!(value, Value::Bytes(_) | Value::Map(_)) {
            // JSON lacks this kind of value, so check what the encoder writes in its place.
            let text = json::encode(value)?;
            return self.check(&Node::parse(&String::from_utf8_lossy(&text))?.to_value());
        }
        if let Some(view) = self.view(ValueType::of(value)) {
            return view.check(value);
        }
        if self.allows_nothing() {
            return Err(Error::new("the schema allows no value here"));
        }
        Err(
            Error::new(format!("this is {}", ValueType::of(value).noun()))
                .expected(self.describe()),
        )
    }

    /// Lists the allowed types, as in `a number or null`.
    pub(crate) fn describe(&self) -> String {
        let any_number = self.allows(ValueType::Integer) && self.allows(ValueType::Fraction);
        let allowed = ValueType::ALL.into_iter().filter(|&it| self.allows(it));
        let noun = |ty: ValueType| match ty {
            ValueType::Integer | ValueType::Fraction if any_number => "a number",
            _ => ty.noun(),
        };
        let mut nouns: Vec<_> = allowed.map(noun).collect();
        nouns.dedup();
        match nouns.len() {
            0 => "no value".into(),
            6 if any_number => "any value".into(),
            _ => nouns.join(" or "),
        }
    }

    /// Removes the properties that a program with this schema has no place for.
    pub(crate) fn drop_unknown(&self, value: &mut Value) {
        match (self.view(ValueType::of(value)), value) {
            (Some(view), Value::List(items)) => {
                let shape = view.items();
                items.iter_mut().for_each(|item| shape.drop_unknown(item));
            }
            (Some(view), Value::Record(record)) if view.values().is_none() => {
                record.fields.retain(|(name, _)| view.keeps(name));
                for (name, value) in &mut record.fields {
                    view.property(name).drop_unknown(value);
                }
            }
            _ => {}
        }
    }
}

impl<'a> View<'a> {
    /// Validates a value of the view's type, like [`Shape::check`].
    pub(crate) fn check(&self, value: &Value) -> Result<Option<&'a Opaque>> {
        for values in self.parts().filter_map(|it| it.values.as_ref()) {
            if !values.contains_key(&key(value)) {
                let mut shown: Vec<_> = values.values().take(10).map(Value::to_string).collect();
                shown.extend((values.len() > 10).then(|| "...".into()));
                let error = Error::new(format!("the value {value} is not allowed"));
                return Err(error.expected(format!("one of {}", shown.join(", "))));
            }
        }
        let mut unchecked = self.opaque.first().copied();
        match value {
            Value::String(text) => self.check_length(text.chars().count())?,
            Value::List(items) => {
                self.check_length(items.len())?;
                let shape = self.items();
                for (index, item) in items.iter().enumerate() {
                    unchecked = unchecked.or(shape.check(item).map_err(|it| it.inside(index))?);
                }
            }
            Value::Record(record) => {
                let mut missing = self.required();
                for (name, value) in &record.fields {
                    missing.remove(&**name);
                    let shape = self.property(name);
                    if shape.allows_nothing() {
                        let error = Error::new(format!("the property `{name}` is not allowed"));
                        return Err(error.inside(&**name));
                    }
                    unchecked =
                        unchecked.or(shape.check(value).map_err(|it| it.inside(&**name))?);
                }
                if let Some(name) = missing.first() {
                    return Err(Error::new(format!(
                        "the required property `{name}` is missing"
                    )));
                }
            }
            Value::Int(_) | Value::Float(_) => self.bounds().try_for_each(|it| it.check(value))?,
            _ => {}
        }
        Ok(unchecked.filter(|_| !self.examples().any(|it| it == value)))
    }

    /// Returns the values of the view's type in an `enum` or a `const`, if there is one.
    pub(crate) fn values(&self) -> Option<impl Iterator<Item = &'a Value> + use<'a>> {
        let ty = self.ty;
        let values = self.parts().find_map(|it| it.values.as_ref())?;
        Some(values.values().filter(move |it| ValueType::of(it) == ty))
    }

    /// Returns the allowed lengths of a string or an array.
    pub(crate) fn length(&self) -> Length {
        let is_string = self.ty == ValueType::String;
        let mut length = Length::default();
        for part in self.parts() {
            let own = if is_string {
                part.string_length
            } else {
                part.array_length
            };
            (length.min, length.max) = (length.min.max(own.min), length.max.min(own.max));
        }
        if !is_string && self.items().allows_nothing() {
            length.max = 0;
        }
        length
    }

    /// Returns the shape of a property, or without a name that of an array's items.
    pub(crate) fn child(&self, name: Option<&str>) -> Shape<'a> {
        name.map_or_else(|| self.items(), |name| self.property(name))
    }

    pub(super) fn items(&self) -> Shape<'a> {
        self.shape(&|part| part.items)
    }

    pub(super) fn property(&self, name: &str) -> Shape<'a> {
        self.shape(&|part| part.properties.get(name).copied().or(part.additional))
    }

    pub(crate) fn required(&self) -> BTreeSet<&'a str> {
        self.parts()
            .flat_map(|it| &it.required)
            .map(String::as_str)
            .collect()
    }

    /// Returns the names in `properties` and in `required`.
    pub(crate) fn names(&self) -> BTreeSet<&'a str> {
        let declared = self.parts().flat_map(|it| it.properties.keys());
        declared
            .map(String::as_str)
            .chain(self.required())
            .collect()
    }

    pub(crate) fn declares(&self, name: &str) -> bool {
        self.parts().any(|it| it.properties.contains_key(name))
    }

    /// Says whether a program with this schema has a place for a property. An object is taken to be
    /// a map, which keeps all properties, if it declares none or has a schema for the others.
    pub(crate) fn keeps(&self, name: &str) -> bool {
        let keeps = |it: &JsonType| it.additional.is_some() || it.required.contains(name);
        self.declares(name)
            || self.parts().any(keeps)
            || self.parts().all(|it| it.properties.is_empty())
            || self
                .opaque
                .iter()
                .any(|it| it.keyword == "patternProperties")
    }

    /// Finds the first of `keywords` that the view has.
    pub(crate) fn locate(&self, keywords: &[&str]) -> Option<Location> {
        self.parts.iter().find_map(|(part, location)| {
            let (_, span) = part.keywords.iter().find(|it| keywords.contains(&&*it.0))?;
            Some(Location {
                file: location.file,
                span: span.clone(),
            })
        })
    }

    /// Returns the keywords for the side on which a number is out of range.
    pub(crate) fn failed_bound(&self, value: &Value) -> Option<[&'static str; 2]> {
        let bound = self
            .bounds()
            .find(|it| float(value).is_some() && it.check(value).is_err())?;
        let sides = [
            ["minimum", "exclusiveMinimum"],
            ["maximum", "exclusiveMaximum"],
        ];
        sides.into_iter().find(|it| it.contains(&bound.keyword))
    }

    /// Returns the innermost subschema, after references have been followed.
    pub(crate) fn location(&self) -> Option<&'a Location> {
        self.parts.last().map(|it| it.1)
    }

    pub(super) fn bounds(&self) -> impl Iterator<Item = &'a Bound> {
        self.parts().flat_map(|it| &it.bounds)
    }

    pub(super) fn examples(&self) -> impl Iterator<Item = &'a Value> {
        let examples = self.parts().flat_map(|it| &it.examples);
        examples.filter(|it| ValueType::of(it) == self.ty)
    }

    fn parts(&self) -> impl Iterator<Item = &'a JsonType> {
        self.parts.iter().map(|it| it.0)
    }

    fn shape(&self, child: &dyn Fn(&JsonType) -> Option<usize>) -> Shape<'a> {
        Shape {
            schema: self.schema,
            positions: self.parts().filter_map(child).collect(),
        }
    }

    fn check_length(&self, length: usize) -> Result<()> {
        let Length { min, max } = self.length();
        let expected = match length as u64 {
            length if length < min => format!("at least {min}"),
            length if length > max => format!("at most {max}"),
            _ => return Ok(()),
        };
        Err(Error::new(format!("the length is {length}")).expected(expected))
    }
}

impl Bound {
    fn check(&self, number: &Value) -> Result<()> {
        let order = match (integer(number), integer(&self.limit)) {
            (Some(number), Some(limit)) => Some(number.cmp(&limit)),
            _ => float(number).partial_cmp(&float(&self.limit)),
        };
        let (holds, phrase): (fn(Ordering) -> bool, _) = match self.keyword {
            "minimum" => (Ordering::is_ge, "at least"),
            "maximum" => (Ordering::is_le, "at most"),
            "exclusiveMinimum" => (Ordering::is_gt, "more than"),
            _ => (Ordering::is_lt, "less than"),
        };
        if order.is_some_and(holds) {
            return Ok(());
        }
        let error = Error::new(format!("{number} is out of range"));
        Err(error.expected(format!("{phrase} {}", self.limit)))
    }
}

/// Returns the branches of a choice that allow a type.
fn allowing(schema: &Schema, branches: &[usize], ty: ValueType) -> impl Iterator<Item = usize> {
    (branches.iter().copied()).filter(move |&it| schema.json_type(it).excluded & ty.bit() == 0)
}
