//! The uses of a written date, such as 31.12.2024, in which SQLite is known to treat it as a date.
//!
//! Only the column itself has the collation that orders by date. Every expression over it, even `max(day)`, is plain text.

use super::{DATE_FUNCTIONS, EQUALITIES, ORDERINGS, Query, is_number};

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
    "", ";", ",", ")", "from", "as", "and", "or", "where", "group", "having", "order", "limit", "then",
    "asc", "desc", "nulls", "rows", "union", "join", "left", "inner",
];

impl Query {
    /// Whether every mention of a column of written dates is known to be right. `dated` has the names of all such columns.
    pub fn treats_as_dates(&self, column: &str, dated: &[String]) -> bool {
        // A copy in another table has no collation.
        if self.needs_order() && (self.has("table") || self.has("insert")) {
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

    fn is_date_use(&self, at: usize, dated: &[String]) -> bool {
        let before = self.before(at);
        let after = self.at(at + 1);
        let is_alias = ["as", ")", "end"].contains(&before) || self.is_named(at.wrapping_sub(1), dated);
        if is_alias || self.is_read_as_date(at) || ["isnull", "notnull"].contains(&after) {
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
            "min" | "max" => before == "(" && after == ")" && self.is_only_shown(at - 2, at + 1),
            _ => false,
        }
    }

    /// Whether the token reaches a date function, perhaps through functions such as `trim`.
    fn is_read_as_date(&self, at: usize) -> bool {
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

    /// Whether these tokens are a whole column of the final result, to which no alias or number refers.
    pub(super) fn is_only_shown(&self, first: usize, last: usize) -> bool {
        let is_selected = |at: usize| self.context(at) == (0, "select");
        if !is_selected(first) || !self.starts_item(first) || (self.has("union") && self.has("order")) {
            return false;
        }
        let ends_item = |at: usize| [",", "from"].contains(&self.at(at));
        let commas = (0..first).filter(|at| self.at(*at) == "," && is_selected(*at)).count();
        let ordinal = (commas + 1).to_string();
        let follows_star = (0..first).any(|at| self.at(at) == "*" && self.starts_item(at));
        let mut aliases = Vec::new();
        if !ends_item(last + 1) {
            let alias = last + 1 + usize::from(self.at(last + 1) == "as");
            if !ends_item(alias + 1) {
                return false;
            }
            aliases.push(self.at(alias).trim_start_matches(['"', '\'']).to_ascii_lowercase());
        }
        !(last..self.tokens.len()).skip_while(|at| self.at(*at) != "from").any(|at| {
            let is_ordinal = self.at(at) == ordinal || (follows_star && is_number(self.at(at)));
            self.is_named(at, &aliases) || (is_ordinal && self.context(at).1 == "by")
        })
    }

    /// If the token is a whole side of a comparison, the position of the nearest token of the other side.
    fn compared_with(&self, at: usize) -> Option<usize> {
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

    fn is_compared_with(&self, at: usize, columns: &[String]) -> bool {
        self.compared_with(at).is_some_and(|other| self.is_named(other, columns))
    }

    fn is_string(&self, at: usize) -> bool {
        self.at(at).starts_with('\'')
    }
}
