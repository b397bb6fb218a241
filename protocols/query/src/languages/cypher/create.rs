//! `CREATE`. The clauses before it run to the end, then the vertices and edges are inserted for each
//! of their rows, and then the clauses after it continue from those rows.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::binder::{Binder, Binding};
use super::expression::text;
use super::functions::call;
use super::graph::{Entity, LABEL, PROPERTIES};
use super::syntax::{Clause, Direction, ElementPattern, Pattern};
use super::values;
use crate::catalog::Table;
use crate::plan::{Aggregate, AggregateKind, Command, Expr, Plan, Procedure, Session};
use crate::{Error, Result, Type, Value};

/// A vertex or an edge that is created for each row.
struct New<'p> {
    entity: Entity,
    element: &'p ElementPattern,
    /// The positions in the row of the tail and the head.
    ends: Vec<usize>,
}

/// The rows between two clauses.
#[derive(Default)]
struct Stage {
    /// The position in the rows of each variable.
    names: BTreeMap<String, usize>,
    rows: Vec<Vec<Value>>,
}

/// Inserts into one of the two tables.
struct Writer {
    entity: Entity,
    /// The table and the positions of its columns, from the first insertion on.
    table: Option<(Arc<Table>, Vec<Option<usize>>)>,
    /// The largest identifier, unless the table assigns them.
    largest_id: Option<i64>,
    count: u64,
}

pub(super) fn command(clauses: Arc<[Clause]>) -> Command {
    Command::Procedure(Procedure(Arc::new(move |session| run(&clauses, session))))
}

fn run(clauses: &[Clause], session: &mut dyn Session) -> Result<Command> {
    let mut writers = [Entity::Vertex, Entity::Edge].map(|entity| Writer {
        entity,
        table: None,
        largest_id: None,
        count: 0,
    });
    let mut stage: Option<Stage> = None;
    for chain in clauses.split_inclusive(|it| matches!(it, Clause::Create(_))) {
        let mut binder = Binder::new(session.catalog());
        stage.take().into_iter().for_each(|it| binder.resume(it));
        let Some((Clause::Create(patterns), before)) = chain.split_last() else {
            let headings = binder.clauses(chain)?;
            let values = binder.values_of(&headings);
            return Ok(Command::Select(binder.query(headings, values)));
        };
        binder.clauses(before)?;
        // A row has the variables, and then the properties of each new element, which it replaces.
        let mut columns: Vec<_> = binder
            .scope
            .names
            .values()
            .cloned()
            .map(Binding::into_value)
            .collect();
        let mut names = binder.scope.names.keys().cloned().zip(0..).collect();
        let first_new = columns.len();
        let news = binder.creations(patterns, &mut names, &mut columns)?;
        let mut rows = session.rows(binder.query(Vec::new(), columns))?;
        for row in &mut rows {
            for (new, position) in news.iter().zip(first_new..) {
                let created = writers[new.entity as usize].insert(session, new, row, position);
                row[position] = created.map_err(|it| it.at(new.element.span.clone()))?;
            }
        }
        stage = Some(Stage { names, rows });
    }
    let [vertices, edges] = writers.map(|it| match it.count {
        1 => format!("1 {}", &it.entity.fields()[0][1..]),
        count => format!("{count} {}", it.entity.table()),
    });
    Ok(Command::Nothing(format!("created {vertices} and {edges}")))
}

impl Binder<'_> {
    fn resume(&mut self, stage: Stage) {
        let mut columns = Vec::new();
        for name in stage.names.keys() {
            columns.push(self.variables.add(name));
            self.scope.names.insert(
                name.clone(),
                Binding::Value(Expr::Variable(columns[columns.len() - 1])),
            );
        }
        let constants = |row: Vec<Value>| {
            stage
                .names
                .values()
                .map(|&it| Expr::Constant(row[it].clone()))
                .collect()
        };
        self.plan = Some(Plan::Values {
            columns,
            rows: stage.rows.into_iter().map(constants).collect(),
        });
    }

    /// Lists the elements to create, and adds a column with the properties of each.
    fn creations<'p>(
        &mut self,
        patterns: &'p [Pattern],
        names: &mut BTreeMap<String, usize>,
        columns: &mut Vec<Expr>,
    ) -> Result<Vec<New<'p>>> {
        let mut news = Vec::new();
        for pattern in patterns {
            let mut vertices = Vec::new();
            for element in &pattern.vertices {
                let is_bare = element.labels.is_empty() && element.properties.is_empty();
                let known = element.name.as_ref().and_then(|it| names.get(it));
                if let Some(&position) = known.filter(|_| is_bare && !pattern.edges.is_empty()) {
                    vertices.push(position);
                    continue;
                }
                vertices.push(columns.len());
                news.push(New {
                    entity: Entity::Vertex,
                    element,
                    ends: Vec::new(),
                });
                self.declare(&news[news.len() - 1], names, columns)?;
            }
            for (edge, ends) in pattern.edges.iter().zip(vertices.windows(2)) {
                let element = &edge.element;
                if edge.direction == Direction::Either
                    || element.labels.len() != 1
                    || edge.length.is_some()
                {
                    let error =
                        Error::new("a new edge needs one type and one direction, and no `*`");
                    return Err(error
                        .expected("an edge such as `-[:KNOWS]->`")
                        .at(element.span.clone()));
                }
                let mut ends = ends.to_vec();
                ends.rotate_left((edge.direction == Direction::Left).into());
                news.push(New {
                    entity: Entity::Edge,
                    element,
                    ends,
                });
                self.declare(&news[news.len() - 1], names, columns)?;
            }
        }
        Ok(news)
    }

    fn declare(
        &mut self,
        new: &New<'_>,
        names: &mut BTreeMap<String, usize>,
        columns: &mut Vec<Expr>,
    ) -> Result<()> {
        let (element, mut operands) = (new.element, Vec::new());
        for (key, value) in &element.properties {
            operands.extend([text(key), self.value(value)?]);
        }
        let mut properties = call("properties", operands);
        if let Some(name) = &element.name {
            if names.insert(name.clone(), columns.len()).is_some() {
                let error = Error::new(format!("`{name}` is already defined"));
                let help = format!(
                    "write only `({name})` to connect an edge to it, or choose another name"
                );
                return Err(error.help(help).at(element.span.clone()));
            }
            // The properties of later elements may use these. The identifier is provisional.
            if properties.as_constant().is_none() {
                self.deepen(1, &element.span)?;
                let plan = self.take_plan();
                let (plan, mut added) = self.extended(plan, vec![properties]);
                (self.plan, properties) = (Some(plan), added.remove(0));
            }
            let mut fields = vec![
                Expr::Constant(Value::Integer(!(columns.len() as i64)));
                new.entity.columns().len()
            ];
            (fields[LABEL], fields[PROPERTIES]) =
                (Expr::Constant(label(element)), properties.clone());
            self.scope
                .names
                .insert(name.clone(), Binding::Entity(new.entity, fields));
        }
        columns.push(properties);
        Ok(())
    }
}

fn label(element: &ElementPattern) -> Value {
    let mut labels = element.labels.clone();
    labels.sort_unstable();
    labels.dedup();
    if labels.is_empty() {
        Value::Null
    } else {
        Value::text(&labels.join(":"))
    }
}

impl Writer {
    /// Inserts an element whose properties are at a position in a row, and returns it.
    fn insert(
        &mut self,
        session: &mut dyn Session,
        new: &New<'_>,
        row: &[Value],
        position: usize,
    ) -> Result<Value> {
        if self.table.is_none() {
            self.open(session)?;
        }
        let (table, positions) = self.table.as_ref().expect("the table is open");
        self.largest_id = self.largest_id.map(|it| it.saturating_add(1));
        let id = self.largest_id.map_or(Value::Null, Value::Integer);
        let mut columns = vec![id, label(new.element), row[position].clone()];
        for &end in &new.ends {
            if values::entity(&row[end]) != Some(Entity::Vertex) {
                let message = format!(
                    "an edge cannot be connected to `{}`",
                    values::text(&row[end])
                );
                return Err(Error::new(message).expected("a vertex"));
            }
            columns.push(values::field(&row[end], 0));
        }
        let mut stored: Vec<Value> = table.columns.iter().map(|it| it.default.clone()).collect();
        for ((value, position), name) in columns.iter().zip(positions).zip(self.entity.columns()) {
            match position {
                Some(position) => stored[*position] = value.clone(),
                None if value.as_text().is_none_or(|it| it == "{}") => {}
                None => {
                    let kind = if *name == "label" {
                        Type::Text
                    } else {
                        Type::Json
                    };
                    let error =
                        Error::new(format!("the table `{}` has no column `{name}`", table.name));
                    return Err(error.help(format!(
                        "in SQL, run ALTER TABLE {} ADD COLUMN {name} {}",
                        table.name,
                        kind.name()
                    )));
                }
            }
        }
        session.insert(table, &mut stored)?;
        self.count += 1;
        columns[0] = stored.swap_remove(positions[0].expect("the identifier has a column"));
        values::from_columns(self.entity, &columns)
    }

    fn open(&mut self, session: &mut dyn Session) -> Result<()> {
        let name = self.entity.table();
        if session.catalog().table(name).is_err() {
            session.create_table(self.entity.definition(session.options()))?;
        }
        let table = Arc::clone(session.catalog().table(name)?);
        let positions = self.entity.positions(&table)?;
        let id = positions[0].expect("the identifier has a column");
        if table.materialised.is_some() || table.columns[id].kind != Type::Integer {
            return Err(Error::new(format!("`CREATE` cannot add to `{name}`"))
                .expected("a table whose identifiers are integers"));
        } else if table.primary_key != [id] {
            let mut binder = Binder::new(session.catalog());
            let mut source = binder.scan(self.entity, name, &|_| true)?;
            let (largest, argument) = (binder.variables.add("largest"), source.columns.remove(0));
            let aggregate = Aggregate::of_all(AggregateKind::Max, argument);
            binder.plan = Some(source.plan.group(Vec::new(), vec![(largest, aggregate)]));
            let rows = session.rows(binder.query(Vec::new(), vec![Expr::Variable(largest)]))?;
            self.largest_id = Some(rows[0][0].as_integer().unwrap_or(0));
        }
        self.table = Some((table, positions));
        Ok(())
    }
}
