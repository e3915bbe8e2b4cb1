//! What a column is compared with, and the expressions that hand its values on without its order.

use std::collections::BTreeMap;

use super::{EQUALITIES, ORDERINGS, Query, TEXT_FUNCTIONS, is_number};

/// Their result is one of their arguments, at most without its blanks.
const CHOOSING_FUNCTIONS: [&str; 12] = [
    "min",
    "max",
    "coalesce",
    "ifnull",
    "nullif",
    "trim",
    "ltrim",
    "rtrim",
    "lag",
    "lead",
    "first_value",
    "last_value",
];
/// Their result is of the kind of their argument.
const SUMMARIES: [&str; 6] = ["min", "max", "sum", "total", "avg", "median"];

#[derive(Clone, Copy)]
pub enum Constant<'a> {
    String(&'a str),
    Number(&'a str),
}

impl Query {
    /// The constants that are compared with the column, or with a summary such as its `max`, and their positions.
    pub fn constants(&self, column: &str) -> Vec<(usize, Constant<'_>)> {
        let names = self.names_of(column);
        if self.redefines(column) {
            return Vec::new();
        }
        let constant = |at: usize| match self.at(at).strip_prefix('\'') {
            Some(text) => Some(Constant::String(text)),
            None => is_number(self.at(at)).then(|| Constant::Number(self.at(at))),
        };
        (0..self.tokens.len())
            .filter_map(|at| Some((at, constant(at)?)))
            .filter(|(at, _)| self.is_compared_with(*at, &names))
            .collect()
    }

    /// The strings among those constants.
    pub fn string_constants(&self, column: &str) -> Vec<&str> {
        let strings =
            self.constants(column).into_iter().filter(|(_, one)| matches!(one, Constant::String(_)));
        strings.map(|(at, _)| &self.at(at)[1..]).collect()
    }

    /// Whether `where` looks for `''` in the column, and not for NULL too.
    pub fn seeks_empty_text(&self, column: &str) -> bool {
        let is_sought = |at: usize| {
            self.at(at) == "'" && ["=", "=="].contains(&self.before(at)) && self.context(at).1 == "where"
        };
        !self.has("null")
            && !self.has("isnull")
            && self.constants(column).iter().any(|(at, _)| is_sought(*at))
    }

    /// A date without quotes that the column is compared with. SQLite would subtract its month and day from its year.
    pub fn unquoted_date(&self, column: &str) -> Option<String> {
        self.mentions(column).filter(|at| is_comparison(self.at(at + 1))).find_map(|at| {
            let text = self.tokens.get(at + 2..at + 7)?.concat();
            (is_number(&text) && crate::dates::is_iso(&text)).then_some(text)
        })
    }

    /// The tokens after which the column's collation must be named, since SQLite forgets it behind a function or subquery.
    pub fn order_losses(&self, column: &str) -> Vec<usize> {
        let names = self.names_in_copy(column);
        let mut losses = Vec::new();
        for at in (0..self.tokens.len()).filter(|at| self.is_named(*at, &names)) {
            if self.is_chosen(at) && !self.is_read_as_date(at) {
                losses.push(at);
            }
            let (select, clause) = self.context(self.choice_around(at).0);
            if clause == "select" && self.before(select) == "(" {
                let end = self.closing(select - 1);
                let before = self.before(select - 1);
                let is_item =
                    self.starts_item(select - 1) && ["select", "by"].contains(&self.context(select - 1).1);
                let is_compared = is_comparison(before) || is_comparison(self.at(end + 1));
                losses.extend((is_item || is_compared).then_some(end));
            }
        }
        losses.retain(|at| *at < self.tokens.len());
        losses
    }

    /// The last bracket and the text of the call around the token, if that is a whole column of a `select` and has no alias.
    pub fn unnamed_item(&self, at: usize) -> Option<(usize, &str)> {
        let (first, last) = self.choice_around(at);
        let is_item = self.starts_item(first) && self.context(first).1 == "select";
        (first != at && is_item && [",", "from"].contains(&self.at(last + 1)))
            .then(|| (last, &self.sql[self.spans[first].start..self.spans[last].end]))
    }

    /// A token as the user wrote it.
    pub fn source(&self, at: usize) -> &str {
        &self.sql[self.spans[at].clone()]
    }

    /// The query with these tokens replaced.
    pub fn edited(&self, edits: &BTreeMap<usize, String>) -> String {
        let mut sql = self.sql.clone();
        for (at, text) in edits.iter().rev() {
            sql.replace_range(self.spans[*at].clone(), text);
        }
        sql
    }

    /// Whether a function such as `max`, or a `case`, hands the token's value on, and not to an operation on texts.
    pub(super) fn is_chosen(&self, at: usize) -> bool {
        let (first, last) = self.choice_around(at);
        let is_branch =
            ["then", "else"].contains(&self.before(at)) && ["when", "else", "end"].contains(&self.at(at + 1));
        let function = self.context(first).1;
        let is_text = self.before(first) == "||"
            || ["||", "like", "glob"].contains(&self.at(last + 1))
            || function == "cast"
            || TEXT_FUNCTIONS.contains(&function);
        (is_branch || first != at) && !is_text
    }

    /// The first and last token of the outermost call that hands the token's value on.
    pub(super) fn choice_around(&self, at: usize) -> (usize, usize) {
        let (mut first, mut last) = (at, at);
        while let (start, function) = self.context(first)
            && CHOOSING_FUNCTIONS.contains(&function)
            && ["(", ",", "distinct"].contains(&self.before(first))
            && [")", ","].contains(&self.at(last + 1))
        {
            (first, last) = (start, self.closing(start + 1));
        }
        (first, last)
    }

    /// Whether the token is one side of a comparison, and the other is one of these columns or a summary of it.
    pub(super) fn is_compared_with(&self, at: usize, columns: &[String]) -> bool {
        let Some(other) = self.compared_with(at) else { return false };
        let start = if self.at(other) == ")" { other.saturating_sub(3) } else { other };
        let is_summary =
            SUMMARIES.contains(&self.at(start)) && self.at(start + 1) == "(" && self.at(start + 3) == ")";
        let (first, column, last) =
            if is_summary { (start, start + 2, start + 3) } else { (other, other, other) };
        let is_operator = |word: &str| ["||", "->", "->>"].contains(&word);
        self.is_named(column, columns) && !is_operator(self.before(first)) && !is_operator(self.at(last + 1))
    }

    /// The position of the bracket that closes this one, or the end of the query.
    pub(super) fn closing(&self, open: usize) -> usize {
        let mut depth = 0;
        let closes = |at: &usize| {
            depth += i32::from(self.at(*at) == "(") - i32::from(self.at(*at) == ")");
            depth == 0
        };
        (open..self.tokens.len()).find(closes).unwrap_or(self.tokens.len())
    }
}

fn is_comparison(word: &str) -> bool {
    EQUALITIES.contains(&word) || ORDERINGS.contains(&word)
}
