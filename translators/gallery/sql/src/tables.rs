//! Loads the input: the table `input` has the rows of all files, and the view `inputN` those of file N.

use std::collections::HashSet;
use std::io::Read;

use data::{Columns, Source, Value};
use database::quoted;
use database::rusqlite::types::Value as Cell;
use database::rusqlite::{Connection, Statement, params_from_iter};
use filter::Failure;

/// SQLite's.
const COLUMNS_MAX: usize = 2000;
/// The views select by this name of the row's number, so no column may have it.
const ROW_NUMBER: &str = "_rowid_";

/// Gives the names of the table's columns.
pub fn load(connection: &Connection, mut source: Source<impl Read>) -> Result<Vec<String>, Failure> {
    let mut table = Table { connection, columns: Columns::default(), names: Vec::new() };
    table.execute("begin")?;
    let mut views = Vec::new();
    loop {
        let before = connection.last_insert_rowid();
        let mut columns = Columns::default();
        let mut insert: Option<Statement> = None;
        source.rows(&mut columns, |columns, cells| {
            let statement = match &mut insert {
                Some(statement) if statement.parameter_count() == cells.len() => statement,
                _ if cells.is_empty() => return Ok(()),
                stale => stale.insert(table.prepare_insert(columns)?),
            };
            statement.execute(params_from_iter(cells.into_iter().map(cell))).map_err(Failure::input)?;
            Ok(())
        })?;
        let (stored, shown) = (table.add(&columns)?, distinct(columns.names.iter().map(String::as_str)));
        let select: Vec<String> =
            stored.iter().zip(shown).map(|(stored, name)| format!("{stored} as {}", quoted(&name))).collect();
        views.push((select.join(", "), before + 1, connection.last_insert_rowid()));
        if !source.next_file()? {
            break;
        }
    }
    if table.names.is_empty() {
        eprintln!("The input has no rows and no header, so the table input has only the column value");
        table.execute("create table input(value)")?;
    }
    for (number, (select, first, last)) in (1..).zip(views) {
        let select = if select.is_empty() { "*" } else { &select };
        table.execute(&format!(
            "create view input{number} as select {select} from input where {ROW_NUMBER} between {first} and {last}"
        ))?;
    }
    table.execute("commit")?;
    Ok(table.names)
}

struct Table<'a> {
    connection: &'a Connection,
    /// As the files name them, and as the table does.
    columns: Columns,
    names: Vec<String>,
}

impl<'a> Table<'a> {
    fn execute(&self, sql: &str) -> Result<(), Failure> {
        self.connection.execute_batch(sql).map_err(Failure::input)
    }

    /// Adds the columns that are new, and gives the quoted names of all of them.
    fn add(&mut self, columns: &Columns) -> Result<Vec<String>, Failure> {
        let places: Vec<usize> = columns.names.iter().map(|name| self.columns.place(name)).collect();
        let (old, count) = (self.names.len(), self.columns.names.len());
        if count > COLUMNS_MAX {
            return Err(Failure::input(format!(
                "The input has {count} columns or more; the limit is {COLUMNS_MAX}"
            )));
        }
        if count > old {
            self.names = distinct(self.columns.names.iter().map(String::as_str));
            let new: Vec<String> = self.names[old..].iter().map(|name| quoted(name)).collect();
            if old == 0 {
                self.execute(&format!("create table input({})", new.join(", ")))?;
            } else {
                new.iter()
                    .try_for_each(|name| self.execute(&format!("alter table input add column {name}")))?;
            }
        }
        Ok(places.into_iter().map(|place| quoted(&self.names[place])).collect())
    }

    fn prepare_insert(&mut self, columns: &Columns) -> Result<Statement<'a>, Failure> {
        let names = self.add(columns)?;
        let sql =
            format!("insert into input({}) values ({})", names.join(", "), vec!["?"; names.len()].join(", "));
        self.connection.prepare(&sql).map_err(Failure::input)
    }
}

/// SQL does not tell `a` from `A`: the second is `A_2`.
pub fn distinct<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let mut taken = HashSet::from([ROW_NUMBER.to_owned()]);
    let unused = |name: &str| {
        let name = name.replace('\0', "\u{fffd}");
        let mut choices = std::iter::once(name.clone()).chain((2..).map(|number| format!("{name}_{number}")));
        choices.find(|choice| taken.insert(choice.to_ascii_lowercase())).expect("the choices have no end")
    };
    names.into_iter().map(unused).collect()
}

/// An integer beyond 64 bits stays text, and keeps its digits. Arrays and objects are JSON text, for `->>`.
fn cell(value: Value) -> Cell {
    match value {
        Value::Null => Cell::Null,
        Value::Bool(flag) => Cell::Integer(flag.into()),
        Value::String(text) => Cell::Text(text),
        Value::Number(number) if let Some(integer) = number.as_i64() => Cell::Integer(integer),
        Value::Number(number) if number.is_f64() => number.as_f64().into(),
        other => Cell::Text(other.to_string()),
    }
}
