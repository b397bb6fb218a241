//! Operators and subqueries.
//!
//! Some operators, such as `BETWEEN`, become expressions that use an operand twice. The operand is
//! then translated twice, so that a subquery in it gets its own variables each time.

use std::ops::Range;

use sqlparser::ast::{self, BinaryOperator, InTarget, UnaryOperator};

use super::binder::{Binder, counted};
use super::errors::unsupported;
use super::source::Located;
use super::types::literal;
use crate::plan::{Arithmetic, Comparison, Expr, Function, Subquery, SubqueryKind};
use crate::{Error, Result, Value, exec};

/// The words that start the expressions which the parser accepts and Seedbed does not.
#[rustfmt::skip]
const OTHER_EXPRESSIONS: &[&str] = &[
    "COLLATE", "ILIKE", "SIMILAR TO", "REGEXP", "RLIKE", "AT TIME ZONE", "MEMBER OF", "EXTRACT",
    "CONVERT", "OVERLAY", "CEIL", "FLOOR", "POSITION", "INTERVAL", "TRY_CAST", "SAFE_CAST", "ARRAY",
    "[", "{", ":",
];

impl<'a> Binder<'a> {
    pub(super) fn expr(&mut self, expr: &'a ast::Expr) -> Result<Expr> {
        let expr = self.pieces.expr(expr);
        self.below(1, |binder| match expr {
            ast::Expr::Identifier(name) => binder.column(std::slice::from_ref(name)),
            ast::Expr::CompoundIdentifier(path) => binder.column(path),
            ast::Expr::Value(value) => {
                binder.position = value.span.range();
                literal(value, "").map(Expr::Constant)
            }
            ast::Expr::BinaryOp { left, op, right } => binder.binary(left, op, right),
            ast::Expr::UnaryOp { op, expr } => binder.unary(*op, expr),
            ast::Expr::Function(call) => binder.function(call),
            _ => binder.predicate(expr),
        })
    }

    pub(super) fn exprs(
        &mut self,
        exprs: impl IntoIterator<Item = &'a ast::Expr>,
    ) -> Result<Vec<Expr>> {
        exprs.into_iter().map(|expr| self.expr(expr)).collect()
    }

    /// Evaluates an expression that may not depend on any row.
    pub(super) fn constant(&mut self, expr: &'a ast::Expr, clause: &'static str) -> Result<Value> {
        let value = self.over_rows(clause, &[], |binder| binder.expr(expr))?;
        exec::constant(&value).ok_or_else(|| {
            let error = Error::new(format!("{clause} cannot depend on a query"));
            error.expected("a constant").at(self.locate(expr))
        })
    }

    /// Returns the position of the first operand of an expression, or of a token nearby.
    pub(super) fn locate(&self, mut expr: &ast::Expr) -> Range<usize> {
        loop {
            expr = match expr {
                ast::Expr::Identifier(name) => return name.range(),
                ast::Expr::CompoundIdentifier(path) => {
                    return path[0].range().start..path[path.len() - 1].range().end;
                }
                ast::Expr::Value(value) => return value.span.range(),
                ast::Expr::BinaryOp { left: expr, .. }
                | ast::Expr::UnaryOp { expr, .. }
                | ast::Expr::Cast { expr, .. } => expr,
                ast::Expr::Tuple(list) if !list.is_empty() => &list[0],
                _ => return self.position.clone(),
            }
        }
    }

    fn unary(&mut self, operator: UnaryOperator, operand: &'a ast::Expr) -> Result<Expr> {
        match (operator, operand) {
            (UnaryOperator::Minus, ast::Expr::Value(value))
                if matches!(value.value, ast::Value::Number(..)) =>
            {
                self.position = value.span.range();
                literal(value, "-").map(Expr::Constant)
            }
            (UnaryOperator::Minus, _) => {
                let zero = Expr::Constant(Value::Integer(0));
                Ok(zero.arithmetic(Arithmetic::Subtract, self.number(operand)?))
            }
            (UnaryOperator::Plus, _) => self.expr(operand),
            (UnaryOperator::Not, _) => Ok(not_if(true, self.expr(operand)?)),
            _ => Err(self.source.refuse(&self.position, &operator.to_string())),
        }
    }

    fn binary(
        &mut self,
        left: &'a ast::Expr,
        operator: &BinaryOperator,
        right: &'a ast::Expr,
    ) -> Result<Expr> {
        use BinaryOperator as Is;
        let arithmetic = match operator {
            Is::Plus => Arithmetic::Add,
            Is::Minus => Arithmetic::Subtract,
            Is::Multiply => Arithmetic::Multiply,
            Is::Divide => Arithmetic::Divide,
            Is::Modulo => Arithmetic::Remainder,
            Is::Eq => return self.compare(left, Comparison::Equal, right),
            Is::NotEq => return self.compare(left, Comparison::NotEqual, right),
            Is::Lt => return self.compare(left, Comparison::Less, right),
            Is::LtEq => return self.compare(left, Comparison::LessOrEqual, right),
            Is::Gt => return self.compare(left, Comparison::Greater, right),
            Is::GtEq => return self.compare(left, Comparison::GreaterOrEqual, right),
            Is::Is | Is::IsNot => return self.is_same(left, right, *operator == Is::IsNot),
            Is::And => return self.chain(left, operator, right).map(Expr::And),
            Is::Or => return self.chain(left, operator, right).map(Expr::Or),
            Is::StringConcat => return self.call(Function::Concat, [left, right]),
            Is::Arrow => return self.json_path(left, Function::JsonAt, right),
            Is::LongArrow => return self.json_path(left, Function::JsonScalarAt, right),
            _ => {
                return Err(self
                    .source
                    .refuse(&self.locate(left), &operator.to_string()));
            }
        };
        let (left, position) = (self.expr(left)?, self.position.clone());
        let right = self.number(right)?;
        self.check_is_number(&left, position)?;
        Ok(left.arithmetic(arithmetic, right))
    }

    fn number(&mut self, operand: &'a ast::Expr) -> Result<Expr> {
        let number = self.expr(operand)?;
        self.check_is_number(&number, self.position.clone())?;
        Ok(number)
    }

    /// Translates the operands of a chain of `AND` or `OR`, without recursing along the chain.
    fn chain(
        &mut self,
        left: &'a ast::Expr,
        operator: &BinaryOperator,
        right: &'a ast::Expr,
    ) -> Result<Vec<Expr>> {
        let (mut pending, mut operands) = (vec![right, left], Vec::new());
        while let Some(expr) = pending.pop() {
            match self.pieces.expr(expr) {
                ast::Expr::BinaryOp { left, op, right } if op == operator => {
                    pending.extend([&**right, &**left]);
                }
                _ => operands.push(self.expr(expr)?),
            }
        }
        Ok(operands)
    }

    fn compare(
        &mut self,
        left: &'a ast::Expr,
        comparison: Comparison,
        right: &'a ast::Expr,
    ) -> Result<Expr> {
        let (mut left, mut right) = (self.expr(left)?, self.expr(right)?);
        self.adapt_literal(&mut left, &right);
        self.adapt_literal(&mut right, &left);
        self.check_are_comparable([&left, &right], self.position.clone())?;
        Ok(left.compare(comparison, right))
    }

    /// Translates `IS [NOT] DISTINCT FROM`, for which NULL equals NULL.
    fn is_same(
        &mut self,
        left: &'a ast::Expr,
        right: &'a ast::Expr,
        is_negated: bool,
    ) -> Result<Expr> {
        self.below(3, |binder| {
            let are_equal = binder.compare(left, Comparison::Equal, right)?;
            let are_null = Expr::And(vec![binder.is_null(left)?, binder.is_null(right)?]);
            let is_same = Expr::Call(Function::Coalesce, vec![are_equal, are_null]);
            Ok(not_if(is_negated, is_same))
        })
    }

    fn is_null(&mut self, operand: &'a ast::Expr) -> Result<Expr> {
        Ok(Expr::IsNull(Box::new(self.expr(operand)?)))
    }

    /// Translates an expression that is written with keywords and gives a truth value.
    fn predicate(&mut self, expr: &'a ast::Expr) -> Result<Expr> {
        use ast::Expr as Is;
        let (predicate, is_negated) = match expr {
            Is::IsNull(operand) => (self.is_null(operand), false),
            Is::IsNotNull(operand) => (self.is_null(operand), true),
            Is::IsTrue(operand) => (self.has_truth(operand, true), false),
            Is::IsNotTrue(operand) => (self.has_truth(operand, true), true),
            Is::IsFalse(operand) => (self.has_truth(operand, false), false),
            Is::IsNotFalse(operand) => (self.has_truth(operand, false), true),
            Is::IsDistinctFrom(left, right) => return self.is_same(left, right, true),
            Is::IsNotDistinctFrom(left, right) => return self.is_same(left, right, false),
            Is::Between {
                expr,
                negated,
                low,
                high,
            } => (self.between(expr, low, high), *negated),
            Is::In {
                expr,
                target,
                negated,
                global: false,
            } => (self.below(1, |it| it.is_in(expr, target)), *negated),
            Is::Like {
                negated,
                any: false,
                expr,
                pattern,
                escape_char,
            } => (self.like(expr, pattern, escape_char.as_deref()), *negated),
            Is::Exists { subquery, negated } => {
                (self.subquery(SubqueryKind::Exists, subquery), *negated)
            }
            _ => return self.special_form(expr),
        };
        Ok(not_if(is_negated, predicate?))
    }

    fn special_form(&mut self, expr: &'a ast::Expr) -> Result<Expr> {
        use ast::Expr as Is;
        let phrases = match expr {
            Is::Subquery(query) => return self.subquery(SubqueryKind::Scalar, query),
            Is::Case {
                case_token: _,
                end_token: _,
                operand,
                conditions,
                else_result,
            } => return self.case(operand.as_deref(), conditions, else_result.as_deref()),
            Is::Cast {
                kind: ast::CastKind::Cast | ast::CastKind::DoubleColon,
                expr,
                data_type,
                format: None,
            } => {
                let operand = self.expr(expr)?;
                let kind = self.data_type(data_type)?;
                return Ok(Expr::Call(Function::Cast(kind), vec![operand]));
            }
            Is::TypedString(text) => return self.typed_literal(text).map(Expr::Constant),
            Is::Substring {
                expr,
                substring_from: Some(start),
                substring_for,
                special: _,
                shorthand: _,
            } => {
                let arguments = [expr, start].into_iter().chain(substring_for);
                return self.call(Function::Substr, arguments.map(|it| &**it));
            }
            Is::Trim {
                trim_where: None | Some(ast::TrimWhereField::Both),
                trim_what,
                expr,
                trim_characters,
            } if trim_characters.as_ref().is_none_or(|it| it.len() == 1) => {
                let arguments = [&**expr].into_iter().chain(trim_what.as_deref());
                let characters = trim_characters.iter().flatten();
                return self.call(Function::Trim, arguments.chain(characters));
            }
            Is::Substring { expr, .. }
            | Is::Trim {
                expr,
                trim_where: None,
                ..
            } => {
                let error = Error::new("this call has the wrong number of arguments");
                let error = error.expected("substr(text, start[, length]) or trim(text[, set])");
                return Err(error.at(self.locate(expr)));
            }
            Is::Tuple(_) => return Err(unsupported("a row of values").at(self.locate(expr))),
            Is::Trim { .. } => &["LEADING", "TRAILING"],
            Is::AnyOp { .. } | Is::Like { .. } => &["ANY", "SOME"][..],
            Is::AllOp { left, .. } => return Err(self.source.refuse(&self.locate(left), "ALL")),
            _ => OTHER_EXPRESSIONS,
        };
        Err(self.source.refuse_one_of(&self.position, phrases))
    }

    /// Translates `IS TRUE` or `IS FALSE`, which are never NULL.
    fn has_truth(&mut self, operand: &'a ast::Expr, truth: bool) -> Result<Expr> {
        let [yes, no] = [true, false].map(|it| Expr::Constant(Value::Boolean(it)));
        let condition = not_if(!truth, self.below(2, |it| it.expr(operand))?);
        Ok(Expr::Case(vec![(condition, yes)], Box::new(no)))
    }

    fn between(
        &mut self,
        operand: &'a ast::Expr,
        low: &'a ast::Expr,
        high: &'a ast::Expr,
    ) -> Result<Expr> {
        self.below(2, |binder| {
            Ok(Expr::And(vec![
                binder.compare(operand, Comparison::GreaterOrEqual, low)?,
                binder.compare(operand, Comparison::LessOrEqual, high)?,
            ]))
        })
    }

    fn is_in(&mut self, operand: &'a ast::Expr, target: &'a InTarget) -> Result<Expr> {
        let operand = self.expr(operand)?;
        match target {
            // Nothing is in an empty list, not even NULL.
            InTarget::List(list) if list.is_empty() => Ok(Expr::Constant(Value::Boolean(false))),
            InTarget::List(list) => {
                let mut list = self.exprs(list)?;
                for item in &mut list {
                    self.adapt_literal(item, &operand);
                }
                Ok(Expr::In(Box::new(operand), list))
            }
            InTarget::Subquery(query) => self.subquery(SubqueryKind::In(operand), query),
            InTarget::Unnest(_) | InTarget::Table { .. } => {
                Err(self.source.refuse(&self.position, "IN UNNEST"))
            }
        }
    }

    fn case(
        &mut self,
        operand: Option<&'a ast::Expr>,
        conditions: &'a [ast::CaseWhen],
        otherwise: Option<&'a ast::Expr>,
    ) -> Result<Expr> {
        let mut branches = Vec::new();
        for ast::CaseWhen { condition, result } in conditions {
            let condition = match operand {
                Some(operand) => {
                    self.below(1, |it| it.compare(operand, Comparison::Equal, condition))?
                }
                None => self.expr(condition)?,
            };
            branches.push((condition, self.expr(result)?));
        }
        let otherwise = otherwise.map_or(Ok(Expr::Constant(Value::Null)), |it| self.expr(it))?;
        Ok(Expr::Case(branches, Box::new(otherwise)))
    }

    fn subquery(&mut self, mut kind: SubqueryKind, query: &'a ast::Query) -> Result<Expr> {
        let rows = self.query(query)?;
        if kind != SubqueryKind::Exists && rows.names.len() != 1 {
            let start = query.body.as_select().map(|it| it.select_token.0.range());
            let found = counted(rows.names.len(), "column");
            let error = Error::new(format!("this subquery has {found}")).expected("one");
            return Err(error.at(start.unwrap_or(self.position.clone())));
        }
        if let SubqueryKind::In(operand) = &mut kind {
            let column = Expr::Variable(rows.plan.outputs()[0]);
            self.adapt_literal(operand, &column);
            self.check_are_comparable([operand, &column], self.position.clone())?;
        }
        let plan = rows.plan;
        Ok(Expr::Subquery(Box::new(Subquery { kind, plan })))
    }
}

fn not_if(is_negated: bool, expr: Expr) -> Expr {
    if is_negated {
        Expr::Not(Box::new(expr))
    } else {
        expr
    }
}
