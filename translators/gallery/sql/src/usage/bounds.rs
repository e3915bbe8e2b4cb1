//! Comparisons by order, such as `due < date('now')`. SQLite answers them for any text, and the answer is right only for some.

use super::{ORDERINGS, Query, is_number};
use crate::dates::is_iso;

const ISO_DATES: [&str; 4] = ["date", "datetime", "current_date", "current_timestamp"];
const BEFORE_SIDE: [&str; 10] = ["select", "where", "having", "on", "when", "and", "or", "not", "(", ","];

#[derive(Clone, Copy, PartialEq)]
pub enum Bound {
    Number,
    Date,
}

impl Query {
    /// Whether the column itself is compared by order with such a bound.
    pub fn bounds(&self, column: &str, bound: Bound) -> bool {
        self.mentions(column).any(|at| self.bound_of(at, at) == Some(bound))
    }

    /// Whether the column is matched with the start of an ISO date, as in `COLUMN like '2025-01%'`.
    pub fn has_iso_pattern(&self, column: &str) -> bool {
        self.mentions(column).any(|at| {
            ["like", "glob"].contains(&self.at(at + 1))
                && matches!(self.at(at + 2).as_bytes(), [b'\'', b'0'..=b'9', _, _, b'0'..=b'9', b'-', ..])
        })
    }

    /// Whether it subtracts from one of the column's values, as in `max(COLUMN) - min(COLUMN)`.
    pub fn subtracts_from_choice(&self, column: &str) -> bool {
        let mut choices = self.mentions(column).map(|at| self.choice_around(at));
        choices.any(|(first, last)| first != last && self.at(last + 1) == "-")
    }

    /// Whether it asks for the column's least or greatest value.
    pub fn takes_extreme(&self, column: &str) -> bool {
        self.mentions(column).any(|at| self.is_argument(at) && ["min", "max"].contains(&self.context(at).1))
    }

    /// The numbers that the column itself is compared with by order, as they are written.
    pub fn number_bounds(&self, column: &str) -> Vec<&str> {
        let sides = self.mentions(column).filter_map(|at| self.other_side(at, at));
        sides
            .flat_map(|at| [Some(at), (self.before(at) == "between").then_some(at + 2)])
            .flatten()
            .map(|at| self.at(at))
            .filter(|token| is_number(token))
            .collect()
    }

    /// Whether it sorts by the column itself, compares it by order, or asks for its least or greatest value.
    /// `place` is the column's number in `select *`, from 1.
    pub fn orders(&self, column: &str, place: usize) -> bool {
        !self.sort_keys(column, place).is_empty()
            || self.takes_extreme(column)
            || self.compares_by_order(column)
    }

    /// Whether the column itself is one side of `<`, `between` or the like, whatever the other side is.
    pub fn compares_by_order(&self, column: &str) -> bool {
        let is_compared = |at: usize| {
            let after = self.at(at + 1 + usize::from(self.at(at + 1) == "not"));
            let is_upper_end = self.before(at) == "and" && self.at(at.wrapping_sub(3)) == "between";
            self.is_whole_side(at)
                && (ORDERINGS.contains(&self.before(at)) || ORDERINGS.contains(&after) || is_upper_end)
        };
        !self.is_hidden(&self.names_of(column)) && self.mentions(column).any(is_compared)
    }

    /// Whether it asks for the column's greatest values, by `max` or by `order by COLUMN desc limit`.
    pub fn takes_greatest(&self, column: &str, place: usize) -> bool {
        let leads_down = |at: &usize| self.before(*at) == "by" && self.at(at + 1) == "desc";
        self.has("max") && self.takes_extreme(column)
            || self.has("limit")
                && !self.redefines(column)
                && self.sort_keys(column, place).iter().any(leads_down)
    }

    fn sort_keys(&self, column: &str, place: usize) -> Vec<usize> {
        let names = self.names_of(column);
        let is_hidden = self.is_hidden(&names);
        let is_selected = |number: usize| match self.selected(1) {
            Some(first) if self.at(first) == "*" => number == place,
            _ => self.selected(number).is_some_and(|at| self.is_named(at, &names) && self.is_whole_side(at)),
        };
        let is_meant = |at: &usize| {
            self.at(*at).parse().map_or(!is_hidden && self.is_named(*at, &names), |number| {
                self.is_flat() && is_selected(number)
            })
        };
        (0..self.tokens.len()).filter(|at| self.is_sort_key(*at)).filter(is_meant).collect()
    }

    /// `order by` means a column of the result before one of the table.
    fn is_hidden(&self, names: &[String]) -> bool {
        (0..self.tokens.len()).any(|at| {
            self.is_named(at, names) && self.before(at) == "as" && !self.is_named(at.wrapping_sub(2), names)
        })
    }

    /// Where that column of the outermost `select` begins.
    fn selected(&self, number: usize) -> Option<usize> {
        let is_start = |at: &usize| {
            self.starts_item(*at) && self.context(*at) == (0, "select") && self.at(*at) != "distinct"
        };
        (1..self.tokens.len()).filter(is_start).nth(number.checked_sub(1)?)
    }

    pub(super) fn is_sort_key(&self, at: usize) -> bool {
        let clause = self.context(at).0;
        self.starts_item(at)
            && self.is_whole_side(at)
            && self.at(clause) == "by"
            && self.before(clause) == "order"
    }

    /// Whether no operator takes the token as its operand.
    pub(super) fn is_whole_side(&self, at: usize) -> bool {
        let operators = ["+", "-", "*", "/", "%", "||", "->", "->>", "=", "is", "like", "in", "collate"];
        !operators.contains(&self.before(at)) && !operators.contains(&self.at(at + 1))
    }

    /// Whether it compares that string by order.
    pub fn ranks(&self, string: &str) -> bool {
        self.tokens.iter().enumerate().any(|(at, token)| {
            token.strip_prefix('\'') == Some(string)
                && (ORDERINGS.contains(&self.before(at)) || ORDERINGS.contains(&self.at(at + 1)))
        })
    }

    /// Whether a subquery gives the column's name to something else, such as its cleaned values.
    pub fn redefines(&self, column: &str) -> bool {
        let names = [column.to_ascii_lowercase()];
        !self.is_flat()
            && (0..self.tokens.len())
                .any(|at| self.is_named(at, &names) && ["as", ")", "end"].contains(&self.before(at)))
    }

    pub(super) fn mentions(&self, column: &str) -> impl Iterator<Item = usize> {
        let names = if self.redefines(column) { Vec::new() } else { self.names_of(column) };
        (0..self.tokens.len()).filter(move |at| self.is_named(*at, &names))
    }

    /// Where the other side begins, if the tokens from `first` to `last` are a whole side of a comparison by order.
    fn other_side(&self, first: usize, last: usize) -> Option<usize> {
        let last = last + usize::from(self.at(last + 1) == "not");
        let after = self.at(last + 1);
        if BEFORE_SIDE.contains(&self.before(first)) && ORDERINGS.contains(&after) {
            Some(last + 2)
        } else if ORDERINGS.contains(&self.before(first)) && !["+", "-", "*", "/", "||"].contains(&after) {
            let end = first.checked_sub(2)?;
            Some(if self.at(end) == ")" { self.context(end).0 } else { end })
        } else {
            None
        }
    }

    fn bound_of(&self, first: usize, last: usize) -> Option<Bound> {
        let other = self.other_side(first, last)?;
        let token = self.at(other);
        let is_call = token.starts_with("current_") || self.at(other + 1) == "(";
        if ISO_DATES.contains(&token) && is_call || token.strip_prefix('\'').is_some_and(is_iso) {
            return Some(Bound::Date);
        }
        let unsigned = if token == "-" { self.at(other + 1) } else { token };
        is_number(unsigned).then_some(Bound::Number)
    }
}
