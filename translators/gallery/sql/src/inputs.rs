//! The files of a run: a recipe's further inputs, which come first, and then the files of the table `input`.

use std::io::{self, Read};

use data::{Source, Table, serde_json};
use filter::{Failure, Parameters};

use crate::usage::Query;

/// A buffer cannot grow beyond 1 GiB.
const INPUT_BYTES_MAX: u64 = 768 * 1024 * 1024;

/// The files that make up one table.
pub struct Files {
    pub table: String,
    pub contents: Vec<Table>,
    /// One for each file, if the table is to have the column `filename`.
    pub names: Option<Vec<String>>,
}

pub fn read(parameters: &Parameters, input: impl Read, query: &Query) -> Result<Vec<Files>, Failure> {
    let mut source = Source::new(parameters, Bounded(input.take(INPUT_BYTES_MAX + 1)))?;
    let mut all = Vec::new();
    for key in list_in("LUX9_USING").unwrap_or_default() {
        // The others are meant for other stages, and need not be tables.
        if query.has(&key) || query.has(&format!("\"{key}")) {
            all.push(Files { table: key, contents: vec![source.table(usize::MAX)?], names: None });
        }
        source.next_file()?;
    }
    let contents = source.tables(usize::MAX)?;
    let names = parameters.flag("filename")?.then(|| names_of(contents.len())).transpose()?;
    all.push(Files { table: "input".into(), contents, names });
    all.iter().for_each(note_empty_text);
    Ok(all)
}

/// Fails at its limit, where `Take` would end as if that were all.
struct Bounded<R>(io::Take<R>);

impl<R: Read> Read for Bounded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.0.limit() == 0 {
            return Err(io::Error::other(
                "The input is larger than sql's limit of 768 MiB: split it, or filter it with grep first",
            ));
        }
        self.0.read(buffer)
    }
}

/// An earlier `sql` stage writes an empty text as `""`. Many other programs write a missing value so, hence it is read as NULL.
fn note_empty_text(Files { table, contents, .. }: &Files) {
    if let Some(line) = contents.iter().find_map(|file| file.empty_text_line) {
        eprintln!(
            "The empty text \"\" at line {line} is NULL in the table {table}; if sql wrote it, to=json in that stage keeps it"
        );
    }
}

fn names_of(count: usize) -> Result<Vec<String>, Failure> {
    list_in("LUX9_NAMES").filter(|names| names.len() == count).ok_or_else(|| {
        Failure::parameters("The input has no file names: use filename=true in the first stage of a recipe, or of a path below /x")
    })
}

fn list_in(variable: &str) -> Option<Vec<String>> {
    serde_json::from_str(&std::env::var(variable).ok()?).ok()
}
