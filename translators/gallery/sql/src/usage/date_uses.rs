//! The uses of a written date, such as 31.12.2024, in which SQLite is known to treat it as a date.
//!
//! The column has the collation that orders by date, and `rewrite` extends it to `max(day)` and the like. Other expressions
//! over it are plain text.

use super::{DATE_FUNCTIONS, EQUALITIES, ORDERINGS, Query};

/// Their result is one of their arguments, or a cleaned copy, which a date function can still read.
const PASSING_FUNCTIONS: &[&str] = &[
    "min",
    "max",
    "trim",
    "ltrim",
    "rtrim",
    "upper",
    "lower",
    "replace",
    "substr",
    "coalesce",
    "ifnull",
    "nullif",
    "lag",
    "lead",
    "first_value",
    "last_value",
];
const BEFORE_CONDITION: &[&str] = &["select", "where", "having", "on", "when", "and", "or", "not", "(", ","];
const AFTER_EXPRESSION: &[&str] = &[
    "",
    ";",
    ",",
    ")",
    "from",
    "as",
    "and",
    "or",
    "where",
    "group",
    "having",
    "order",
    "limit",
    "then",
    "asc",
    "desc",
    "nulls",
    "rows",
    "union",
    "join",
    "left",
    "inner",
    "cross",
    "else",
    "end",
    "intersect",
    "except",
];

impl Query {
    /// Whether every mention of a column of written dates is known to be right. `dated` has the names of all such columns.
    pub fn treats_as_dates(&self, column: &str, dated: &[String]) -> bool {
        if self.may_order_renamed_copy(column) {
            return false;
        }
        let names = self.names_of(column);
        (0..self.tokens.len()).filter(|at| self.is_named(*at, &names)).all(|at| self.is_date_use(at, dated))
    }

    /// The strings that are compared directly with one of these columns.
    pub fn strings_compared_with(&self, columns: &[String]) -> Vec<&str> {
        (0..self.tokens.len())
            .filter(|at| self.is_string(*at) && self.is_compared_with(*at, columns))
            .map(|at| &self.at(at)[1..])
            .collect()
    }

    /// The strings that are neither read by a date function nor compared directly with one of these columns.
    pub fn strings_apart_from(&self, columns: &[String]) -> Vec<&str> {
        (0..self.tokens.len())
            .filter(|at| self.is_string(*at) && !self.is_read_as_date(*at))
            .filter(|at| !self.is_compared_with(*at, columns))
            .map(|at| &self.at(at)[1..])
            .collect()
    }

    /// Whether that string is compared with the result of `date()` or `datetime()`.
    pub fn compares_with_iso(&self, string: &str) -> bool {
        let places = (0..self.tokens.len()).filter(|at| self.at(*at).strip_prefix('\'') == Some(string));
        places.filter_map(|at| self.compared_with(at)).any(|other| {
            let start = if self.at(other) == ")" { self.context(other).0 } else { other };
            ["date", "datetime"].contains(&self.at(start)) && self.at(start + 1) == "("
        })
    }

    fn is_date_use(&self, at: usize, dated: &[String]) -> bool {
        let before = self.before(at);
        let after = self.at(at + 1);
        let is_alias = ["as", ")", "end"].contains(&before) || self.is_named(at.wrapping_sub(1), dated);
        if is_alias
            || self.is_read_as_date(at)
            || self.is_chosen(at)
            || ["isnull", "notnull"].contains(&after)
        {
            return true;
        }
        if let Some(other) = self.compared_with(at) {
            // Of two columns, the left one decides the collation.
            return other > at || self.is_string(other) || self.is_named(other, dated);
        }
        let ends = AFTER_EXPRESSION.contains(&after) || [",", "from"].contains(&self.at(at + 2));
        match self.context(at).1 {
            "select" | "by" | "returning" => self.starts_item(at) && ends,
            "count" | "using" | "group_concat" | "json_object" => self.is_argument(at),
            _ => false,
        }
    }

    /// Whether the token reaches a date function, perhaps through functions such as `trim`.
    pub(super) fn is_read_as_date(&self, at: usize) -> bool {
        let (mut start, mut function) = self.context(at);
        let mut has_collation = true;
        while PASSING_FUNCTIONS.contains(&function) {
            if !has_collation && ["min", "max"].contains(&function) {
                return false;
            }
            has_collation = false;
            (start, function) = self.context(start);
        }
        let is_joined = self.at(at + 1) == "||";
        DATE_FUNCTIONS.contains(&function) && (self.is_argument(at) || (is_joined && has_collation))
    }

    /// If the token is a whole side of a comparison, the position of the nearest token of the other side.
    pub(super) fn compared_with(&self, at: usize) -> Option<usize> {
        let compares = |word: &str| EQUALITIES.contains(&word) || ORDERINGS.contains(&word) || word == "in";
        let next = at + 1 + usize::from(self.at(at + 1) == "not");
        if BEFORE_CONDITION.contains(&self.before(at)) && compares(self.at(next)) {
            return Some(next + 1);
        }
        let operator = match self.context(at) {
            (start, "in") => start,
            _ if self.before(at) == "and" && self.at(at.wrapping_sub(3)) == "between" => at - 3,
            _ => at.checked_sub(1)?,
        };
        if !compares(self.at(operator)) || !AFTER_EXPRESSION.contains(&self.at(at + 1)) {
            return None;
        }
        operator.checked_sub(1 + usize::from(self.before(operator) == "not"))
    }

    /// The position and name of the nearest function or clause around a token.
    pub(super) fn context(&self, at: usize) -> (usize, &str) {
        let mut depth = 0;
        for earlier in (0..at).rev() {
            match self.at(earlier) {
                ")" => depth += 1,
                "(" if depth == 0 => return (earlier.saturating_sub(1), self.before(earlier)),
                "(" => depth -= 1,
                clause @ ("select" | "from" | "where" | "by" | "having" | "limit" | "returning")
                    if depth == 0 =>
                {
                    return (earlier, clause);
                }
                _ => {}
            }
        }
        (0, "")
    }

    fn is_string(&self, at: usize) -> bool {
        self.at(at).starts_with('\'')
    }
}
