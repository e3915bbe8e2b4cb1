//! Names that a column gets by its position: from a list as in `with t(day) as (…)`, or from the first part of a `union`.

use super::Query;

impl Query {
    /// The name that the token gets so, if it is a whole column of a `select` or a `*` that has this column.
    pub(super) fn name_by_position(&self, at: usize, names: &[String]) -> Option<String> {
        let is_star = self.at(at) == "*";
        if !is_star && !self.is_named(at, names) {
            return None;
        }
        let (first, last) = self.choice_around(at);
        let (select, clause) = self.context(first);
        let next = last + 1 + 2 * usize::from(self.at(last + 1) == "as");
        if clause != "select" || !self.starts_item(first) || ![",", "from"].contains(&self.at(next)) {
            return None;
        }
        let items = self.items_after(select);
        let mut index = items.iter().rposition(|start| *start <= first)?;
        if is_star {
            let from = self.level(select).find(|at| self.at(*at) == "from")?;
            let table = self.at(from + 1).trim_start_matches('"');
            let (_, columns) = self.schema.iter().find(|(name, _)| name == table)?;
            index += columns.iter().position(|column| *column == names[0])?;
        }
        let leading = self.leading_select(select);
        let name = match self.column_list(leading) {
            Some(open) => *self.items_after(open).get(index)?,
            None if leading == select => return None,
            None => {
                let start = *self.items_after(leading).get(index)?;
                let mut item = self.level(start).take_while(|at| ![",", "from"].contains(&self.at(*at)));
                item.find(|at| self.at(*at) == "as")? + 1
            }
        };
        Some(self.at(name).trim_start_matches('"').into())
    }

    /// The positions of the names in such lists. They are no uses of a column.
    pub(super) fn listed_names(&self) -> Vec<usize> {
        let selects = (0..self.tokens.len()).filter(|at| self.at(*at) == "select");
        selects.filter_map(|at| self.column_list(at)).flat_map(|open| self.items_after(open)).collect()
    }

    /// The first bracket of the list that names the columns of this `select`.
    fn column_list(&self, select: usize) -> Option<usize> {
        let end = (0..select).rfind(|at| !["(", "materialized", "not", "as"].contains(&self.at(*at)))?;
        if self.at(end) == ")" {
            let open = self.context(end).0 + 1;
            let is_list = self.at(end + 1) == "as" || self.at(open.wrapping_sub(2)) == "into";
            return is_list.then_some(open);
        }
        let is_declaration = |at: &usize| {
            ["table", "exists"].contains(&self.before(*at))
                && self.at(*at) == self.at(end)
                && self.at(at + 1) == "("
        };
        (0..end).rfind(is_declaration).filter(|_| self.before(end) == "into").map(|at| at + 1)
    }

    /// The first `select` of the compound that this one is part of.
    fn leading_select(&self, select: usize) -> usize {
        let is_sibling = |at: &usize| self.at(*at) == "select" && self.level(*at).any(|one| one == select);
        (0..select).find(is_sibling).unwrap_or(select)
    }

    /// Where each item begins, of the list after a `select` or a bracket.
    fn items_after(&self, start: usize) -> Vec<usize> {
        let list = self.level(start + 1).take_while(|at| !["from", "union"].contains(&self.at(*at)));
        list.filter(|at| *at == start + 1 || self.before(*at) == ",").collect()
    }

    /// The positions from this one to the end of its bracket or statement, without those in inner brackets.
    fn level(&self, start: usize) -> impl Iterator<Item = usize> {
        let next = |at: &usize| Some(1 + if self.at(*at) == "(" { self.closing(*at) } else { *at });
        std::iter::successors(Some(start), next).take_while(|at| !["", ")", ";"].contains(&self.at(*at)))
    }
}
