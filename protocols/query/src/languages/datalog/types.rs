//! Comparisons with dates, times, intervals and bytes.
//!
//! A program writes these values as text, in any spelling that SQL accepts. The type of a column
//! therefore follows its values through the rules, and decides how the other operand is read.

use std::collections::BTreeMap;

use super::syntax::Atom;
use crate::catalog::{Catalog, Column, View};
use crate::exec::library::dates::AMONG_DATES;
use crate::plan::{Command, Comparison, Expr, Plan, Variable};
use crate::{Error, Options, Result, Type, Value, exec, sql};

/// The variables and arguments that have one of those types.
#[derive(Default)]
pub(super) struct Types {
    variables: BTreeMap<Variable, Type>,
    /// By the name of a relation of the program and the position of the argument.
    arguments: BTreeMap<(String, usize), Type>,
}

impl Types {
    pub(super) fn argument_count(&self) -> usize {
        self.arguments.len()
    }

    /// Records the types of a plan whose outputs are the visible ones of some columns.
    pub(super) fn scan(&mut self, plan: &Plan, columns: &[Column]) {
        let kinds = columns.iter().filter(|it| !it.is_hidden).map(|it| it.kind);
        let pairs = plan.outputs().into_iter().zip(kinds);
        (self.variables).extend(pairs.filter(|it| it.1.is_temporal() || it.1 == Type::Blob));
    }

    /// Records the types of the columns in which an atom reads a relation of the program.
    pub(super) fn read(&mut self, atom: &Atom, columns: &[Variable]) {
        for (position, &column) in columns.iter().enumerate() {
            let kind = self.arguments.get(&(atom.relation.clone(), position));
            self.variables.extend(kind.map(|&kind| (column, kind)));
        }
    }

    /// Records the types of the values that a rule gives to its head.
    pub(super) fn derive(&mut self, head: &Atom, row: &[Expr]) -> Result<()> {
        for (position, value) in row.iter().enumerate() {
            let Some(kind) = self.of(value) else {
                continue;
            };
            let known = self.arguments.entry((head.relation.clone(), position));
            let known = *known.or_insert(kind);
            if known != kind {
                let (name, known, kind) = (&head.relation, known.name(), kind.name());
                let error = Error::new(format!(
                    "an argument of `{name}` is both {known} and {kind}"
                ));
                let error = error.help("Convert one of the columns with CAST in a view.");
                return Err(error.at(head.span.clone()));
            }
        }
        Ok(())
    }

    /// Compares two values, after converting one to the type of the other.
    pub(super) fn compare(&self, [a, b]: [Expr; 2], comparison: Comparison) -> Result<Expr> {
        Ok(match (self.of(&a), self.of(&b)) {
            (left, right) if left == right => a.compare(comparison, b),
            (Some(kind), _) => a.compare(comparison, converted(b, kind, comparison)?),
            (None, _) => self.compare([b, a], comparison.mirrored())?,
        })
    }

    fn of(&self, value: &Expr) -> Option<Type> {
        match value {
            Expr::Variable(variable) => self.variables.get(variable).copied(),
            _ => None,
        }
    }
}

/// Converts the operand of `value comparison operand`, where the value has the type `kind`.
fn converted(operand: Expr, kind: Type, comparison: Comparison) -> Result<Expr> {
    // A year or a month sorts directly before its first day.
    let is_period = |text: &str| {
        let first_day = |end: &&str| Value::text(&format!("{text}{end}"));
        let mut days = ["-01-01", "-01"].iter().map(first_day);
        days.any(|day| Type::Date.coerce(day.clone()) == Ok(day))
    };
    if kind.is_moment()
        && matches!(comparison, Comparison::Less | Comparison::GreaterOrEqual)
        && operand
            .as_constant()
            .and_then(Value::as_text)
            .is_some_and(is_period)
    {
        return Ok(operand);
    }
    let converted = match kind {
        Type::Date => Expr::builtin(&AMONG_DATES, [operand.cast(Type::Timestamp)]),
        _ => operand.cast(kind),
    };
    exec::try_constant(&converted).map_or(Ok(converted), |it| it.map(Expr::Constant))
}

/// Returns the columns that a copy of a view would have.
pub(super) fn view_columns(view: &View, catalog: &Catalog) -> Result<Vec<Column>> {
    let name = view.name.replace('"', "\"\"");
    let text = format!("CREATE TABLE \"(copy of {name})\" AS SELECT * FROM \"{name}\"");
    match sql::parse(&text).and_then(|it| it[0].bind(catalog, &Options::default())) {
        Ok(Command::CreateTable { table, .. }) => Ok(table.columns),
        _ => Err(Error::new(format!(
            "the types of the view `{}` are not known",
            view.name
        ))),
    }
}
