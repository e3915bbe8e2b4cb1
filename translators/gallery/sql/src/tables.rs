//! Loads the input: the table `input` has the rows of all files, and the view `inputN` those of file N. A further input of
//! a recipe is a table with the name of its key.

use std::collections::{HashMap, HashSet};

use data::types::Type;
use data::{Columns, Table};
use database::quoted;
use database::rusqlite::{self, Connection, params_from_iter};
use filter::Failure;

use crate::column::{Column, DATES, DIGITS, Storage, compare_spelled};
use crate::dates::Dates;
use crate::inputs::Files;
use crate::reads::Reads;
use crate::usage::{Query, Use};
use crate::zone_names;

/// SQLite's.
const COLUMNS_MAX: usize = 2000;
/// Of one insert. Starting a statement costs more than storing a row.
const VALUES_MAX: usize = 128;
/// The views select by this name of the row's number, so no column may have it.
const ROW_NUMBER: &str = "_rowid_";

pub fn load<'a>(
    connection: &Connection,
    Files { table, contents: files, names: file_names }: &'a Files,
    query: &Query,
    reads: &Reads,
    dates: &mut Dates,
) -> Result<Vec<Column<'a>>, Failure> {
    let mut all = Columns::default();
    let places: Vec<Vec<usize>> = files.iter().map(|file| places_of(file, &mut all)).collect();
    let count = all.names.len();
    if count > COLUMNS_MAX {
        return Err(Failure::input(format!("The input has {count} columns; the limit is {COLUMNS_MAX}")));
    }
    if count == 0 {
        eprintln!("The input has no rows and no header, so the table {table} has only the column value");
        all.place("value");
    }
    let mut parts = vec![Vec::new(); all.names.len()];
    for (file, places) in files.iter().zip(&places) {
        places.iter().enumerate().for_each(|(at, place)| parts[*place].push((file, at)));
    }
    let names = distinct(all.names.iter().map(String::as_str)).into_iter().zip(&all.names);
    let columns = names.zip(parts).zip(1..).map(|(((name, in_file), parts), place)| {
        let uses = [query.uses(&name), query.uses(in_file)].concat();
        if uses.is_empty() && !reads.has(table, &name) {
            return Ok(Column::unread(table, name));
        }
        checked_column(table, name, place, parts, &uses, query, dates)
    });
    let columns: Vec<Column> = columns.collect::<Result<_, _>>()?;
    create(connection, table, &columns, dates).map_err(Failure::input)?;
    if file_names.is_some() {
        connection.execute_batch("alter table input add column filename text").map_err(|error| {
            Failure::input(format!("The column filename cannot be added ({error}): leave out filename=true"))
        })?;
    }
    for (number, (file, places)) in (1usize..).zip(files.iter().zip(places)) {
        let own: Vec<&Column> = places.into_iter().map(|place| &columns[place]).collect();
        let name = file_names.as_ref().map(|names| names[number - 1].as_str());
        insert(connection, table, number, file, name, &own).map_err(Failure::input)?;
    }
    Ok(columns)
}

/// Chooses how a column is stored. Fails if the query would get a wrong answer from it.
pub fn checked_column<'a>(
    table: &'a str,
    name: String,
    place: usize,
    parts: Vec<(&'a Table, usize)>,
    uses: &[Use],
    query: &Query,
    dates: &mut Dates,
) -> Result<Column<'a>, Failure> {
    Column::new(table, name, place, parts, uses, query)?
        .check_amount_order(place, query)?
        .check_empty_text(query)?
        .check_number_bounds(query)?
        .with_dates(dates, place, uses, query)?
        .check_date_bounds(dates, query)
        .and_then(|column| zone_names::check_order(column, place, query))
}

/// Makes the collation of dates, or replaces it with one that knows more of them.
pub fn order_dates(connection: &Connection, dates: &Dates) -> rusqlite::Result<()> {
    let dates = dates.clone();
    connection.create_collation(DATES, move |a, b| dates.compare(a, b))
}

/// The names that `load` gives the columns of the files.
pub fn column_names(files: &Files) -> Vec<String> {
    let mut all = Columns::default();
    for file in &files.contents {
        places_of(file, &mut all);
    }
    distinct(all.names.iter().map(String::as_str))
}

/// SQL does not tell `amount` from `Amount`, so a name joins an earlier file's column in any letter case.
fn places_of(file: &Table, all: &mut Columns) -> Vec<usize> {
    let own: HashSet<&String> = file.names.iter().collect();
    let known = all.names.iter().enumerate().rev();
    let mut free: HashMap<String, usize> = known.map(|(at, name)| (name.to_ascii_lowercase(), at)).collect();
    for exact in all.names.iter().filter(|name| own.contains(name)) {
        free.remove(&exact.to_ascii_lowercase());
    }
    let place = |name: &String| free.remove(&name.to_ascii_lowercase()).unwrap_or_else(|| all.place(name));
    file.names.iter().map(place).collect()
}

/// A declared type makes SQLite convert the other side of a comparison.
fn create(connection: &Connection, table: &str, columns: &[Column], dates: &Dates) -> rusqlite::Result<()> {
    order_dates(connection, dates)?;
    connection.create_collation(DIGITS, |a, b| compare_spelled(Type::Number('.', ""), false, a, b))?;
    let mut declarations = Vec::new();
    for (at, column) in columns.iter().enumerate() {
        let collation = column.collation().map_or_else(|| format!("{table} {at}"), String::from);
        let collated = format!("text collate {}", quoted(&collation));
        let declared = match column.storage {
            Storage::Text => "text",
            Storage::Integer => "integer",
            Storage::Real => "real",
            Storage::Mixed => &format!("collate {DIGITS}"),
            Storage::Spelled(kind, is_exact) => {
                connection
                    .create_collation(&*collation, move |a, b| compare_spelled(kind, is_exact, a, b))?;
                &collated
            }
            Storage::Dates(_) | Storage::Digits => &collated,
        };
        declarations.push(format!("{} {declared}", quoted(&column.name)));
    }
    connection.execute_batch(&format!("create table {}({})", quoted(table), declarations.join(", ")))
}

fn insert<'a>(
    connection: &Connection,
    table: &str,
    number: usize,
    file: &'a Table,
    file_name: Option<&'a str>,
    columns: &[&Column<'a>],
) -> rusqlite::Result<()> {
    let read: Vec<_> = columns.iter().enumerate().filter(|(_, column)| column.is_read()).collect();
    let mut stored: Vec<String> = read.iter().map(|(_, column)| quoted(&column.name)).collect();
    let shown = columns.iter().zip(distinct(file.names.iter().map(String::as_str)));
    let mut shown: Vec<String> =
        shown.map(|(column, name)| format!("{} as {}", quoted(&column.name), quoted(&name))).collect();
    if file_name.is_some() {
        stored.push("filename".into());
        shown.push("filename".into());
    }
    let select = if shown.is_empty() { "*".into() } else { shown.join(", ") };
    // A row without cells only gets its number.
    let (names, row) = match stored.len() {
        0 => (ROW_NUMBER.into(), "(null)".into()),
        count => (stored.join(", "), format!("({})", vec!["?"; count].join(", "))),
    };
    connection.execute_batch("begin")?;
    let mut done = 0;
    for rows in [(VALUES_MAX / stored.len().max(1)).max(1), 1] {
        let values = vec![&*row; rows].join(", ");
        let mut statement =
            connection.prepare(&format!("insert into {}({names}) values {values}", quoted(table)))?;
        while done + rows <= file.height() {
            let cells = (done..done + rows).flat_map(|row| {
                let cells = read.iter().map(move |(at, column)| column.stored(file.cell(row, *at)));
                cells.chain(file_name.map(Into::into))
            });
            statement.execute(params_from_iter(cells))?;
            done += rows;
        }
    }
    connection.execute_batch("commit")?;
    if table != "input" {
        return Ok(());
    }
    let last = connection.last_insert_rowid();
    let first = last + 1 - file.height() as i64;
    connection.execute_batch(&format!(
            "create view input{number} as select {select} from input where {ROW_NUMBER} between {first} and {last}"
))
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
