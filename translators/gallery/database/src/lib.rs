//! SQLite for the modules sql and sqlite: its files, and the rows of a statement as CSV.

pub mod files;

use std::ffi::CStr;
use std::io::{self, Write};

use data::CsvWriter;
use filter::Failure;
pub use rusqlite;
use rusqlite::types::ValueRef;
use rusqlite::{Statement, ffi};

/// Writes the header and the rows as `sqlite3 -csv -header` does, but that no digit or byte is lost.
pub fn write_csv<W: Write>(
    statement: &mut Statement,
    output: W,
    guards: bool,
    explain: impl Fn(rusqlite::Error) -> Failure,
    write: impl Fn(&mut CsvWriter<W>, usize, ValueRef) -> io::Result<()>,
) -> Result<(), Failure> {
    let mut csv = CsvWriter::new(output, guards).like_sqlite();
    let width = statement.column_count();
    for name in statement.column_names() {
        csv.text(name.as_bytes())?;
    }
    csv.end_row()?;
    let mut rows = statement.raw_query();
    while let Some(row) = rows.next().map_err(&explain)? {
        for column in 0..width {
            write(&mut csv, column, row.get_ref(column).map_err(&explain)?)?;
        }
        csv.end_row()?;
    }
    Ok(())
}

pub fn write_cell(csv: &mut CsvWriter<impl Write>, cell: ValueRef) -> io::Result<()> {
    match cell {
        ValueRef::Null => csv.empty(),
        ValueRef::Integer(number) => csv.value(number.to_string().as_bytes()),
        ValueRef::Real(number) => csv.value(real_text(number).as_bytes()),
        ValueRef::Text(text) => csv.text(text),
        ValueRef::Blob(bytes) => csv.value(hexadecimal(bytes).as_bytes()),
    }
}

/// With 15 digits where they give the same number again, and otherwise with 17.
pub fn real_text(number: f64) -> String {
    let print = |format: &CStr| {
        let mut buffer = [0u8; 40];
        // SAFETY: the format takes one double, and the function writes at most the buffer's length.
        unsafe {
            ffi::sqlite3_snprintf(buffer.len() as i32, buffer.as_mut_ptr().cast(), format.as_ptr(), number)
        };
        CStr::from_bytes_until_nul(&buffer).expect("it ends with NUL").to_string_lossy().into_owned()
    };
    Some(print(c"%!.15g")).filter(|text| text.parse() == Ok(number)).unwrap_or_else(|| print(c"%!.17g"))
}

/// As SQL's `hex()`.
pub fn hexadecimal(bytes: &[u8]) -> String {
    let digit = |value: u8| char::from(b"0123456789ABCDEF"[usize::from(value)]);
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

/// A name of a table or column in SQL.
pub fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}
