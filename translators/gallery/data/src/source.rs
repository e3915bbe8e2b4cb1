//! The files of the input as rows, whether they are CSV or JSON.

use std::io::{BufRead, Read};

use filter::{Encoding, Failure, Parameters, Reading, Text};
use serde_json::Value;

use crate::header::Header;
use crate::layout::Layout;
use crate::notes::Notes;
use crate::options::{self, Options};
use crate::reader::{Reader, Row};
use crate::types::Types;
use crate::{Columns, json_rows, labelled, whole_file};

/// A module's own parameters, and those of a [`Source`].
pub fn parameter_names(own: &[&'static str]) -> Vec<&'static str> {
    [own, &["from"], options::NAMES].concat()
}

pub struct Source<R> {
    text: Text<R>,
    options: Options,
    /// The parameter `from`; None is sniffed.
    is_json: Option<bool>,
    /// Of the last CSV file, which the next may continue.
    header: Option<Header>,
}

impl<R: Read> Source<R> {
    pub fn new(parameters: &Parameters, input: R) -> Result<Self, Failure> {
        let is_json = match parameters.text("from") {
            None => None,
            Some(format @ ("csv" | "json")) => Some(format == "json"),
            Some(other) => {
                return Err(Failure::parameters(format!("Parameter from is csv or json, not {other:?}")));
            }
        };
        let text = Text::new(input, Encoding::given(parameters)?, Reading::Unicode);
        Ok(Self { text, options: Options::parse(parameters)?, is_json, header: None })
    }

    /// Goes on to the next file. False after the last.
    pub fn next_file(&mut self) -> Result<bool, Failure> {
        Ok(self.text.next_file()?)
    }

    /// JSON in a Markdown fence or behind a comment counts too: it gets an error, and would pass for CSV.
    pub fn is_json(&mut self) -> Result<bool, Failure> {
        let start = self.text.fill_buf()?.trim_ascii_start();
        let sniffed = ["{", "[", "```", "//", "/*"].iter().any(|mark| start.starts_with(mark.as_bytes()));
        Ok(self.is_json.unwrap_or(sniffed))
    }

    /// Calls `parse` with all of this file.
    pub fn whole<T>(&mut self, parse: impl FnOnce(String) -> Result<T, Failure>) -> Result<T, Failure> {
        parse(whole_file(&mut self.text)?).map_err(|failure| labelled(failure, &self.text.label()))
    }

    /// Calls `each` with the rows of this file. A row has a cell for each column so far; an empty field is null.
    pub fn rows(
        &mut self,
        columns: &mut Columns,
        mut each: impl FnMut(&Columns, Vec<Value>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        if !self.is_json()? {
            return self.csv_rows(columns, each).map_err(|failure| labelled(failure, &self.text.label()));
        }
        self.whole(|text| {
            json_rows(&text, |row| {
                let cells = columns.cells(row);
                each(columns, cells)
            })
        })
    }

    fn csv_rows(
        &mut self,
        columns: &mut Columns,
        mut each: impl FnMut(&Columns, Vec<Value>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let Self { text, options, header, .. } = self;
        let mut notes = Notes::new(text.label());
        let sample = text.fill_buf()?;
        let layout = Layout::sniff(sample, options);
        layout.notes.iter().for_each(|note| notes.say(note));
        let types = options.types.then(|| {
            let rows = layout.rows(sample).skip(usize::from(options.header));
            Types::sniff(rows, layout.dialect.delimiter, options.decimal_comma, &notes)
        });
        let mut reader = Reader::new(text, layout.dialect, layout.skip)?;
        let mut row = Row::default();
        let mut names: Option<Vec<String>> = None;
        while reader.read(&mut row)? {
            if row.has_stray_quote {
                notes.line(
                    row.line,
                    "has text after a closing quote; quotes=false reads quotes as ordinary characters",
                );
            }
            if options.tidy && row.is_blank() {
                continue;
            }
            if options.header && names.is_none() {
                let is_data = header.as_ref().is_some_and(|last| last.is_continued_by(&row, &mut notes));
                if !is_data {
                    row.narrow(if options.tidy { 1 } else { usize::MAX });
                    *header = Some(Header::new(&row, &mut notes)?);
                }
                let keys = header.iter().flat_map(|header| &header.keys);
                for name in names.insert(keys.map(|key| name_of(key)).collect()) {
                    columns.place(name);
                }
                if !is_data {
                    continue;
                }
            }
            if let Some(header) = header {
                row.narrow(if options.tidy { header.keys.len() } else { usize::MAX });
                if !header.admits(&row, options, &mut notes)? {
                    continue;
                }
            }
            let values = row.fields().enumerate().map(|(column, field)| {
                let literal =
                    types.as_ref().and_then(|types| types.literal(field, column, row.line, &mut notes));
                match literal.and_then(|literal| serde_json::from_slice(&literal).ok()) {
                    Some(value) => value,
                    None if field.is_empty() => Value::Null,
                    None => String::from_utf8_lossy(field).into(),
                }
            });
            let cells = match &names {
                Some(names) => columns.arrange(names.iter().zip(values)),
                None => columns.cells(values.collect()),
            };
            each(columns, cells)?;
        }
        Ok(())
    }
}

/// A header keeps its names as `"name":`.
fn name_of(key: &[u8]) -> String {
    serde_json::from_slice(&key[..key.len() - 1]).expect("a header's key is a JSON string")
}
