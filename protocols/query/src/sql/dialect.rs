//! The choices that `sqlparser` leaves to a dialect: reserved words, precedence and optional syntax.

use sqlparser::ast::{Expr, UnaryOperator};
use sqlparser::dialect::{Dialect, GenericDialect, Precedence};
use sqlparser::keywords::{Keyword, RESERVED_FOR_COLUMN_ALIAS, RESERVED_FOR_TABLE_ALIAS};
use sqlparser::parser::{Parser, ParserError};
use sqlparser::tokenizer::Token;

#[derive(Debug)]
pub(super) struct Seedbed;

// Operators that bind tighter than `=`, on the scale of `Dialect::prec_value`.
pub(super) const INEQUALITY: u8 = 21;
const CONCATENATION: u8 = 45;
const JSON_ARROW: u8 = 46;

/// Returns whether a word must be quoted to be a name.
pub(super) fn is_reserved(keyword: Keyword) -> bool {
    use Keyword::*;
    #[rustfmt::skip]
    const RESERVED: &[Keyword] = &[
        ALL, ALTER, AND, AS, BETWEEN, CASE, CHECK, CREATE, DEFAULT, DELETE, DISTINCT, DROP, ELSE,
        EXCEPT, EXISTS, FALSE, FROM, GROUP, HAVING, IN, INSERT, INTERSECT, INTO, IS, JOIN, LIMIT,
        NOT, NULL, ON, OR, ORDER, SELECT, SET, TABLE, THEN, TRUE, UNION, UPDATE, USING, VALUES,
        WHEN, WHERE, WITH,
    ];
    RESERVED.contains(&keyword)
}

impl Dialect for Seedbed {
    fn is_identifier_start(&self, c: char) -> bool {
        c.is_alphabetic() || c == '_'
    }

    fn is_identifier_part(&self, c: char) -> bool {
        c.is_alphanumeric() || c == '_'
    }

    /// Parses the common operands. By default the parser accepts any keyword as a column's name,
    /// and first tries to read every operand as a type.
    fn parse_prefix(&self, parser: &mut Parser) -> Option<Result<Expr, ParserError>> {
        let [first, second] = parser.peek_tokens_ref();
        match (&first.token, &second.token) {
            (Token::Number(..) | Token::SingleQuotedString(_), _) => Some(literal(parser)),
            (Token::Minus | Token::Plus, _) => Some(signed(parser)),
            (Token::Word(word), next) => match (word.keyword, next) {
                (Keyword::NULL | Keyword::TRUE | Keyword::FALSE, _) => Some(literal(parser)),
                (Keyword::CASE | Keyword::EXISTS | Keyword::NOT, _) => None,
                (keyword, _) if is_reserved(keyword) => {
                    Some(parser.expected_ref("an expression", first))
                }
                (Keyword::CURRENT_DATE | Keyword::CURRENT_TIME | Keyword::CURRENT_TIMESTAMP, _)
                | (_, Token::LParen | Token::SingleQuotedString(_) | Token::Number(..)) => None,
                _ => Some(parser.parse_identifier().map(Expr::Identifier)),
            },
            _ => None,
        }
    }

    fn get_next_precedence(&self, parser: &Parser) -> Option<Result<u8, ParserError>> {
        Some(Ok(match parser.peek_token_ref().token {
            Token::Lt | Token::LtEq | Token::Gt | Token::GtEq => INEQUALITY,
            Token::StringConcat => CONCATENATION,
            Token::Arrow | Token::LongArrow => JSON_ARROW,
            _ => return None,
        }))
    }

    fn prec_value(&self, precedence: Precedence) -> u8 {
        GenericDialect.prec_value(match precedence {
            Precedence::Is | Precedence::Like => Precedence::Eq,
            other => other,
        })
    }

    /// Without this, an error inside `CASE` or `CAST` makes the parser read the word as a name.
    fn is_reserved_for_identifier(&self, keyword: Keyword) -> bool {
        is_reserved(keyword) || keyword == Keyword::CAST
    }

    fn is_table_factor(&self, keyword: &Keyword, _: &mut Parser) -> bool {
        !is_reserved(*keyword)
    }

    fn is_column_alias(&self, keyword: &Keyword, parser: &mut Parser) -> bool {
        // SQLite's operator `ISNULL` must not be taken for an alias.
        let word = parser.get_current_token().to_string();
        !is_reserved(*keyword)
            && !RESERVED_FOR_COLUMN_ALIAS.contains(keyword)
            && !word.eq_ignore_ascii_case("isnull")
    }

    fn is_table_alias(&self, keyword: &Keyword, _: &mut Parser) -> bool {
        !is_reserved(*keyword)
            && !RESERVED_FOR_TABLE_ALIAS.contains(keyword)
            && *keyword != Keyword::INDEXED
    }

    fn supports_comma_separated_trim(&self) -> bool {
        true
    }

    fn supports_filter_during_aggregation(&self) -> bool {
        true
    }

    fn supports_group_by_expr(&self) -> bool {
        true
    }

    fn supports_in_empty_list(&self) -> bool {
        true
    }

    fn supports_is_operator(&self) -> bool {
        true
    }

    fn supports_limit_comma(&self) -> bool {
        true
    }

    fn supports_notnull_operator(&self) -> bool {
        true
    }
}

fn literal(parser: &mut Parser) -> Result<Expr, ParserError> {
    parser.parse_value().map(Expr::Value)
}

/// Parses a sign and its operand. A sign binds tighter than `||`, and is part of a number.
fn signed(parser: &mut Parser) -> Result<Expr, ParserError> {
    let op = match parser.next_token().token {
        Token::Minus => UnaryOperator::Minus,
        _ => UnaryOperator::Plus,
    };
    let expr = Box::new(match parser.peek_token_ref().token {
        Token::Number(..) => literal(parser)?,
        _ => parser.parse_subexpr(CONCATENATION)?,
    });
    Ok(Expr::UnaryOp { op, expr })
}
