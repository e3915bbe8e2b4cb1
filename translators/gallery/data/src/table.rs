//! A file as a table. Cells keep their text, and each column has the type that all its cells give it.

use std::borrow::Cow;

use serde_json::Value;

use crate::csv::{Notes, Options, Row};
use crate::types::{Evidence, Type, stray_note, types_of};

const TOTALS: [&str; 6] = ["total", "totals", "grand total", "sum", "summe", "gesamt"];

#[derive(Default)]
pub struct Table {
    pub names: Vec<String>,
    pub types: Vec<Type>,
    /// The first line of CSV where `""` was read as null, although the file's writer may have meant an empty text.
    pub empty_text_line: Option<u64>,
    texts: String,
    /// Where each cell ends in `texts`.
    ends: Vec<usize>,
    forms: Vec<Form>,
    /// Where each row ends in `ends`. It may lack its last cells.
    rows: Vec<usize>,
}

/// How the file has a cell.
#[derive(Clone, Copy, PartialEq)]
pub enum Form {
    Null,
    /// Of CSV.
    Field,
    JsonString,
    JsonNumber,
    JsonBoolean,
    /// An array or object.
    JsonNested,
}

#[derive(Clone, Copy)]
pub struct Cell<'a> {
    pub text: &'a str,
    pub form: Form,
    pub kind: Type,
}

impl<'a> Cell<'a> {
    /// As a number or boolean of JSON; None if it is neither.
    pub fn literal(self) -> Option<Cow<'a, str>> {
        match self.form {
            Form::Null | Form::JsonNested => None,
            Form::JsonNumber | Form::JsonBoolean => Some(self.text.into()),
            Form::Field | Form::JsonString => self.kind.literal(self.text),
        }
    }
}

impl Table {
    pub fn height(&self) -> usize {
        self.rows.len()
    }

    #[inline]
    pub fn cell(&self, row: usize, column: usize) -> Cell<'_> {
        let start = |ends: &[usize], at: usize| at.checked_sub(1).map_or(0, |before| ends[before]);
        let (at, kind) = (start(&self.rows, row) + column, self.types[column]);
        if at >= self.rows[row] {
            return Cell { text: "", form: Form::Null, kind };
        }
        Cell { text: &self.texts[start(&self.ends, at)..self.ends[at]], form: self.forms[at], kind }
    }

    pub fn column(&self, column: usize) -> impl Iterator<Item = Cell<'_>> {
        (0..self.height()).map(move |row| self.cell(row, column))
    }

    pub(crate) fn push(&mut self, text: &str, form: Form) {
        self.texts += text;
        self.ends.push(self.texts.len());
        self.forms.push(form);
    }

    /// The fields of CSV, in one copy. An empty one is null.
    pub(crate) fn push_fields(&mut self, row: &Row) {
        let mut end = self.texts.len();
        self.texts +=
            str::from_utf8(row.bytes()).expect("the reader is given UTF-8, and cuts it at ASCII only");
        for field in row.fields() {
            end += field.len();
            self.ends.push(end);
            self.forms.push(if field.is_empty() { Form::Null } else { Form::Field });
        }
    }

    pub(crate) fn push_json(&mut self, value: &Value) {
        match value {
            Value::Null => self.push("", Form::Null),
            Value::String(text) => self.push(text, Form::JsonString),
            Value::Number(number) => self.push(number.as_str(), Form::JsonNumber),
            Value::Bool(flag) => self.push(&flag.to_string(), Form::JsonBoolean),
            nested => self.push(&nested.to_string(), Form::JsonNested),
        }
    }

    pub(crate) fn end_row(&mut self) {
        self.rows.push(self.ends.len());
    }

    fn note_totals(&self, notes: &Notes) {
        let Some(last) = self.height().checked_sub(1).filter(|last| *last > 1) else { return };
        let label = (0..self.names.len())
            .map(|at| self.cell(last, at).text)
            .find(|text| !text.is_empty())
            .unwrap_or("");
        if TOTALS.iter().any(|word| word.eq_ignore_ascii_case(label.trim_end_matches(':'))) {
            notes.say(&format!("The last row is called {label:?}, and counts as a row like the others"));
        }
    }

    pub(crate) fn find_types(
        &mut self,
        delimiter: u8,
        options: &Options,
        notes: &Notes,
    ) -> std::io::Result<()> {
        self.types = vec![Type::Text; self.names.len()];
        if !options.types {
            return Ok(());
        }
        self.note_totals(notes);
        let mut columns: Vec<Evidence> = self.names.iter().map(|_| Evidence::default()).collect();
        for row in 0..self.height() {
            for (at, evidence) in columns.iter_mut().enumerate() {
                let cell = self.cell(row, at);
                if cell.form == Form::JsonNumber { evidence.add_number() } else { evidence.add(cell.text) }
            }
        }
        self.types = types_of(&columns, &self.names, delimiter, options.decimal_mark, notes)?;
        for (at, kind) in
            self.types.iter().enumerate().filter(|(_, kind)| !matches!(kind, Type::Text | Type::Code))
        {
            if let Some(row) =
                self.column(at).position(|cell| !cell.text.trim().is_empty() && cell.literal().is_none())
            {
                notes.say(&stray_note(
                    &format!("Row {}", row + 1),
                    self.cell(row, at).text,
                    &self.names[at],
                    *kind,
                ));
            }
        }
        Ok(())
    }
}

impl Table {
    /// One column of JSON values, with the type that they give it.
    pub fn of_values(name: &str, values: &[Value], options: &Options) -> std::io::Result<Self> {
        let mut table = Self { names: vec![name.into()], ..Self::default() };
        for value in values {
            table.push_json(value);
            table.end_row();
        }
        table.find_types(0, options, &Notes::new(String::new()))?;
        Ok(table)
    }
}
