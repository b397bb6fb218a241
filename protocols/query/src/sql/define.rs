//! Statements that create, alter and drop tables, indexes and views.

use std::sync::Arc;

use sqlparser::ast::{self, Ident};

use super::binder::{Binder, Rows, counted};
use super::errors::unsupported;
use super::from::Input;
use super::query::rename;
use super::source::Located;
use super::syntax::{
    ColumnDefinition, Constraint, ConstraintKind, CreateIndex, CreateTable, CreateView, DropObject,
    ObjectKind, Setting,
};
use crate::catalog::{
    Column, Definition, Field, ForeignKey, Index, IndexKind, KeyPart, Materialised, Table, View,
    is_same_name,
};
use crate::plan::{Command, Expr, Function};
use crate::{Error, Layout, Options, Result, TableEngine, Type};

impl<'a> Binder<'a> {
    pub(super) fn create_table(
        mut self,
        create: &'a CreateTable,
        options: &Options,
    ) -> Result<Command> {
        let name = &create.name;
        if let Some(kind) = self.kind_of(&name.value) {
            return already_exists(kind, name, create.may_exist);
        }
        let mut table = Table::new(&name.value, Vec::new(), options.layout, options.engine);
        let rows = create.rows.as_ref().map(|it| self.query(it)).transpose()?;
        if let Some(rows) = &rows {
            table.columns = self.result_columns(rows, name)?;
        }
        for column in &create.columns {
            let column = self.new_column(&table, column)?;
            table.columns.push(column);
        }
        // A foreign key may refer to a key of its own table that is declared after it.
        let of_columns = create.columns.iter().flat_map(|it| &it.constraints);
        let mut constraints: Vec<_> = of_columns.chain(&create.constraints).collect();
        constraints.sort_by_key(|it| matches!(it.kind, ConstraintKind::References(..)));
        for constraint in constraints {
            self.add_constraint(&mut table, constraint)?;
        }
        apply_settings(&mut table, &create.settings)?;
        let rows = rows.map(|rows| self.finish(rows));
        Ok(Command::CreateTable { table, rows })
    }

    pub(super) fn add_column(
        mut self,
        table: &Ident,
        column: &'a ColumnDefinition,
    ) -> Result<Command> {
        let table = self.writable_table(table)?;
        if let Some(constraint) = column.constraints.first() {
            let error = unsupported("a key or a reference on an added column");
            return Err(error.at(constraint.start.clone()));
        }
        let column = self.new_column(&table, column)?;
        Ok(Command::AddColumn { table, column })
    }

    fn new_column(&mut self, table: &Table, definition: &'a ColumnDefinition) -> Result<Column> {
        let name = &definition.name;
        self.position = name.range();
        self.check_width(table.columns.len() + 1, "columns")?;
        let mut others = table.columns.iter();
        if others.any(|it| is_same_name(&it.name, &name.value)) {
            let error = format!("`{}` already has a column `{}`", table.name, name.value);
            return Err(Error::new(error).at(name.range()));
        }
        let kind = definition.kind.as_ref().map(|it| self.data_type(it));
        let mut column = Column::new(&name.value, kind.unwrap_or(Ok(Type::Any))?);
        column.is_nullable = definition.is_nullable;
        if let Some(default) = &definition.default {
            let value = self.constant(default, "DEFAULT")?;
            column.default = column.kind.coerce(value).map_err(|value| {
                let message = format!("{} does not fit `{}`", value.literal(), name.value);
                let expected = format!("a value of type {}", column.kind.name());
                Error::new(message)
                    .expected(expected)
                    .at(self.locate(default))
            })?;
        }
        Ok(column)
    }

    /// Returns the columns of a table or view that holds the result of a query.
    fn result_columns(&self, rows: &Rows, owner: &Ident) -> Result<Vec<Column>> {
        let mut columns: Vec<Column> = Vec::new();
        for (name, kind) in rows.names.iter().zip(self.output_types(&rows.plan)) {
            if columns.iter().any(|it| is_same_name(&it.name, name)) {
                let error = format!("`{}` would have two columns named `{name}`", owner.value);
                let error = Error::new(error).help("Rename one of them with AS.");
                return Err(error.at(owner.range()));
            }
            columns.push(Column::new(name, kind.unwrap_or(Type::Any)));
        }
        Ok(columns)
    }

    fn add_constraint(&self, table: &mut Table, constraint: &Constraint) -> Result<()> {
        let columns = positions(table, &constraint.columns)?;
        match &constraint.kind {
            ConstraintKind::PrimaryKey if !table.primary_key.is_empty() => {
                let error = Error::new(format!("`{}` already has a primary key", table.name));
                let error = error.help("Write a key of several columns as PRIMARY KEY (a, b).");
                return Err(error.at(constraint.start.clone()));
            }
            ConstraintKind::PrimaryKey => {
                for &column in &columns {
                    table.columns[column].is_nullable = false;
                }
                table.primary_key = columns;
            }
            ConstraintKind::Unique => {
                let part = |column| KeyPart {
                    field: Field::column(column),
                    is_descending: false,
                };
                let parts: Vec<KeyPart> = columns.into_iter().map(part).collect();
                table.indexes.push(Index {
                    is_unique: true,
                    ..Index::sorted(
                        self.index_name(table, constraint.name.as_ref(), &parts)?,
                        parts,
                    )
                });
            }
            ConstraintKind::References(parent, key) => {
                let foreign_key = if is_same_name(&parent.value, &table.name) {
                    foreign_key(columns, table, key)
                } else {
                    foreign_key(columns, &*self.writable_table(parent)?, key)
                };
                let foreign_key = foreign_key.map_err(|error| error.at(parent.range()))?;
                table.foreign_keys.push(foreign_key);
            }
        }
        Ok(())
    }

    pub(super) fn create_index(mut self, create: &'a CreateIndex) -> Result<Command> {
        let table = self.stored_table(&create.table)?;
        if let Some(name) = &create.name
            && self.catalog.index(&name.value).is_some()
        {
            return already_exists(ObjectKind::Index, name, create.may_exist);
        }
        let kind = match &create.kind {
            Some(name) if !is_same_name(&name.value, "btree") => {
                let kinds = IndexKind::ALL.iter().map(|kind| (kind.name(), *kind));
                choose("kind of index", name, kinds)?
            }
            _ => IndexKind::Sorted,
        };
        let input = Input::new(self.scan(&table, ""), &table.name);
        let mut parts = Vec::new();
        for (expr, is_descending) in &create.parts {
            parts.push(KeyPart {
                field: self.field(&table, &input, expr)?,
                is_descending: *is_descending,
            });
        }
        let index = Index {
            name: self.index_name(&table, create.name.as_ref(), &parts)?,
            kind,
            parts,
            included: positions(&table, &create.included)?,
            is_unique: create.is_unique,
            id: 0,
        };
        Ok(Command::CreateIndex { table, index })
    }

    /// Translates a part of an index's key, which is a column or a constant path into one.
    fn field(&mut self, table: &Table, input: &Input, expr: &'a ast::Expr) -> Result<Field> {
        let value = self.over_rows("an index", &input.columns, |binder| binder.expr(expr))?;
        let operands = match &value {
            Expr::Call(Function::JsonScalarAt, arguments) if arguments.len() > 1 => arguments,
            other => std::slice::from_ref(other),
        };
        let mut columns = input.columns.iter();
        let column = columns.find(|it| operands[0] == Expr::Variable(it.variable));
        let path = operands[1..].iter().map(|it| it.as_constant().cloned());
        let (Some(column), Some(path)) = (column, path.collect()) else {
            return Err(Error::new("this expression cannot be indexed")
                .expected("a column, or a JSON path that ends with ->>")
                .at(self.locate(expr)));
        };
        let column = table.column(&column.name)?;
        Ok(Field { column, path })
    }

    /// Checks the name of a new index, or derives one from its table and its key.
    fn index_name(&self, table: &Table, name: Option<&Ident>, parts: &[KeyPart]) -> Result<String> {
        let is_taken = |name: &str| {
            let mut own = table.indexes.iter();
            self.catalog.index(name).is_some() || own.any(|it| is_same_name(&it.name, name))
        };
        if let Some(name) = name {
            if is_taken(&name.value) {
                already_exists(ObjectKind::Index, name, false)?;
            }
            return Ok(name.value.clone());
        }
        let mut words = vec![table.name.clone()];
        for KeyPart { field, .. } in parts {
            words.push(table.columns[field.column].name.clone());
            words.extend(field.path.iter().map(ToString::to_string));
        }
        let plain = words.join("_");
        let numbered = (2..).map(|number| format!("{plain}_{number}"));
        let mut names = [plain.clone()].into_iter().chain(numbered);
        Ok(names.find(|name| !is_taken(name)).expect("a free name"))
    }

    pub(super) fn create_view(
        mut self,
        create: &'a CreateView,
        options: &Options,
    ) -> Result<Command> {
        let name = &create.name;
        if let Some(kind) = self.kind_of(&name.value) {
            return already_exists(kind, name, create.may_exist);
        }
        // This leaves room for the query that will read the view.
        let mut rows = self.below(10, |binder| binder.query(&create.query))?;
        rename(&mut rows.names, &create.columns)?;
        let columns = self.result_columns(&rows, name)?;
        let (sources, source_widths) = self.sources.into_iter().unzip();
        let definition = Definition {
            query: self.source.text(&(create.query_start..usize::MAX)),
            columns: rows.names,
            sources,
            source_widths,
        };
        if !create.is_materialised {
            if let Some(setting) = create.settings.first() {
                let error = Error::new("a view that is not materialised has no settings");
                let error = error.help("Use CREATE MATERIALIZED VIEW to store its rows.");
                return Err(error.at(setting.name.range()));
            }
            let name = name.value.clone();
            return Ok(Command::CreateView(View { name, definition }));
        }
        let mut table = Table::new(&name.value, columns, options.layout, options.engine);
        table.materialised = Some(Materialised {
            definition,
            is_kept_on_write: false,
        });
        apply_settings(&mut table, &create.settings)?;
        let mut settings = create.settings.iter();
        if !settings.any(|it| is_same_name(&it.name.value, "engine"))
            && matches!(&table.materialised, Some(view) if view.is_kept_on_write)
            && let Some(source) = self.state.first_table
        {
            // A write and the view's update can be atomic only within one engine.
            table.engine = source.engine;
        }
        Ok(Command::CreateMaterialisedView(table))
    }

    pub(super) fn refresh(&self, name: &Ident) -> Result<Command> {
        self.expect_kind(ObjectKind::MaterialisedView, name)?;
        Ok(Command::Refresh(self.stored_table(name)?))
    }

    pub(super) fn vacuum(&self, name: Option<&Ident>) -> Result<Command> {
        let table = name.map(|name| self.stored_table(name)).transpose()?;
        Ok(Command::Vacuum(table))
    }

    pub(super) fn drop_object(&self, object: &DropObject) -> Result<Command> {
        let name = &object.name;
        match self.expect_kind(object.kind, name) {
            Err(error) if object.may_be_missing && error.unknown.is_some() => {
                return Ok(Command::Nothing(error.message.clone()));
            }
            other => other?,
        }
        Ok(match object.kind {
            ObjectKind::Index => Command::DropIndex(name.value.clone()),
            ObjectKind::View => Command::DropView(name.value.clone()),
            ObjectKind::Table | ObjectKind::MaterialisedView => {
                Command::DropTable(self.stored_table(name)?)
            }
        })
    }

    /// Returns a table or a materialised view.
    fn stored_table(&self, name: &Ident) -> Result<Arc<Table>> {
        match self.catalog.table(&name.value) {
            Ok(table) => Ok(table.clone()),
            Err(_) => self.writable_table(name),
        }
    }

    /// Returns the kind of the table or view that has a name, if there is one.
    fn kind_of(&self, name: &str) -> Option<ObjectKind> {
        let is_named = |table: &&Table| is_same_name(&table.name, name);
        match self.catalog.tables().find(is_named) {
            Some(table) if table.materialised.is_some() => Some(ObjectKind::MaterialisedView),
            Some(_) => Some(ObjectKind::Table),
            None => self.catalog.view(name).map(|_| ObjectKind::View),
        }
    }

    fn expect_kind(&self, kind: ObjectKind, name: &Ident) -> Result<()> {
        let (catalog, text) = (self.catalog, &name.value);
        let error = match (kind, self.kind_of(text)) {
            (ObjectKind::Index, _) if catalog.index(text).is_some() => return Ok(()),
            (ObjectKind::Index, _) => {
                let indexes = catalog.tables().flat_map(|table| &table.indexes);
                Error::unknown(noun(kind), text, indexes.map(|it| it.name.as_str()))
            }
            (_, Some(found)) if found == kind => return Ok(()),
            (_, Some(found)) => Error::new(format!("`{text}` is a {}", noun(found)))
                .expected(format!("a {}", noun(kind))),
            (_, None) => {
                let tables = catalog.tables().map(|table| table.name.as_str());
                let names = tables.chain(catalog.views().map(|view| view.name.as_str()));
                Error::unknown(noun(kind), text, names)
            }
        };
        Err(error.at(name.range()))
    }
}

/// Returns the positions of columns, none of which may be named twice.
pub(super) fn positions<'n>(
    table: &Table,
    names: impl IntoIterator<Item = &'n Ident>,
) -> Result<Vec<usize>> {
    let mut positions = Vec::new();
    for name in names {
        let position = table.column(&name.value);
        let position = position.map_err(|error| error.at(name.range()))?;
        if positions.contains(&position) {
            let error = Error::new(format!("the column `{}` is named twice", name.value));
            return Err(error.at(name.range()));
        }
        positions.push(position);
    }
    Ok(positions)
}

fn foreign_key(columns: Vec<usize>, parent: &Table, key: &[Ident]) -> Result<ForeignKey> {
    let mut parent_columns = positions(parent, key)?;
    if key.is_empty() {
        parent_columns.clone_from(&parent.primary_key);
    }
    let is_key = |key: &[usize]| {
        key.len() == parent_columns.len() && key.iter().all(|it| parent_columns.contains(it))
    };
    let is_unique_on_key = |index: &Index| {
        let fields = || index.parts.iter().map(|part| &part.field);
        let columns: Vec<usize> = fields().map(|field| field.column).collect();
        index.is_unique && fields().all(|field| field.path.is_empty()) && is_key(&columns)
    };
    let has_key = is_key(&parent.primary_key) || parent.indexes.iter().any(is_unique_on_key);
    if parent_columns.is_empty() || !has_key {
        let error = format!("the reference does not name a key of `{}`", parent.name);
        return Err(Error::new(error).expected("its primary key or a unique key"));
    }
    if parent_columns.len() != columns.len() {
        let found = counted(parent_columns.len(), "column");
        let error = Error::new(format!("the key of `{}` has {found}", parent.name));
        return Err(error.expected(format!("{}, as in the foreign key", columns.len())));
    }
    Ok(ForeignKey {
        columns,
        parent: parent.name.clone(),
        parent_columns,
    })
}

fn apply_settings(table: &mut Table, settings: &[Setting]) -> Result<()> {
    let mut seen = Vec::new();
    for Setting { name, value } in settings {
        let refresh = table.materialised.as_ref().map(|_| "refresh");
        let known = ["layout", "engine", "sort"].into_iter().chain(refresh);
        let setting = choose("setting", name, known.map(|it| (it, it)))?;
        if seen.contains(&setting) {
            return Err(Error::new(format!("`{setting}` is set twice")).at(name.range()));
        }
        seen.push(setting);
        match (setting, &mut table.materialised) {
            ("layout", _) => {
                let layouts = Layout::ALL.iter().map(|it| (it.name(), *it));
                table.layout = choose("layout", value, layouts)?;
            }
            ("engine", _) => {
                let engines = TableEngine::all().map(|it| (it.name(), it));
                table.engine = choose("engine", value, engines)?;
            }
            ("refresh", Some(view)) => {
                let modes = [("manual", false), ("write", true)];
                view.is_kept_on_write = choose("refresh mode", value, modes)?;
            }
            _ => {
                let names = value.value.split(',');
                let names = names.map(|it| Ident::with_span(value.span, it.trim()));
                table.sort_key = positions(table, &names.collect::<Vec<_>>())?;
            }
        }
    }
    Ok(())
}

/// Returns the choice that has a name. `kind` is a noun.
fn choose<T>(
    kind: &str,
    name: &Ident,
    choices: impl IntoIterator<Item = (&'static str, T)>,
) -> Result<T> {
    let mut known = Vec::new();
    for (own_name, choice) in choices {
        if is_same_name(own_name, &name.value) {
            return Ok(choice);
        }
        known.push(own_name);
    }
    let expected = format!("one of {}", known.join(", "));
    let error = Error::unknown(kind, &name.value, known);
    Err(error.expected(expected).at(name.range()))
}

fn already_exists(kind: ObjectKind, name: &Ident, may_exist: bool) -> Result<Command> {
    let message = format!("the {} `{}` already exists", noun(kind), name.value);
    if may_exist {
        return Ok(Command::Nothing(message));
    }
    let error = Error::new(message).help("Choose another name, or drop it first.");
    Err(error.at(name.range()))
}

fn noun(kind: ObjectKind) -> &'static str {
    match kind {
        ObjectKind::Table => "table",
        ObjectKind::View => "view",
        ObjectKind::MaterialisedView => "materialised view",
        ObjectKind::Index => "index",
    }
}
