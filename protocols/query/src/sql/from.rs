//! The `FROM` clause: tables, views, subqueries and joins.

use std::sync::Arc;

use sqlparser::ast::{self, Ident, JoinConstraint, JoinOperator, TableFactor};

use super::binder::{Binder, Rows, ScopeColumn, find_column, simple_name};
use super::errors::unsupported;
use super::limits::{self, JOINED_TABLES};
use super::query::{recursion_error, rename};
use super::source::Located;
use crate::catalog::{Table, is_same_name};
use crate::plan::{Comparison, Expr, JoinKind, Plan, Variable};
use crate::{Error, Result};

/// The rows of a `FROM` clause, or of a part of one.
pub(super) struct Input {
    pub(super) plan: Plan,
    pub(super) columns: Vec<ScopeColumn>,
    /// Whether a recursive table reads itself here.
    pub(super) is_recursive: bool,
}

impl Input {
    pub(super) fn new(rows: Rows, table: &str) -> Self {
        let column = |(name, variable)| ScopeColumn {
            table: table.to_owned(),
            name,
            variable,
            is_merged: false,
        };
        let columns = rows.names.into_iter().zip(rows.plan.outputs());
        Self {
            columns: columns.map(column).collect(),
            plan: rows.plan,
            is_recursive: false,
        }
    }
}

impl<'a> Binder<'a> {
    pub(super) fn from(&mut self, items: &'a [ast::TableWithJoins]) -> Result<Input> {
        let count: usize = items.iter().map(table_count).sum();
        limits::check(count, JOINED_TABLES, "tables in one FROM clause")
            .map_err(|error| error.at(self.position.clone()))?;
        // Plans show `table.column` where the column's name alone could be unclear.
        let is_qualified = count > 1 || !self.scopes.is_empty();
        self.below(count, |binder| binder.joins(items, is_qualified))
    }

    /// Joins tables from left to right. As in SQLite, a comma has the same precedence as `JOIN`.
    fn joins(&mut self, items: &'a [ast::TableWithJoins], is_qualified: bool) -> Result<Input> {
        let mut joined = None;
        for ast::TableWithJoins { relation, joins } in items {
            let mut input = self.table_factor(relation, is_qualified)?;
            if let Some(left) = joined {
                input = self.join(left, JoinKind::Inner, input, &JoinConstraint::None)?;
            }
            for join in joins {
                let (kind, constraint) = self.join_kind(join)?;
                let right = self.table_factor(&join.relation, is_qualified)?;
                input = self.join(input, kind, right, constraint)?;
            }
            joined = Some(input);
        }
        let one_row = |binder: &mut Self| binder.literal_rows(vec![Vec::new()], Vec::new());
        Ok(joined.unwrap_or_else(|| Input::new(one_row(self), "")))
    }

    fn join_kind(&self, join: &'a ast::Join) -> Result<(JoinKind, &'a JoinConstraint)> {
        use JoinOperator as Is;
        let ast::Join {
            relation: _,
            global,
            join_operator,
        } = join;
        let phrases: &[&str] = match join_operator {
            _ if *global => &["GLOBAL"],
            Is::Join(on) | Is::Inner(on) | Is::CrossJoin(on) => return Ok((JoinKind::Inner, on)),
            Is::Left(on) | Is::LeftOuter(on) => return Ok((JoinKind::Left, on)),
            Is::Right(_) => &["RIGHT JOIN"],
            Is::RightOuter(_) => &["RIGHT OUTER JOIN"],
            Is::FullOuter(_) => &["FULL OUTER JOIN", "FULL JOIN"],
            Is::Semi(_) | Is::LeftSemi(_) | Is::RightSemi(_) => &["SEMI JOIN"],
            Is::Anti(_) | Is::LeftAnti(_) | Is::RightAnti(_) => &["ANTI JOIN"],
            Is::CrossApply | Is::OuterApply => &["APPLY"],
            Is::AsOf { .. } => &["ASOF JOIN"],
            Is::StraightJoin(_) => &["STRAIGHT_JOIN"],
            Is::ArrayJoin | Is::LeftArrayJoin | Is::InnerArrayJoin => &["ARRAY JOIN"],
        };
        Err(self.source.refuse_one_of(&self.position, phrases))
    }

    fn join(
        &mut self,
        left: Input,
        kind: JoinKind,
        mut right: Input,
        constraint: &'a JoinConstraint,
    ) -> Result<Input> {
        if kind == JoinKind::Left && right.is_recursive {
            let error = recursion_error("on the right of a LEFT JOIN");
            return Err(error.at(self.position.clone()));
        }
        let mut columns = left.columns;
        let condition = match constraint {
            JoinConstraint::None => None,
            JoinConstraint::On(condition) => {
                let both = [&columns[..], &right.columns].concat();
                Some(self.over_rows("ON", &both, |binder| binder.expr(condition))?)
            }
            JoinConstraint::Using(names) => {
                let mut tests = Vec::new();
                for name in names {
                    let name = simple_name(name)?;
                    let (a, b) = (shared(&columns, name)?, shared(&right.columns, name)?);
                    for column in &mut right.columns {
                        column.is_merged |= column.variable == b;
                    }
                    let (a, b) = (Expr::Variable(a), Expr::Variable(b));
                    self.check_are_comparable([&a, &b], name.range())?;
                    tests.push(a.compare(Comparison::Equal, b));
                }
                Expr::all(tests)
            }
            JoinConstraint::UsingAlias(_, alias) => {
                return Err(unsupported("an alias after USING").at(alias.range()));
            }
            JoinConstraint::Natural => {
                return Err(self.source.refuse(&self.source.range_of(0), "NATURAL"));
            }
        };
        columns.append(&mut right.columns);
        Ok(Input {
            plan: left.plan.join(kind, right.plan, condition),
            columns,
            is_recursive: left.is_recursive || right.is_recursive,
        })
    }

    fn table_factor(&mut self, factor: &'a TableFactor, is_qualified: bool) -> Result<Input> {
        let mut is_recursive = false;
        let (mut rows, name, alias) = match factor {
            TableFactor::Table {
                name,
                alias,
                args,
                with_hints,
                version,
                with_ordinality,
                partitions,
                json_path,
                sample,
                index_directives,
                inheritance,
            } => {
                let name = simple_name(name)?;
                self.position = name.range();
                if args.is_some() || json_path.is_some() {
                    let what = format!("the table function `{}`", name.value);
                    return Err(unsupported(&what).at(name.range()));
                }
                let others = [
                    (!with_hints.is_empty() || *with_ordinality, "WITH"),
                    (version.is_some(), "AS OF"),
                    (!partitions.is_empty(), "PARTITION"),
                    (sample.is_some(), "TABLESAMPLE"),
                    (!index_directives.is_empty(), "INDEXED BY"),
                    (inheritance.is_some(), "ONLY"),
                ];
                self.source.refuse_any(&self.position, &others)?;
                let prefix = match alias {
                    Some(alias) => format!("{}.", alias.name.value),
                    None if is_qualified => format!("{}.", name.value),
                    None => String::new(),
                };
                let is_named = |table: &String| is_same_name(table, &name.value);
                let common = self.common_tables.iter().rposition(|it| is_named(&it.name));
                let rows;
                (rows, is_recursive) = match common {
                    Some(index) => self.read(index, &prefix)?,
                    None => (self.stored(name, &prefix)?, false),
                };
                (rows, name.value.as_str(), alias)
            }
            TableFactor::Derived {
                lateral,
                subquery,
                alias,
                sample,
            } => {
                let others = [(*lateral, "LATERAL"), (sample.is_some(), "TABLESAMPLE")];
                self.source.refuse_any(&self.position, &others)?;
                (self.query(subquery)?, "", alias)
            }
            TableFactor::NestedJoin {
                table_with_joins,
                alias,
            } => {
                return match alias {
                    Some(alias) => Err(unsupported("an alias of a join").at(alias.name.range())),
                    None => self.joins(std::slice::from_ref(table_with_joins), true),
                };
            }
            _ => {
                #[rustfmt::skip]
                let phrases = [
                    "LATERAL", "PIVOT", "UNPIVOT", "TABLE", "JSON_TABLE", "OPENJSON", "XMLTABLE",
                ];
                return Err(self.source.refuse_one_of(&self.position, &phrases));
            }
        };
        if let Some(alias) = alias {
            rename(&mut rows.names, &self.column_aliases(alias)?)?;
        }
        let name = alias.as_ref().map_or(name, |alias| &alias.name.value);
        Ok(Input {
            is_recursive,
            ..Input::new(rows, name)
        })
    }

    /// Reads a table or a view of the catalog. `prefix` starts the names of a table's variables.
    fn stored(&mut self, name: &Ident, prefix: &str) -> Result<Rows> {
        let (own_name, rows) = match self.catalog.view(&name.value) {
            Some(view) => {
                let help = format!("The error is in the view `{}`.", view.name);
                let rows = self.definition(&view.definition);
                (
                    &view.name,
                    rows.map_err(|it| it.help(help).at(name.range()))?,
                )
            }
            None => {
                let table = self.catalog.table(&name.value).map_err(|error| {
                    let known = error.unknown.iter().flat_map(|(_, known)| known);
                    let common = self.common_tables.iter().map(|table| &table.name);
                    let known = known.chain(common).map(String::as_str);
                    Error::unknown("table", &name.value, known).at(name.range())
                })?;
                (&table.name, self.scan(table, prefix))
            }
        };
        if !self.sources.iter().any(|(source, _)| source == own_name) {
            self.sources.push((own_name.clone(), rows.names.len()));
        }
        Ok(rows)
    }

    pub(super) fn scan(&mut self, table: &Arc<Table>, prefix: &str) -> Rows {
        self.state.first_table.get_or_insert_with(|| table.clone());
        // A view does not see the columns that were added after it was created.
        let width = self.view.and_then(|view| {
            let position = view.sources.iter().position(|name| *name == table.name)?;
            view.source_widths.get(position).copied()
        });
        let visible = table.columns.iter().enumerate();
        let visible = visible.filter(|(_, column)| !column.is_hidden);
        let (mut names, mut columns) = (Vec::new(), Vec::new());
        for (position, column) in visible.take(width.unwrap_or(usize::MAX)) {
            let variable = self.variable(&format!("{prefix}{}", column.name), Some(column.kind));
            columns.push((variable, position));
            names.push(column.name.clone());
        }
        let plan = Plan::scan(table.clone(), columns);
        Rows { plan, names }
    }
}

fn table_count(item: &ast::TableWithJoins) -> usize {
    let joined = item.joins.iter().map(|join| &join.relation);
    let count = |factor: &TableFactor| match factor {
        TableFactor::NestedJoin {
            table_with_joins, ..
        } => table_count(table_with_joins),
        _ => 1,
    };
    joined.chain([&item.relation]).map(count).sum()
}

/// Returns the column that `USING` names on one side of a join.
fn shared(columns: &[ScopeColumn], name: &Ident) -> Result<Variable> {
    find_column(columns, None, name)?.ok_or_else(|| {
        let known = columns.iter().map(|column| column.name.as_str());
        let error = Error::unknown("column", &name.value, known).at(name.range());
        error.help("USING names columns that both sides of the join have.")
    })
}
