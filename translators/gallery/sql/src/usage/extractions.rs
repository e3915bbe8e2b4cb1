//! Expressions that take a value out of nested JSON. Each becomes one token, so that the rules for columns apply to it.

use super::{EQUALITIES, ORDERINGS, Query, Use, is_number};

const EXTRACTING_FUNCTIONS: [&str; 2] = ["json_extract", "jsonb_extract"];
/// They give the JSON of their first argument, if any other argument is an empty document.
const PASSING_FUNCTIONS: [&str; 5] = ["json", "jsonb", "coalesce", "ifnull", "nullif"];
const EMPTY_DOCUMENTS: [&str; 4] = ["'{}", "'[]", "'null", "'"];
/// A bracket after one of these is no call.
const BEFORE_OPERAND: [&str; 13] =
    ["select", "distinct", "all", "where", "having", "on", "by", "and", "or", "not", "when", "then", "else"];

/// One level of nesting.
#[derive(Clone, PartialEq)]
pub enum Step {
    Member(String),
    Element,
    /// Any member or element, as for `json_each`.
    Child,
    /// Any number of levels, as for `json_tree`.
    Descendant,
}

/// `at ->> 'day'`, `json_extract(at, '$.day')`, or the column `value` or `key` of `json_each`.
#[derive(Clone)]
pub struct Extraction {
    /// As the query first writes it. It serves as the name of a column.
    pub name: String,
    /// The last steps to its values, from the name of a column at most. An unqualified `value` may have several.
    pub paths: Vec<Vec<Step>>,
    pub takes_keys: bool,
    /// `->` gives JSON, in which a string has quotes.
    pub gives_json: bool,
}

impl Extraction {
    /// Whether it is a column of `json_each` or `json_tree`.
    pub fn is_walked(&self) -> bool {
        matches!(self.paths[0].last(), Some(Step::Child | Step::Descendant))
    }
}

/// A call of `json_each` or `json_tree`.
struct Walk {
    alias: String,
    path: Vec<Step>,
}

impl Query {
    /// Keeps only the extractions from JSON that the query computes, as in `iif(…) ->> 'day'`.
    /// Their tokens hide other uses of columns, so such a query serves for checks and is never rewritten.
    pub fn with_computed_json(mut self, tables: &[(&str, Vec<String>)]) -> Self {
        self.joins_computed_json = true;
        self = self.with_schema(tables);
        self.extractions.retain(|one| one.paths[0].first() == Some(&Step::Descendant) && !one.is_walked());
        self
    }

    /// `columns` has the names of the input's columns, in lower case.
    pub(super) fn join_extractions(&mut self, columns: &[String]) {
        let walks: Vec<Walk> = (0..self.tokens.len()).filter_map(|at| self.walk_at(at, columns)).collect();
        let mut at = 0;
        while at < self.tokens.len() {
            if let Some((last, path)) = self.path_at(at, columns) {
                let gives_json = self.before(last) == "->";
                let extracts =
                    self.before(last).starts_with("->") || EXTRACTING_FUNCTIONS.contains(&self.at(at));
                if last > at && extracts && !self.at(last + 1).starts_with("->") {
                    self.join(at, last, vec![path], false, gives_json);
                } else if last == at && self.before(at) != "as" && !self.at(at + 1).starts_with("->") {
                    let paths = self.walked_paths(at, &walks, columns);
                    if !paths.is_empty() {
                        self.join(at, at, paths, self.at(at) == "key", false);
                    }
                }
            }
            at += 1;
        }
    }

    /// The places of an extraction.
    pub fn places_of(&self, name: &str) -> Vec<usize> {
        let names = [name.to_ascii_lowercase()];
        (0..self.tokens.len()).filter(|at| self.is_named(*at, &names)).collect()
    }

    /// Whether the token goes to a function of texts or dates, whose result must not get its order.
    pub fn is_read_as_text(&self, at: usize) -> bool {
        matches!(self.use_at(at, self.context(at).1, false), Use::Text | Use::Dated)
    }

    /// Whether an amount must be a number at this place. Elsewhere it is a text that sorts as one, and keeps its spelling.
    pub fn needs_number(&self, at: usize, name: &str) -> bool {
        let use_of = |at: usize| self.use_at(at, self.context(at).1, false);
        // As in `coalesce(id, '') = '10'`. `rewrite` makes a number of the constant only beside `min` and `max`.
        let is_matched = |at: usize| {
            let (first, last) = self.choice_around(at);
            let after = self.at(last + 1);
            let compares =
                EQUALITIES.contains(&self.before(first)) || EQUALITIES.contains(&after) || after == "in";
            compares && !["min", "max"].contains(&self.at(first))
        };
        let computes = |at: usize| {
            use_of(at) == Use::Arithmetic
                || self.context(at).1 == "cast"
                || self.is_chosen(at) && !is_matched(at)
        };
        if use_of(at) == Use::Shown {
            return self.mentions(name).any(|alias| self.at(alias) != self.at(at) && computes(alias));
        }
        computes(at) || ORDERINGS.contains(&self.before(at)) || ORDERINGS.contains(&self.at(at + 1))
    }

    /// The SQL that replaces the token. As a whole column of a `select`, it keeps the name by which an outer query knows it.
    pub fn with_own_name(&self, at: usize, sql: String) -> String {
        if !self.starts_item(at)
            || self.context(at).1 != "select"
            || ![",", "from"].contains(&self.at(at + 1))
        {
            return sql;
        }
        let source = self.source(at);
        let is_column = !source.contains(['(', '>']);
        let name = source.rsplit('.').next().filter(|_| is_column).unwrap_or(source);
        format!("{sql} as {}", database::quoted(name))
    }

    /// If the query chooses among the rows of `json_each` by their keys or types: the only keys that it is known to keep.
    pub fn chosen_keys(&self) -> Option<Vec<&str>> {
        let describes = |at: &usize| {
            let word = self.at(*at).rsplit(['.', '"']).next().unwrap_or("");
            ["key", "fullkey", "path", "type"].contains(&word)
                && (self.compared_with(*at).is_some() || ["like", "glob"].contains(&self.at(at + 1)))
        };
        let chooses = self.has("typeof") || (0..self.tokens.len()).any(|at| describes(&at));
        let negates = ["not", "!=", "<>"].iter().any(|word| self.has(word));
        chooses.then(|| self.strings().filter(|_| !negates).collect())
    }

    fn join(&mut self, first: usize, last: usize, paths: Vec<Vec<Step>>, takes_keys: bool, gives_json: bool) {
        let span = self.spans[first].start..self.spans[last].end;
        let written = &self.sql[span.clone()];
        let same = self
            .extractions
            .iter()
            .find(|one| one.paths == paths && one.takes_keys == takes_keys && one.gives_json == gives_json);
        let name = same.map_or(written, |one| &one.name).to_owned();
        self.tokens.splice(first..=last, [format!("\"{}", name.to_ascii_lowercase())]);
        self.spans.splice(first..=last, [span]);
        if self.extractions.iter().all(|one| one.name != name) {
            self.extractions.push(Extraction { name, paths, takes_keys, gives_json });
        }
    }

    /// The last token and the steps of a name with the constant paths that are applied to it.
    fn path_at(&self, first: usize, columns: &[String]) -> Option<(usize, Vec<Step>)> {
        let token = self.at(first);
        let (mut last, mut path) = if EXTRACTING_FUNCTIONS.contains(&token) {
            let (last, mut path) = self.path_at(first + 2, columns)?;
            if self.at(last + 1) != "," || self.at(last + 3) != ")" {
                return None;
            }
            path.extend(steps(self.at(last + 2))?);
            (last + 3, path)
        } else if let Some(passed) = self.passed_path(first, columns) {
            passed
        } else if self.joins_computed_json
            && let Some(last) = self.operand_end(first)
        {
            (last, vec![Step::Descendant])
        } else if token.starts_with(|letter: char| letter.is_alphabetic() || "\"_".contains(letter))
            && self.at(first + 1) != "("
        {
            let name = token.trim_start_matches('"');
            // Any other name is an alias, or a column of `json_each`.
            let is_column = name != "value" && columns.iter().any(|column| column == name);
            (first, Vec::from_iter(is_column.then(|| Step::Member(name.into()))))
        } else {
            return None;
        };
        while self.at(last + 1).starts_with("->")
            && let Some(more) = steps(self.at(last + 2))
        {
            path.extend(more);
            last += 2;
        }
        Some((last, path))
    }

    /// As `path_at`, for a call such as `json(at)` or `coalesce(at, '{}')`.
    fn passed_path(&self, first: usize, columns: &[String]) -> Option<(usize, Vec<Step>)> {
        if !PASSING_FUNCTIONS.contains(&self.at(first)) || self.at(first + 1) != "(" {
            return None;
        }
        let (mut last, path) = self.path_at(first + 2, columns)?;
        if self.at(last + 1) == "," && EMPTY_DOCUMENTS.contains(&self.at(last + 2)) {
            last += 2;
        }
        (self.at(last + 1) == ")").then_some((last + 1, path))
    }

    /// The last token of the call, bracket or `case` that begins here.
    fn operand_end(&self, first: usize) -> Option<usize> {
        match self.at(first) {
            "(" => Some(self.closing(first)),
            "case" => {
                let mut depth = 0;
                (first..self.tokens.len()).find(|at| {
                    depth += i32::from(self.at(*at) == "case") - i32::from(self.at(*at) == "end");
                    depth == 0
                })
            }
            word if word.starts_with(char::is_alphabetic) && !BEFORE_OPERAND.contains(&word) => {
                (self.at(first + 1) == "(").then(|| self.closing(first + 1))
            }
            _ => None,
        }
        .filter(|last| *last < self.tokens.len())
    }

    fn walk_at(&self, at: usize, columns: &[String]) -> Option<Walk> {
        let step = match self.at(at) {
            "json_each" | "jsonb_each" if self.at(at + 1) == "(" => Step::Child,
            "json_tree" | "jsonb_tree" if self.at(at + 1) == "(" => Step::Descendant,
            _ => return None,
        };
        let (mut last, mut path) = self.path_at(at + 2, columns)?;
        if self.at(last + 1) == "," {
            path.extend(steps(self.at(last + 2))?);
            last += 2;
        }
        path.push(step);
        let alias = self.at(last + 2 + usize::from(self.at(last + 2) == "as")).trim_start_matches('"');
        (self.at(last + 1) == ")").then(|| Walk { alias: alias.into(), path })
    }

    /// The paths of the calls whose column the token may be.
    fn walked_paths(&self, at: usize, walks: &[Walk], columns: &[String]) -> Vec<Vec<Step>> {
        if !["value", "atom", "key"].contains(&self.at(at)) {
            return Vec::new();
        }
        let source = self.source(at).to_ascii_lowercase();
        let table = source.rsplit_once('.').map(|(table, _)| table.trim().trim_matches('"'));
        let is_meant = |walk: &&Walk| match table {
            Some(table) => table == walk.alias || table.starts_with("json_"),
            None => !columns.contains(&source) && !self.redefines(&source),
        };
        walks.iter().filter(is_meant).map(|walk| walk.path.clone()).collect()
    }
}

/// Of a constant such as `'$.items[0].day'`, `'day'` or `0`.
fn steps(token: &str) -> Option<Vec<Step>> {
    if is_number(token) {
        return Some(vec![Step::Element]);
    }
    let text = token.strip_prefix('\'')?;
    let Some(mut rest) = text.strip_prefix('$').or(text.starts_with('[').then_some(text)) else {
        return Some(vec![Step::Member(text.to_ascii_lowercase())]);
    };
    let mut steps = Vec::new();
    while !rest.is_empty() {
        let name;
        if rest.starts_with('[') {
            rest = rest.split_once(']')?.1;
            steps.push(Step::Element);
            continue;
        } else if let Some(quoted) = rest.strip_prefix(".\"") {
            (name, rest) = quoted.split_once('"')?;
        } else {
            let bare = rest.strip_prefix('.')?;
            (name, rest) = bare.split_at(bare.find(['.', '[']).unwrap_or(bare.len()));
        }
        steps.push(Step::Member(name.to_ascii_lowercase()));
    }
    Some(steps)
}
