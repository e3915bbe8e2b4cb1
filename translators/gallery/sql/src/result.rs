//! Writes the rows of a statement. A column that comes straight from the input has the text of its cells.

use std::io::Write;

use data::json::is_number;
use data::{Cell, CsvWriter, Form, Value};
use database::rusqlite::types::ValueRef;
use database::rusqlite::{Error, Statement};
use database::{hexadecimal, real_text, write_cell};
use filter::{Failure, Output};

use crate::column::Column;
use crate::tables::distinct;
use crate::usage::Query;

/// The input's column for each of the result's.
pub struct Origins<'a> {
    /// The result's header.
    names: Vec<String>,
    columns: Vec<Option<&'a Column<'a>>>,
    /// SQLite names the column of one side of a union, whose `$` or `true` must not go to the other.
    is_unsure: bool,
}

impl<'a> Origins<'a> {
    pub fn new(statement: &Statement, columns: &'a [Column], query: &Query) -> Self {
        let columns = statement.columns_with_metadata().map(|shown| {
            columns.iter().find(|column| {
                shown.table_name() == Some(column.table) && shown.origin_name() == Some(&column.name)
            })
        });
        let names = statement.column_names().into_iter().map(String::from).collect();
        Self { names, columns: columns.collect(), is_unsure: query.has("union") }
    }

    fn cell(&self, column: usize, value: ValueRef) -> Option<Cell<'a>> {
        let cell = self.columns[column]?.cell_of(value)?;
        let literal = cell.literal()?;
        (!self.is_unsure || (literal == cell.text && is_number(literal.as_bytes()))).then_some(cell)
    }
}

pub fn write_csv(
    statement: &mut Statement,
    origins: &Origins,
    output: &mut Output,
    guards: bool,
    explain: impl Fn(Error) -> Failure,
) -> Result<(), Failure> {
    let mut csv = CsvWriter::new(output, guards).like_sqlite();
    for name in &origins.names {
        csv.text(name.as_bytes())?;
    }
    csv.end_row()?;
    let mut rows = statement.raw_query();
    while let Some(row) = rows.next().map_err(&explain)? {
        for (column, origin) in origins.columns.iter().enumerate() {
            let value = row.get_ref(column).map_err(&explain)?;
            match origin.zip(origins.cell(column, value)) {
                Some((origin, cell)) => csv.value(origin.spelling(cell).as_bytes()),
                None => write_cell(&mut csv, value),
            }?;
        }
        csv.end_row()?;
    }
    Ok(())
}

/// An array with one row a line, as csv2json writes it.
pub fn write_json(
    statement: &mut Statement,
    origins: &Origins,
    output: &mut Output,
    explain: impl Fn(Error) -> Failure,
) -> Result<(), Failure> {
    let names = distinct(origins.names.iter().map(String::as_str));
    let keys: Vec<Value> = names.into_iter().map(Value::from).collect();
    let mut rows = statement.raw_query();
    let mut separator = "";
    output.write_all(b"[")?;
    while let Some(row) = rows.next().map_err(&explain)? {
        write!(output, "{}\n{{", std::mem::replace(&mut separator, ","))?;
        for (column, key) in keys.iter().enumerate() {
            write!(output, "{}{key}:", if column > 0 { "," } else { "" })?;
            let value = row.get_ref(column).map_err(&explain)?;
            let cell = origins.cell(column, value);
            match value {
                _ if let Some(cell @ Cell { form: Form::JsonString, .. }) = cell
                    && let Some(origin) = origins.columns[column] =>
                {
                    write!(output, "{}", Value::from(origin.spelling(cell)))
                }
                _ if let Some(literal) = cell.and_then(Cell::literal) => write!(output, "{literal}"),
                ValueRef::Null => write!(output, "null"),
                ValueRef::Integer(number) => write!(output, "{number}"),
                ValueRef::Real(number) => write!(output, "{}", real_text(number).replace("Inf", "9.0e+999")),
                ValueRef::Text(text) => write!(output, "{}", Value::from(String::from_utf8_lossy(text))),
                ValueRef::Blob(bytes) => write!(output, "\"{}\"", hexadecimal(bytes)),
            }?;
        }
        output.write_all(b"}")?;
    }
    Ok(output.write_all(b"\n]\n")?)
}
