//! Function calls, `LIKE` and JSON paths.

use std::ops::{Range, RangeInclusive};

use sqlparser::ast::{self, FunctionArg, FunctionArgExpr, FunctionArguments};

use super::binder::{Binder, counted, simple_name};
use super::errors::unsupported;
use super::source::Located;
use crate::catalog::is_same_name;
use crate::plan::{Aggregate, AggregateKind, Expr, Function};
use crate::store::text::TextQuery;
use crate::{Error, Result, Value};

#[derive(Clone, Copy)]
enum Callee {
    Scalar(Function),
    Aggregate(AggregateKind),
    Grouping,
}

/// The name of each function and the numbers of arguments that it takes.
const FUNCTIONS: &[(&str, Callee, RangeInclusive<usize>)] = &[
    ("abs", Callee::Scalar(Function::Abs), 1..=1),
    ("round", Callee::Scalar(Function::Round), 1..=2),
    ("coalesce", Callee::Scalar(Function::Coalesce), 2..=1_000),
    ("nullif", Callee::Scalar(Function::NullIf), 2..=2),
    ("length", Callee::Scalar(Function::Length), 1..=1),
    ("substr", Callee::Scalar(Function::Substr), 2..=3),
    ("lower", Callee::Scalar(Function::Lower), 1..=1),
    ("upper", Callee::Scalar(Function::Upper), 1..=1),
    ("trim", Callee::Scalar(Function::Trim), 1..=2),
    ("replace", Callee::Scalar(Function::Replace), 3..=3),
    ("instr", Callee::Scalar(Function::Instr), 2..=2),
    ("strftime", Callee::Scalar(Function::Strftime), 2..=2),
    ("matches", Callee::Scalar(Function::Matches), 2..=2),
    ("count", Callee::Aggregate(AggregateKind::Count), 1..=1),
    ("sum", Callee::Aggregate(AggregateKind::Sum), 1..=1),
    ("avg", Callee::Aggregate(AggregateKind::Average), 1..=1),
    ("min", Callee::Aggregate(AggregateKind::Min), 1..=1),
    ("max", Callee::Aggregate(AggregateKind::Max), 1..=1),
    ("grouping", Callee::Grouping, 1..=8),
];

impl<'a> Binder<'a> {
    pub(super) fn function(&mut self, call: &'a ast::Function) -> Result<Expr> {
        let name = simple_name(&call.name)?;
        self.position = name.range();
        let list = self.argument_list(call)?;
        let mut functions = FUNCTIONS.iter();
        let Some((name, callee, counts)) = functions.find(|it| is_same_name(it.0, &name.value))
        else {
            let known = FUNCTIONS.iter().map(|(name, ..)| *name);
            return Err(Error::unknown("function", &name.value, known).at(name.range()));
        };
        let range = self.source.call(&self.position);
        check_count(name, list.args.len(), counts).map_err(|error| error.at(range.clone()))?;
        let is_distinct = list.duplicate_treatment == Some(ast::DuplicateTreatment::Distinct);
        let mut arguments = Vec::new();
        for argument in &list.args {
            match argument {
                FunctionArg::Unnamed(FunctionArgExpr::Expr(expr)) => arguments.push(expr),
                FunctionArg::Unnamed(FunctionArgExpr::Wildcard)
                    if *name == "count" && !is_distinct => {}
                FunctionArg::Unnamed(_) => {
                    let error = Error::new("`*` is an argument only in count(*)");
                    return Err(error.expected("an expression").at(range));
                }
                _ => return Err(unsupported("a named argument").at(range)),
            }
        }
        match *callee {
            Callee::Aggregate(kind) => {
                let aggregate = Aggregate {
                    kind,
                    argument: Expr::Constant(Value::Integer(1)),
                    is_distinct,
                };
                self.aggregate(aggregate, arguments.pop(), &range)
            }
            _ if is_distinct => Err(Error::new(format!(
                "`{name}` is not an aggregate, so it takes no DISTINCT"
            ))
            .at(range)),
            Callee::Grouping => self.grouping_bits(&arguments, &range),
            Callee::Scalar(function) => {
                let call = self.call(function, arguments.iter().copied())?;
                if let Expr::Call(_, values) = &call
                    && let Some(Expr::Constant(Value::Text(text))) = values.get(1)
                {
                    self.check_second_argument(function, text, self.locate(arguments[1]))?;
                }
                Ok(call)
            }
        }
    }

    fn argument_list(&self, call: &'a ast::Function) -> Result<&'a ast::FunctionArgumentList> {
        let ast::Function {
            name,
            uses_odbc_syntax,
            parameters,
            args,
            within_group,
            filter,
            null_treatment,
            over,
        } = call;
        let list = match args {
            FunctionArguments::List(list) if matches!(parameters, FunctionArguments::None) => list,
            _ => {
                let name = name.to_string().to_uppercase();
                return Err(self.source.refuse(&self.position, &name));
            }
        };
        let others = [
            (over.is_some(), "OVER"),
            (filter.is_some(), "FILTER"),
            (!within_group.is_empty(), "WITHIN GROUP"),
            (null_treatment.is_some(), "NULLS"),
            (*uses_odbc_syntax, "{fn}"),
        ];
        self.source.refuse_any(&self.position, &others)?;
        if let Some(clause) = list.clauses.first() {
            let what = match clause {
                ast::FunctionArgumentClause::OrderBy(_) => "ORDER BY inside a call",
                _ => "a clause inside a call",
            };
            return Err(unsupported(what).at(self.position.clone()));
        }
        Ok(list)
    }

    pub(super) fn call(
        &mut self,
        function: Function,
        arguments: impl IntoIterator<Item = &'a ast::Expr>,
    ) -> Result<Expr> {
        Ok(Expr::Call(function, self.exprs(arguments)?))
    }

    /// Reports a literal that would make a function return NULL for every row.
    fn check_second_argument(
        &self,
        function: Function,
        text: &str,
        literal: Range<usize>,
    ) -> Result<()> {
        match function {
            Function::Matches => TextQuery::parse(text).map(drop).map_err(|inner| {
                // The literal has an opening quote, and doubles each quote inside it.
                let in_script = |offset: usize| {
                    literal.start + 1 + offset + text[..offset].matches('\'').count()
                };
                let is_plain = literal.len() == in_script(text.len()) + 1 - literal.start;
                let span = inner.span.clone().filter(|_| is_plain);
                let span = span.map(|span| in_script(span.start)..in_script(span.end));
                inner.moved_to(span.unwrap_or(literal.clone()))
            }),
            Function::Strftime if text.eq_ignore_ascii_case("now") => {
                let help = "Queries have no clock. Write the date as text.";
                Err(unsupported("the time 'now'").help(help).at(literal))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn like(
        &mut self,
        text: &'a ast::Expr,
        pattern: &'a ast::Expr,
        escape: Option<&'a ast::Expr>,
    ) -> Result<Expr> {
        let mut arguments = self.below(1, |binder| binder.exprs([text, pattern]))?;
        if let Some(escape) = escape {
            let value = self.constant(escape, "ESCAPE")?;
            if value.as_text().is_none_or(|text| text.chars().count() != 1) {
                let error = Error::new(format!("{} cannot be an escape", value.literal()));
                return Err(error.expected("one character").at(self.locate(escape)));
            }
            arguments.push(Expr::Constant(value));
        }
        Ok(Expr::Call(Function::Like, arguments))
    }

    /// Translates `->` or `->>`. A chain becomes one call, so that every way of writing a path
    /// matches an index on it.
    pub(super) fn json_path(
        &mut self,
        document: &'a ast::Expr,
        function: Function,
        step: &'a ast::Expr,
    ) -> Result<Expr> {
        let mut arguments = match self.expr(document)? {
            Expr::Call(Function::JsonAt, arguments) => arguments,
            document => vec![document],
        };
        match self.expr(step)? {
            Expr::Constant(Value::Text(path)) if path.starts_with('$') => {
                let steps = parse_path(&path[1..]).ok_or_else(|| {
                    Error::new(format!("`{path}` is not a JSON path"))
                        .expected("names and positions, as in $.jobs[0].title or $.\"first name\"")
                        .at(self.locate(step))
                })?;
                arguments.extend(steps.into_iter().map(Expr::Constant));
            }
            step => arguments.push(step),
        }
        Ok(Expr::Call(function, arguments))
    }
}

fn check_count(name: &str, count: usize, allowed: &RangeInclusive<usize>) -> Result<()> {
    if allowed.contains(&count) {
        return Ok(());
    }
    let found = counted(count, "argument");
    let error = Error::new(format!("`{name}` is called with {found}"));
    Err(error.expected(match (allowed.start(), allowed.end()) {
        (fewest, most) if fewest == most => fewest.to_string(),
        (fewest, most) => format!("{fewest} to {most}"),
    }))
}

/// Parses the part of a JSON path that follows `$`.
fn parse_path(mut path: &str) -> Option<Vec<Value>> {
    let mut steps = Vec::new();
    while !path.is_empty() {
        let step;
        if let Some(rest) = path.strip_prefix('[') {
            (step, path) = rest.split_once(']')?;
            steps.push(Value::Integer(step.parse::<u32>().ok()?.into()));
            continue;
        }
        let rest = path.strip_prefix('.')?;
        (step, path) = match rest.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"')?,
            None => Some(rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len())))
                .filter(|(name, _)| !name.is_empty())?,
        };
        steps.push(Value::text(step));
    }
    Some(steps)
}
