//! How a query uses a column, from the words around its name. In doubt, the query computes with it.

mod bounds;
mod copies;
mod date_uses;
mod extractions;
mod operands;
mod renames;

use std::ops::Range;

pub use bounds::Bound;
pub use extractions::{Extraction, Step};
pub use operands::Constant;

const TEXT_FUNCTIONS: [&str; 12] = [
    "length",
    "substr",
    "substring",
    "replace",
    "instr",
    "trim",
    "ltrim",
    "rtrim",
    "upper",
    "lower",
    "group_concat",
    "string_agg",
];
const NUMBER_FUNCTIONS: [&str; 9] =
    ["sum", "avg", "total", "round", "abs", "median", "percentile", "floor", "ceil"];
const DATE_FUNCTIONS: [&str; 7] =
    ["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"];
const EQUALITIES: [&str; 5] = ["=", "==", "!=", "<>", "is"];
const ORDERINGS: [&str; 5] = ["<", "<=", ">", ">=", "between"];

#[derive(Clone, PartialEq)]
pub enum Use {
    /// As a column of the result.
    Shown,
    /// By `||`, `like` or a function of texts.
    Text,
    /// Compared with a string: for equality, or by order.
    Matched,
    Bounded,
    /// Compared with a number.
    Compared,
    /// By `order by`.
    Sorted,
    Grouped,
    /// It may reach the result unchanged, but not as a column: by `coalesce`, `case` or a new table.
    Carried,
    Arithmetic,
    /// As the argument of a date function.
    Dated,
    Other,
}

pub struct Query {
    /// In lower case, but for strings. A string keeps its first quote, and a quoted name has `"` before it.
    tokens: Vec<String>,
    /// Where each token is in `sql`, with the name of its table.
    spans: Vec<Range<usize>>,
    sql: String,
    /// The input's tables and their columns, in lower case.
    schema: Vec<(String, Vec<String>)>,
    /// The positions of the names in lists of new columns.
    listed: Vec<usize>,
    pub extractions: Vec<Extraction>,
    /// Whether an extraction may begin with any expression. See `with_computed_json`.
    joins_computed_json: bool,
}

impl Query {
    pub fn new(whole: &str) -> Self {
        let mut sql = whole;
        let mut spans: Vec<Range<usize>> = Vec::new();
        let mut table_start = None;
        let is_in_word = |letter: char| letter.is_ascii_alphanumeric() || letter == '_' || !letter.is_ascii();
        let mut tokens: Vec<String> = Vec::new();
        while let Some(first) = sql.chars().next() {
            let past =
                |from: usize, end: &str| sql[from..].find(end).map_or(sql.len(), |at| from + at + end.len());
            let run = |test: &dyn Fn(char) -> bool| sql.find(|letter| !test(letter)).unwrap_or(sql.len());
            let length = match first {
                '-' if sql.starts_with("--") => past(2, "\n"),
                '/' if sql.starts_with("/*") => past(2, "*/"),
                '[' => past(1, "]"),
                '\'' | '"' | '`' => std::iter::successors(Some(0), |at| {
                    sql[*at..].starts_with(first).then(|| past(at + 1, &sql[..1]))
                })
                .last()
                .unwrap_or(1),
                '-' if sql.starts_with("->") => run(&|letter| "->".contains(letter)),
                '<' | '>' | '=' | '!' | '|' => run(&|letter| "<>=!|".contains(letter)),
                '0'..='9' => run(&|letter| is_in_word(letter) || letter == '.'),
                _ => run(&is_in_word).max(1),
            };
            let token;
            (token, sql) = sql.split_at(length);
            let inside =
                || token.get(1..length - 1).unwrap_or("").replace(&token[..1].repeat(2), &token[..1]);
            match first {
                _ if first.is_ascii_whitespace() || token.starts_with("--") || token.starts_with("/*") => {}
                // The name of a table before its column says nothing here.
                '.' if !sql.starts_with(|next: char| next.is_ascii_digit()) => {
                    tokens.pop();
                    table_start = spans.pop().map(|span| span.start);
                }
                '\'' => tokens.push(format!("'{}", inside())),
                '"' | '`' | '[' => tokens.push(format!("\"{}", inside().to_ascii_lowercase())),
                _ => tokens.push(token.to_ascii_lowercase()),
            }
            let end = whole.len() - sql.len();
            if spans.len() < tokens.len() {
                spans.push(table_start.take().unwrap_or(end - length)..end);
            }
        }
        Self {
            tokens,
            spans,
            sql: whole.into(),
            schema: Vec::new(),
            listed: Vec::new(),
            extractions: Vec::new(),
            joins_computed_json: false,
        }
    }

    /// `tables` has the name of each table, and those of its columns.
    pub fn with_schema(mut self, tables: &[(&str, Vec<String>)]) -> Self {
        for (table, columns) in tables {
            let columns = columns.iter().map(|name| name.to_ascii_lowercase());
            self.schema.push((table.to_ascii_lowercase(), columns.collect()));
        }
        let columns: Vec<String> = self.schema.iter().flat_map(|(_, columns)| columns.clone()).collect();
        self.join_extractions(&columns);
        self.listed = self.listed_names();
        self
    }

    pub fn has(&self, word: &str) -> bool {
        self.tokens.iter().any(|token| token == word)
    }

    pub fn strings(&self) -> impl Iterator<Item = &str> {
        self.tokens.iter().filter_map(|token| token.strip_prefix('\''))
    }

    /// The type in a `cast(… as date)` or the like, if there is one.
    pub fn date_cast(&self) -> Option<&str> {
        let mut functions = Vec::new();
        for (at, token) in self.tokens.iter().enumerate() {
            let before = self.before(at);
            if token == "(" {
                functions.push(before);
            } else if token == ")"
                && functions.pop() == Some("cast")
                && ["date", "datetime", "timestamp", "time"].contains(&before)
            {
                return Some(before);
            }
        }
        None
    }

    /// Whether it sorts anything, or compares by order.
    pub fn needs_order(&self) -> bool {
        ["min", "max", "order"].iter().chain(&ORDERINGS).any(|word| self.has(word))
    }

    /// Whether no result is the input of another part of the query.
    pub fn is_flat(&self) -> bool {
        self.at(0) == "select"
            && !self.tokens[1..].iter().any(|token| ["select", "values", "natural"].contains(&&**token))
    }

    /// The column's name and its aliases, in lower case.
    pub fn names_of(&self, column: &str) -> Vec<String> {
        let mut names = vec![column.to_ascii_lowercase()];
        // An alias may be used before the subquery that gives it.
        for at in 0..self.tokens.len() {
            let alias = at + 1 + usize::from(self.at(at + 1) == "as");
            if self.is_named(at, &names)
                && self.starts_item(at)
                && [",", "from"].contains(&self.at(alias + 1))
                && ![")", "asc", "desc"].contains(&self.at(alias))
            {
                names.push(self.at(alias).trim_start_matches('"').into());
            }
            names.extend(self.name_by_position(at, &names));
        }
        names
    }

    pub fn uses(&self, column: &str) -> Vec<Use> {
        let names = self.names_of(column);
        let mut uses = Vec::new();
        // For each open bracket: the word before it, or the clause that has begun in it.
        let mut contexts = vec![""];
        // The numbers of the result's columns that name it, for `order by 2`.
        let (mut item, mut ordinals) = (1, Vec::new());
        for (at, token) in self.tokens.iter().enumerate() {
            let last = contexts.len() - 1;
            if contexts == ["select"] {
                item += usize::from(token == ",");
                ordinals.extend(self.is_named(at, &names).then(|| item.to_string()));
            }
            match &**token {
                "(" => contexts.push(self.before(at)),
                ")" => contexts.truncate(last.max(1)),
                "select" | "from" | "where" | "group" | "having" | "order" | "limit" => {
                    contexts[last] = token
                }
                "*" if self.starts_item(at) => uses.push(Use::Shown),
                _ if self.is_named(at, &names)
                    && !["as", ")"].contains(&self.before(at))
                    && !self.is_named(at.wrapping_sub(1), &names) =>
                {
                    uses.push(self.use_at(at, contexts[last], last == 0))
                }
                _ => {}
            }
        }
        if uses.contains(&Use::Shown) {
            let is_meant =
                |token: &String| ordinals.contains(token) || (ordinals.is_empty() && is_number(token));
            let by_number = |word| {
                self.tokens
                    .iter()
                    .enumerate()
                    .skip_while(|(_, token)| *token != word)
                    .any(|(at, token)| self.starts_item(at) && is_meant(token))
            };
            uses.extend((self.has("distinct") || by_number("group")).then_some(Use::Grouped));
            uses.extend(by_number("order").then_some(Use::Sorted));
            uses.extend(
                ["union", "table", "insert"].iter().any(|word| self.has(word)).then_some(Use::Carried),
            );
        }
        let matches_rows = uses.contains(&Use::Shown) && (self.has("intersect") || self.has("except"));
        uses.extend((matches_rows || self.has("natural")).then_some(Use::Other));
        uses
    }

    fn use_at(&self, at: usize, context: &str, is_outermost: bool) -> Use {
        let (before, after, operand) = (self.before(at), self.at(at + 1), self.at(at + 2));
        let beside = |words: &[&str]| words.contains(&before) || words.contains(&after);
        let ends = |word| {
            [
                "", ";", ",", ")", "from", "as", "and", "or", "group", "having", "order", "limit", "then",
                "asc", "desc",
            ]
            .contains(&word)
        };
        let is_argument = self.is_argument(at);
        let is_condition =
            ["where", "and", "or", "on", "when", "("].contains(&before) && ends(self.at(at + 3));
        match context {
            _ if beside(&["||", "like", "glob"])
                || (after == "not" && ["like", "glob"].contains(&operand)) =>
            {
                Use::Text
            }
            _ if beside(&["+", "-", "*", "/", "%"]) => Use::Arithmetic,
            _ if is_argument && NUMBER_FUNCTIONS.contains(&context) => Use::Arithmetic,
            _ if is_argument && before != "," && TEXT_FUNCTIONS.contains(&context) => Use::Text,
            _ if is_argument && DATE_FUNCTIONS.contains(&context) => Use::Dated,
            "concat" | "concat_ws" if is_argument => Use::Text,
            "cast" if before == "(" && after == "as" => {
                if operand == "text" {
                    Use::Text
                } else {
                    Use::Other
                }
            }
            _ if is_condition
                && (EQUALITIES.contains(&after) || ORDERINGS.contains(&after))
                && operand.starts_with('\'') =>
            {
                if EQUALITIES.contains(&after) {
                    Use::Matched
                } else {
                    Use::Bounded
                }
            }
            _ if is_condition
                && (EQUALITIES.contains(&after) || ORDERINGS.contains(&after))
                && is_number(operand) =>
            {
                Use::Compared
            }
            _ if after == "in" && self.at(at + 3).starts_with('\'') => Use::Matched,
            "select" if self.starts_item(at) && (ends(after) || [",", "from"].contains(&operand)) => {
                Use::Shown
            }
            "order" if is_outermost && self.starts_item(at) && ends(after) => Use::Sorted,
            "group" if self.starts_item(at) && ends(after) => Use::Grouped,
            "coalesce" | "ifnull" | "nullif" | "iif" | "json_object" | "printf" | "format" if is_argument => {
                Use::Carried
            }
            _ if ["then", "else"].contains(&before) => Use::Carried,
            _ => Use::Other,
        }
    }

    fn at(&self, at: usize) -> &str {
        self.tokens.get(at).map_or("", |token| token)
    }

    fn before(&self, at: usize) -> &str {
        self.at(at.wrapping_sub(1))
    }

    fn starts_item(&self, at: usize) -> bool {
        ["select", "distinct", "all", "returning", "by", ","].contains(&self.before(at))
    }

    fn is_argument(&self, at: usize) -> bool {
        ["(", ",", "distinct"].contains(&self.before(at)) && [")", ","].contains(&self.at(at + 1))
    }

    fn is_named(&self, at: usize, names: &[String]) -> bool {
        let token = self.at(at);
        self.at(at.wrapping_add(1)) != "("
            && !token.is_empty()
            && names.iter().any(|name| name == token.strip_prefix('"').unwrap_or(token))
            && !self.listed.contains(&at)
    }
}

fn is_number(token: &str) -> bool {
    token.starts_with(|first: char| first.is_ascii_digit())
}
