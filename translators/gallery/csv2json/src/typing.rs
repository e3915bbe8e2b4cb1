//! The types of a file's columns, for `types=true`. Rows are written as they come, so the first buffer decides.

use std::borrow::Cow;
use std::io::{self, Read};

use data::csv::{CsvFile, Notes, Options, Row};
use data::types::{Evidence, Type, stray_note, types_of};

pub struct Typing {
    names: Vec<String>,
    /// None while a column has had no value.
    types: Vec<Option<Type>>,
    has_stray: Vec<bool>,
    delimiter: u8,
    given_mark: Option<char>,
}

impl Typing {
    pub fn sniff(file: &mut CsvFile<impl Read>, options: &Options, notes: &Notes) -> io::Result<Self> {
        let delimiter = file.delimiter();
        let mut rows = file.sample()?.filter(|row| !row.is_blank());
        let header = options.header.then(|| rows.next()).flatten();
        let names: Vec<String> = header.iter().flat_map(Row::texts).map(String::from).collect();
        let mut columns: Vec<Evidence> = Vec::new();
        for row in
            rows.filter(|row| options.repeats || !header.as_ref().is_some_and(|header| row.repeats(header)))
        {
            columns.resize_with(columns.len().max(row.width()), Evidence::default);
            columns.iter_mut().zip(row.texts()).for_each(|(column, cell)| column.add(cell));
        }
        let types = types_of(&columns, &names, delimiter, options.decimal_mark, notes)?;
        let types = types
            .into_iter()
            .zip(&columns)
            .map(|(kind, column)| (!column.is_empty()).then_some(kind))
            .collect();
        Ok(Self { names, types, has_stray: Vec::new(), delimiter, given_mark: options.decimal_mark })
    }

    /// The field in JSON, or None if it is text.
    #[inline]
    pub fn literal<'a>(
        &mut self,
        field: &'a str,
        column: usize,
        line: u64,
        notes: &Notes,
    ) -> Option<Cow<'a, str>> {
        if field.trim_ascii().is_empty() {
            return None;
        }
        let kind =
            self.types.get(column).copied().flatten().or_else(|| self.first_type(field, column, notes))?;
        let literal = kind.literal(field);
        if literal.is_none() && !matches!(kind, Type::Text | Type::Code) {
            self.has_stray.resize(self.types.len(), false);
            if !std::mem::replace(&mut self.has_stray[column], true) {
                notes.say(&stray_note(&format!("Line {line}"), field, &self.name(column), kind));
            }
        }
        literal
    }

    #[cold]
    fn first_type(&mut self, field: &str, column: usize, notes: &Notes) -> Option<Type> {
        let mut evidence = Evidence::default();
        evidence.add(field);
        self.types.resize(self.types.len().max(column + 1), None);
        if !evidence.is_empty() {
            self.types[column] =
                types_of(&[evidence], &[self.name(column)], self.delimiter, self.given_mark, notes)
                    // The cell stays text, and a later one may decide.
                    .map_or(None, |mut types| types.pop());
        }
        self.types[column]
    }

    fn name(&self, column: usize) -> String {
        self.names.get(column).cloned().unwrap_or_else(|| format!("column{}", column + 1))
    }
}
