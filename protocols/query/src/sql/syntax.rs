//! The grammar of statements. Queries, expressions and types are parsed by `sqlparser`.

use std::ops::Range;
use std::sync::Arc;

use sqlparser::ast::{DataType, Expr, Ident, Query};
use sqlparser::keywords::Keyword::{self, *};
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::Token;

use super::dialect::{INEQUALITY, is_reserved};
use super::limits;
use super::pieces::Pieces;
use super::source::{Located, Source, keyword};

/// A statement's syntax tree, and the tokens that it refers to.
pub(super) struct Parsed {
    pub(super) source: Source,
    pub(super) pieces: Pieces,
    pub(super) syntax: Syntax,
}

pub(super) enum Syntax {
    Query(Box<Query>),
    Insert(Insert),
    Update(Box<Target>, Vec<(Ident, Expr)>),
    Delete(Box<Target>),
    CreateTable(CreateTable),
    CreateView(CreateView),
    CreateIndex(Box<CreateIndex>),
    AddColumn(Ident, Box<ColumnDefinition>),
    Refresh(Ident),
    DropObject(DropObject),
    Vacuum(Option<Ident>),
}

pub(super) struct Insert {
    pub(super) table: Ident,
    pub(super) columns: Vec<Ident>,
    pub(super) rows: Box<Query>,
}

/// The rows that a statement updates or deletes.
pub(super) struct Target {
    pub(super) table: Ident,
    pub(super) alias: Option<Ident>,
    pub(super) filter: Option<Expr>,
}

pub(super) struct CreateTable {
    pub(super) name: Ident,
    pub(super) may_exist: bool,
    pub(super) columns: Vec<ColumnDefinition>,
    pub(super) constraints: Vec<Constraint>,
    pub(super) settings: Vec<Setting>,
    pub(super) rows: Option<Box<Query>>,
}

pub(super) struct ColumnDefinition {
    pub(super) name: Ident,
    pub(super) kind: Option<DataType>,
    pub(super) is_nullable: bool,
    pub(super) default: Option<Expr>,
    pub(super) constraints: Vec<Constraint>,
}

pub(super) struct Constraint {
    /// The range of the constraint's first word.
    pub(super) start: Range<usize>,
    pub(super) name: Option<Ident>,
    pub(super) columns: Vec<Ident>,
    pub(super) kind: ConstraintKind,
}

pub(super) enum ConstraintKind {
    PrimaryKey,
    Unique,
    References(Ident, Vec<Ident>),
}

/// An item of `WITH (name = 'value', …)`.
pub(super) struct Setting {
    pub(super) name: Ident,
    pub(super) value: Ident,
}

pub(super) struct CreateView {
    pub(super) name: Ident,
    pub(super) may_exist: bool,
    pub(super) is_materialised: bool,
    pub(super) columns: Vec<Ident>,
    pub(super) settings: Vec<Setting>,
    /// The position of the query, which extends to the end of the statement.
    pub(super) query_start: usize,
    pub(super) query: Box<Query>,
}

pub(super) struct CreateIndex {
    pub(super) name: Option<Ident>,
    pub(super) may_exist: bool,
    pub(super) is_unique: bool,
    pub(super) table: Ident,
    pub(super) kind: Option<Ident>,
    /// The indexed values, each with whether it descends.
    pub(super) parts: Vec<(Expr, bool)>,
    pub(super) included: Vec<Ident>,
}

pub(super) struct DropObject {
    pub(super) kind: ObjectKind,
    pub(super) name: Ident,
    pub(super) may_be_missing: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ObjectKind {
    Table,
    View,
    MaterialisedView,
    Index,
}

type Result<T> = std::result::Result<T, ParserError>;

/// Parses one statement, which has no comments and starts at `offset` in its script.
pub(super) fn parse(text: &Arc<str>, offset: usize) -> crate::Result<Parsed> {
    let source = Source::new(text, offset)?;
    limits::check_tokens(&source.tokens)?;
    let (syntax, pieces) = Pieces::parse(&source, |parser| {
        let syntax = statement(parser)?;
        match parser.peek_token_ref().token {
            Token::EOF => Ok(syntax),
            _ => expected(parser, "the end of the statement"),
        }
    })?;
    Ok(Parsed {
        source,
        pieces,
        syntax,
    })
}

fn statement(parser: &mut Parser) -> Result<Syntax> {
    if starts_query(parser, 0) || parser.peek_token_ref().token == Token::LParen {
        return parser.parse_query().map(Syntax::Query);
    }
    let verbs = [INSERT, UPDATE, DELETE, CREATE, ALTER, DROP, REFRESH, VACUUM];
    match parser.parse_one_of_keywords(&verbs) {
        Some(INSERT) => insert(parser),
        Some(UPDATE) => update(parser),
        Some(DELETE) => {
            parser.expect_keyword_is(FROM)?;
            let mut target = target(parser)?;
            target.filter = filter(parser)?;
            Ok(Syntax::Delete(target))
        }
        Some(CREATE) => create(parser),
        Some(ALTER) => {
            parser.expect_keyword_is(TABLE)?;
            let table = name(parser)?;
            parser.expect_keyword_is(ADD)?;
            if !parser.parse_keyword(COLUMN) && starts_constraint(parser) {
                return expected(parser, "a column");
            }
            Ok(Syntax::AddColumn(table, Box::new(column(parser)?)))
        }
        Some(DROP) => Ok(Syntax::DropObject(DropObject {
            kind: object_kind(parser)?,
            may_be_missing: parser.parse_keywords(&[IF, EXISTS]),
            name: name(parser)?,
        })),
        Some(REFRESH) => {
            parser.expect_keywords(&[MATERIALIZED, VIEW])?;
            name(parser).map(Syntax::Refresh)
        }
        Some(_) if parser.peek_token_ref().token == Token::EOF => Ok(Syntax::Vacuum(None)),
        Some(_) => Ok(Syntax::Vacuum(Some(name(parser)?))),
        None => expected(parser, "SELECT, INSERT, UPDATE, DELETE, CREATE or DROP"),
    }
}

fn insert(parser: &mut Parser) -> Result<Syntax> {
    parser.expect_keyword_is(INTO)?;
    let table = name(parser)?;
    let mut columns = Vec::new();
    if !starts_query(parser, 1) {
        columns = optional_list(parser, name)?;
    }
    let rows = parser.parse_query()?;
    Ok(Syntax::Insert(Insert {
        table,
        columns,
        rows,
    }))
}

fn update(parser: &mut Parser) -> Result<Syntax> {
    let mut target = target(parser)?;
    parser.expect_keyword_is(SET)?;
    let assignments = separated(parser, |parser| {
        let column = name(parser)?;
        parser.expect_token(&Token::Eq)?;
        Ok((column, parser.parse_expr()?))
    })?;
    target.filter = filter(parser)?;
    Ok(Syntax::Update(target, assignments))
}

fn target(parser: &mut Parser) -> Result<Box<Target>> {
    let table = name(parser)?;
    let has_alias = parser.parse_keyword(AS)
        || matches!(&parser.peek_token_ref().token, Token::Word(word) if word.keyword == NoKeyword);
    Ok(Box::new(Target {
        table,
        alias: has_alias.then(|| name(parser)).transpose()?,
        filter: None,
    }))
}

fn filter(parser: &mut Parser) -> Result<Option<Expr>> {
    after(parser, WHERE, Parser::parse_expr)
}

fn create(parser: &mut Parser) -> Result<Syntax> {
    let is_unique = parser.parse_keywords(&[UNIQUE, INDEX]);
    let kind = if is_unique {
        ObjectKind::Index
    } else {
        object_kind(parser)?
    };
    let may_exist = parser.parse_keywords(&[IF, NOT, EXISTS]);
    match kind {
        ObjectKind::Table => create_table(parser, may_exist).map(Syntax::CreateTable),
        ObjectKind::View | ObjectKind::MaterialisedView => Ok(Syntax::CreateView(CreateView {
            name: name(parser)?,
            may_exist,
            is_materialised: kind == ObjectKind::MaterialisedView,
            columns: optional_list(parser, name)?,
            settings: settings(parser)?,
            query_start: {
                parser.expect_keyword_is(AS)?;
                parser.peek_token_ref().range().start
            },
            query: parser.parse_query()?,
        })),
        ObjectKind::Index => Ok(Syntax::CreateIndex(Box::new(CreateIndex {
            name: {
                let is_named = may_exist || !parser.peek_keyword(ON);
                is_named.then(|| name(parser)).transpose()?
            },
            may_exist,
            is_unique,
            table: {
                parser.expect_keyword_is(ON)?;
                name(parser)?
            },
            kind: after(parser, USING, name)?,
            parts: list(parser, |parser| {
                Ok((parser.parse_expr()?, parser.parse_asc_desc() == Some(false)))
            })?,
            included: after(parser, INCLUDE, |parser| list(parser, name))?.unwrap_or_default(),
        }))),
    }
}

fn object_kind(parser: &mut Parser) -> Result<ObjectKind> {
    match parser.parse_one_of_keywords(&[TABLE, INDEX, VIEW, MATERIALIZED]) {
        Some(TABLE) => Ok(ObjectKind::Table),
        Some(INDEX) => Ok(ObjectKind::Index),
        Some(VIEW) => Ok(ObjectKind::View),
        Some(_) => {
            parser.expect_keyword_is(VIEW)?;
            Ok(ObjectKind::MaterialisedView)
        }
        None => expected(parser, "TABLE, INDEX, VIEW or MATERIALIZED VIEW"),
    }
}

fn create_table(parser: &mut Parser, may_exist: bool) -> Result<CreateTable> {
    let name = name(parser)?;
    let (mut columns, mut constraints) = (Vec::new(), Vec::new());
    optional_list(parser, |parser| {
        if starts_constraint(parser) {
            constraints.push(constraint(parser, None)?);
        } else {
            columns.push(column(parser)?);
        }
        Ok(())
    })?;
    let settings = settings(parser)?;
    let mut rows = None;
    if columns.is_empty() {
        if !constraints.is_empty() || !parser.parse_keyword(AS) {
            return expected(parser, "a list of columns, or AS and a query");
        }
        rows = Some(parser.parse_query()?);
    }
    Ok(CreateTable {
        name,
        may_exist,
        columns,
        constraints,
        settings,
        rows,
    })
}

fn column(parser: &mut Parser) -> Result<ColumnDefinition> {
    let name = name(parser)?;
    let has_type = matches!(&parser.peek_token_ref().token,
        Token::Word(word) if !is_reserved(word.keyword) && !starts_constraint(parser));
    let mut column = ColumnDefinition {
        name,
        kind: has_type.then(|| parser.parse_data_type()).transpose()?,
        is_nullable: true,
        default: None,
        constraints: Vec::new(),
    };
    loop {
        if parser.parse_keywords(&[NOT, NULL]) {
            column.is_nullable = false;
        } else if column.default.is_none() && parser.parse_keyword(DEFAULT) {
            // A whole expression would include a following `NOT NULL`.
            column.default = Some(parser.parse_subexpr(INEQUALITY)?);
        } else if starts_constraint(parser) {
            let constraint = constraint(parser, Some(&column.name))?;
            column.constraints.push(constraint);
        } else if !parser.parse_keyword(NULL) {
            return Ok(column);
        }
    }
}

fn starts_constraint(parser: &Parser) -> bool {
    match parser.peek_tokens_ref().map(keyword) {
        [CONSTRAINT | UNIQUE | REFERENCES | CHECK, _] => true,
        [first, second] => matches!(first, PRIMARY | FOREIGN) && second == KEY,
    }
}

/// Parses a constraint of a table, or one that follows the definition of a column.
fn constraint(parser: &mut Parser, column: Option<&Ident>) -> Result<Constraint> {
    let start = parser.peek_token_ref().range();
    let own_name = after(parser, CONSTRAINT, name)?;
    let columns = |parser: &mut Parser| match column {
        Some(column) => Ok(vec![column.clone()]),
        None => list(parser, name),
    };
    let (columns, kind) = if parser.parse_keywords(&[PRIMARY, KEY]) {
        (columns(parser)?, ConstraintKind::PrimaryKey)
    } else if parser.parse_keyword(UNIQUE) {
        (columns(parser)?, ConstraintKind::Unique)
    } else if column.is_some() || parser.parse_keywords(&[FOREIGN, KEY]) {
        let columns = columns(parser)?;
        parser.expect_keyword_is(REFERENCES)?;
        let (parent, key) = (name(parser)?, optional_list(parser, name)?);
        (columns, ConstraintKind::References(parent, key))
    } else {
        return expected(parser, "PRIMARY KEY, UNIQUE or FOREIGN KEY");
    };
    Ok(Constraint {
        start,
        name: own_name,
        columns,
        kind,
    })
}

fn settings(parser: &mut Parser) -> Result<Vec<Setting>> {
    let setting = |parser: &mut Parser| {
        let name = name(parser)?;
        parser.expect_token(&Token::Eq)?;
        // This accepts a string as well as a word.
        match parser.peek_token_ref().token {
            Token::Word(_) | Token::SingleQuotedString(_) => {
                let value = parser.parse_identifier()?;
                Ok(Setting { name, value })
            }
            _ => expected(parser, "a value in single quotes"),
        }
    };
    Ok(after(parser, WITH, |parser| list(parser, setting))?.unwrap_or_default())
}

fn name(parser: &mut Parser) -> Result<Ident> {
    match &parser.peek_token_ref().token {
        Token::Word(word) if !is_reserved(word.keyword) && !word.value.is_empty() => {
            parser.parse_identifier()
        }
        _ => expected(parser, "a name"),
    }
}

/// Returns whether a query starts `ahead` tokens from here.
fn starts_query(parser: &Parser, ahead: usize) -> bool {
    let keyword = keyword(parser.peek_nth_token_ref(ahead));
    matches!(keyword, SELECT | WITH | VALUES)
}

/// Parses a keyword and an item, if the keyword is next.
fn after<'p, T>(
    parser: &mut Parser<'p>,
    keyword: Keyword,
    item: impl FnOnce(&mut Parser<'p>) -> Result<T>,
) -> Result<Option<T>> {
    let is_present = parser.parse_keyword(keyword);
    is_present.then(|| item(parser)).transpose()
}

fn separated<T>(
    parser: &mut Parser,
    mut item: impl FnMut(&mut Parser) -> Result<T>,
) -> Result<Vec<T>> {
    let mut items = vec![item(parser)?];
    while parser.consume_token(&Token::Comma) {
        if items.len() == limits::COLUMNS {
            return expected(parser, &format!("at most {} items", limits::COLUMNS));
        }
        items.push(item(parser)?);
    }
    Ok(items)
}

fn list<T>(parser: &mut Parser, item: impl FnMut(&mut Parser) -> Result<T>) -> Result<Vec<T>> {
    parser.expect_token(&Token::LParen)?;
    let items = separated(parser, item)?;
    if !parser.consume_token(&Token::RParen) {
        return expected(parser, "`,` or `)`");
    }
    Ok(items)
}

fn optional_list<T>(
    parser: &mut Parser,
    item: impl FnMut(&mut Parser) -> Result<T>,
) -> Result<Vec<T>> {
    match parser.peek_token_ref().token {
        Token::LParen => list(parser, item),
        _ => Ok(Vec::new()),
    }
}

fn expected<T>(parser: &Parser, what: &str) -> Result<T> {
    parser.expected_ref(what, parser.peek_token_ref())
}
