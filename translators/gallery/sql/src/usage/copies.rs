//! A query that copies a column into another table. The copy has no collation, so each use of it must name one.

use super::{Query, is_number};

impl Query {
    /// The tokens after which the collation must be named: where the column is selected, compared, sorted or grouped.
    /// `place` is the column's number in `select *`, from 1.
    pub fn uses_of_copy(&self, column: &str, place: usize) -> Vec<usize> {
        let names = self.names_in_copy(column);
        // A compound has the order of its first part.
        let is_united = || (0..self.tokens.len()).any(|at| self.name_by_position(at, &names).is_some());
        if !self.copies() && !(self.has("union") && is_united()) {
            return Vec::new();
        }
        let is_use = |at: usize| {
            let is_assigned = self.has("set") && self.before(at) == "," && self.at(at + 1) == "=";
            let is_counted = self.before(at) == "distinct" && self.is_argument(at);
            self.is_item(at) || is_counted || self.compared_with(at).is_some() && !is_assigned
        };
        let by_name = (0..self.tokens.len()).filter(|at| self.is_named(*at, &names) && is_use(*at));
        by_name.chain(self.numbers_for_star().filter(|at| self.at(*at).parse() == Ok(place))).collect()
    }

    /// Whether it may sort or compare a copy of the column under another name.
    pub(super) fn may_order_renamed_copy(&self, column: &str) -> bool {
        let is_ordered = self.names_in_copy(column).iter().any(|name| self.orders(name, 0));
        self.copies() && self.needs_order() && !is_ordered
    }

    fn copies(&self) -> bool {
        self.has("table") || self.has("insert")
    }

    /// With the aliases of expressions that hand its values on, as in `max(day) as last`.
    pub(super) fn names_in_copy(&self, column: &str) -> Vec<String> {
        let mut names = self.names_of(column);
        for at in 0..self.tokens.len() {
            if self.is_named(at, &names) && self.is_chosen(at) {
                let (first, last) = self.choice_around(at);
                let alias = last + 1 + usize::from(self.at(last + 1) == "as");
                if self.starts_item(first) && [",", "from"].contains(&self.at(alias + 1)) {
                    names.push(self.at(alias).trim_start_matches('"').into());
                }
            }
        }
        names
    }

    /// Whether the token is a whole column of a `select`, or a whole key of `order by` or `group by`.
    fn is_item(&self, at: usize) -> bool {
        let (start, clause) = self.context(at);
        ["select", "by"].contains(&clause)
            && self.starts_item(at)
            && self.is_whole_side(at)
            && !self.tokens[start..at].iter().any(|token| token == ";")
    }

    /// The positions of the keys in `select * from t order by 2`.
    fn numbers_for_star(&self) -> impl Iterator<Item = usize> {
        (0..self.tokens.len()).filter(move |at| {
            let select = (0..*at).rfind(|earlier| self.at(*earlier) == "select");
            is_number(self.at(*at))
                && self.is_sort_key(*at)
                && select.is_some_and(|at| self.at(at + 1) == "*")
        })
    }
}
