//! CSV to a JSON array with one row a line: objects named by the header row, or arrays without one.

mod typing;

use std::io::{self, BufRead, Read, Write};
use std::process::ExitCode;

use data::csv::{self, CsvFile, Header, Notes, Options};
use data::json;
use filter::{Encoding, Failure, Output, Reading, Text};
use typing::Typing;

fn main() -> ExitCode {
    filter::run(csv::NAMES, |parameters, input, output| {
        let mut table = Table { options: Options::parse(parameters)?, output, header: None, has_rows: false };
        let mut text = Text::new(input, Encoding::given(parameters)?, Reading::Unicode);
        loop {
            // Its errors name the file themselves.
            text.fill_buf()?;
            table.add_file(&mut text).map_err(|error| Failure::input(format!("{}{error}", text.label())))?;
            if !text.next_file()? {
                return Ok(table.output.write_all(if table.has_rows { b"\n]\n" } else { b"[\n]\n" })?);
            }
        }
    })
}

/// The array that is being written.
struct Table<'a> {
    options: Options,
    output: &'a mut Output,
    header: Option<Header>,
    has_rows: bool,
}

impl Table<'_> {
    fn add_file(&mut self, text: &mut Text<impl Read>) -> io::Result<()> {
        let Self { options, output, header, has_rows } = self;
        let notes = Notes::new(text.label());
        let mut file = CsvFile::open(text, options)?;
        let mut typing = options.types.then(|| Typing::sniff(&mut file, options, &notes)).transpose()?;
        let mut keys: Vec<String> = Vec::new();
        file.read(header, |header, row, notes| {
            if let Some(header) = header.filter(|_| keys.is_empty()) {
                keys = header.names.iter().map(|name| format!("{}:", data::Value::from(&**name))).collect();
            }
            output.write_all(if std::mem::replace(has_rows, true) { b",\n" } else { b"[\n" })?;
            output.write_all(if header.is_some() { b"{" } else { b"[" })?;
            let needs_escapes = json::needs_escapes(row.bytes());
            let mut typed = typing.as_mut().map(|typing| (typing, row.texts()));
            for (column, field) in row.fields().enumerate() {
                if column > 0 {
                    output.write_all(b",")?;
                }
                if let Some(key) = keys.get(column) {
                    output.write_all(key.as_bytes())?;
                }
                match typed
                    .as_mut()
                    .and_then(|(typing, texts)| typing.literal(texts.next()?, column, row.line, notes))
                {
                    Some(literal) => output.write_all(literal.as_bytes())?,
                    None if needs_escapes => json::write_string(output, field)?,
                    None => {
                        output.write_all(b"\"")?;
                        output.write_all(field)?;
                        output.write_all(b"\"")?;
                    }
                }
            }
            output.write_all(if header.is_some() { b"}" } else { b"]" })
        })?;
        Ok(())
    }
}
