//! Strings in nested JSON. Those that one expression extracts are a column, with a column's type, order and checks.

use std::collections::BTreeMap;

use data::csv::Options;
use data::types::{Type, is_missing};
use data::{Cell, Form, Table, Value, serde_json};
use database::rusqlite::functions::FunctionFlags;
use database::rusqlite::types::{Value as SqlValue, ValueRef};
use database::rusqlite::{self, Connection};
use filter::Failure;

use crate::column::{Column, DATES, DIGITS, Storage, compare_spelled, number};
use crate::dates::{Dates, Spelling};
use crate::tables;
use crate::usage::{Extraction, Query, Step, Use};

/// The values of each extraction that the query does more with than to show it, if there are strings among them.
pub fn gather(query: &Query, columns: &[Column], options: &Options) -> Result<Vec<Table>, Failure> {
    let is_used = |one: &&Extraction| {
        query.needs_order() && !query.is_flat() || query.uses(&one.name).iter().any(|one| *one != Use::Shown)
    };
    let mut found: Vec<_> = query.extractions.iter().filter(is_used).map(|one| (one, Vec::new())).collect();
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let keys = query.chosen_keys();
    let mut add = |trail: &[Option<&str>], value: &Value| {
        let key = trail[trail.len() - 1];
        for (extraction, values) in &mut found {
            if !extraction.paths.iter().any(|path| ends_with(trail, path)) {
                continue;
            }
            let is_walked = extraction.is_walked();
            if extraction.takes_keys {
                values.extend(key.map(Value::from));
            } else if (value.is_string() || value.is_number())
                && (!is_walked || keys.as_ref().zip(key).is_none_or(|(keys, key)| keys.contains(&key)))
            {
                values.push(value.clone());
            }
        }
    };
    for column in columns {
        for cell in column.cells().filter(|cell| cell.text.starts_with(['{', '['])) {
            // SQLite reports a cell that is no JSON, if the query reads it as such.
            if let Ok(value) = serde_json::from_str::<Value>(cell.text) {
                walk(&value, &mut vec![Some(&column.name)], &mut add);
            }
        }
    }
    found.retain(|(_, values)| values.iter().any(Value::is_string));
    found.iter().map(|(one, values)| Ok(Table::of_values(&one.name, values, options)?)).collect()
}

/// `trail` has the key of each level, and None for an element of an array.
fn walk<'a>(
    value: &'a Value,
    trail: &mut Vec<Option<&'a str>>,
    visit: &mut impl FnMut(&[Option<&str>], &Value),
) {
    let members = value.as_object().into_iter().flatten().map(|(key, child)| (Some(&**key), child));
    let elements = value.as_array().into_iter().flatten().map(|child| (None, child));
    for (key, child) in members.chain(elements) {
        trail.push(key);
        visit(trail, child);
        walk(child, trail, visit);
        trail.pop();
    }
}

fn ends_with(trail: &[Option<&str>], path: &[Step]) -> bool {
    let Some((step, path)) = path.split_last() else { return true };
    let Some((key, outer)) = trail.split_last() else { return false };
    match step {
        Step::Member(name) => key.is_some_and(|key| key.eq_ignore_ascii_case(name)) && ends_with(outer, path),
        Step::Element => key.is_none() && ends_with(outer, path),
        Step::Child => ends_with(outer, path),
        Step::Descendant => (0..trail.len()).any(|len| ends_with(&trail[..len], path)),
    }
}

/// Checks the extractions as columns. Returns those with an order of their own, and adds the SQL that gives it to `edits`.
pub fn load<'a>(
    connection: &Connection,
    gathered: &'a [Table],
    query: &Query,
    dates: &mut Dates,
    edits: &mut BTreeMap<usize, String>,
) -> Result<Vec<Column<'a>>, Failure> {
    let mut columns = Vec::new();
    for (index, table) in gathered.iter().enumerate() {
        let name = &table.names[0];
        let uses = query.uses(name);
        let kind = table.types[0];
        let is_number = matches!(kind, Type::Number(..));
        let needs_value =
            query.needs_order() || uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared));
        // Strings of digits are often keys, which other strings must still equal.
        if kind == Type::Boolean || is_number && !needs_value {
            continue;
        }
        let extraction = query.extractions.iter().find(|one| one.name == *name).expect("it named the table");
        let has_json_numbers = table.column(0).any(|cell| cell.form == Form::JsonNumber);
        // The fields of a record, such as a name and an age, are no column.
        let is_text = |cell: Cell| cell.literal().is_none() && !is_missing(cell.text);
        if extraction.is_walked() && has_json_numbers && table.column(0).any(is_text) {
            continue;
        }
        let column = tables::checked_column("", name.clone(), 0, vec![(table, 0)], &uses, query, dates)?;
        if extraction.gives_json {
            let sorts_as_text = matches!(column.storage, Storage::Text | Storage::Dates(Spelling::Iso));
            if !sorts_as_text && query.orders(name, 0) {
                return Err(Failure::input(format!(
                    "{name} gives JSON, which is ranked as text with its quotes: write ->> for the value"
                )));
            }
            continue;
        }
        let order = format!("nested_{index}");
        let collation = match column.storage {
            Storage::Text | Storage::Mixed => continue,
            Storage::Dates(_) => DATES,
            Storage::Digits => DIGITS,
            Storage::Integer | Storage::Real | Storage::Spelled(..) => {
                let is_exact = column.storage == Storage::Spelled(kind, true);
                register_amounts(connection, &order, kind, is_exact).map_err(Failure::input)?;
                &order
            }
        };
        let is_stored_as_number = matches!(column.storage, Storage::Integer | Storage::Real);
        let mut blanks: Vec<&str> = table
            .column(0)
            .filter(|cell| column.stored(*cell) == ValueRef::Null)
            .map(|cell| cell.text)
            .collect();
        blanks.sort_unstable();
        blanks.dedup();
        for at in query.places_of(name).into_iter().filter(|at| !query.is_read_as_text(*at)) {
            let value = blanks
                .iter()
                .fold(query.source(at).to_owned(), |sql, blank| format!("nullif({sql}, '{blank}')"));
            let sql = if is_stored_as_number && (has_json_numbers || query.needs_number(at, name)) {
                format!("{order}({value})")
            } else if is_number {
                // The cast makes SQLite convert a number that the text is compared with.
                format!("(cast({value} as text) collate {collation})")
            } else {
                format!("({value} collate {collation})")
            };
            edits.insert(at, query.with_own_name(at, sql));
        }
        columns.push(column);
    }
    tables::order_dates(connection, dates).map_err(Failure::input)?;
    Ok(columns)
}

/// Fails if SQLite would rank or add strings from computed JSON wrongly. `query` comes from `with_computed_json`.
pub fn check_computed(
    mut query: Query,
    columns: &[Column],
    options: &Options,
    dates: &Dates,
) -> Result<(), Failure> {
    let needs_value = |one: &&Extraction| {
        let computes = |at: &usize| !query.is_read_as_text(*at) && query.needs_number(*at, &one.name);
        query.orders(&one.name, 0) || query.places_of(&one.name).iter().any(computes)
    };
    query.extractions = query.extractions.iter().filter(needs_value).cloned().collect();
    let query = &query;
    for table in &gather(query, columns, options)? {
        let name = &table.names[0];
        let (parts, uses) = (vec![(table, 0)], query.uses(name));
        let column = tables::checked_column("", name.clone(), 0, parts, &uses, query, &mut dates.clone())?;
        let is_amount = |cell: Cell| !is_missing(cell.text) && cell.text.trim().parse::<f64>().is_err();
        let is_misread = match column.storage {
            Storage::Text | Storage::Mixed | Storage::Dates(Spelling::Iso) => false,
            Storage::Dates(_) => query.needs_order(),
            _ => table.types[0] != Type::Boolean && (query.orders(name, 0) || table.column(0).any(is_amount)),
        };
        if is_misread {
            return Err(Failure::input(format!(
                "{name} takes numbers or dates from computed JSON, where they are only text: apply the path to the column itself, or give the JSON a name in a subquery"
            )));
        }
    }
    Ok(())
}

/// A collation that orders such amounts, and a function of the same name that makes numbers of them.
fn register_amounts(connection: &Connection, name: &str, kind: Type, is_exact: bool) -> rusqlite::Result<()> {
    connection.create_collation(name, move |a, b| compare_spelled(kind, is_exact, a, b))?;
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
    connection.create_scalar_function(name, 1, flags, move |call| {
        let text = call.get_raw(0).as_str().ok();
        match text.and_then(|text| number(&kind.literal(text)?)) {
            Some(ValueRef::Integer(whole)) => Ok(SqlValue::Integer(whole)),
            Some(ValueRef::Real(real)) => Ok(SqlValue::Real(real)),
            _ => call.get(0),
        }
    })
}
