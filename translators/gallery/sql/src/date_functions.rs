//! SQLite's date functions give NULL for all but a few forms. These wrappers read more, and name what they cannot read.

use std::cell::RefCell;
use std::collections::btree_map::{BTreeMap, Entry};
use std::ops::Range;
use std::sync::Once;

use data::types::is_missing;
use database::rusqlite::functions::FunctionFlags;
use database::rusqlite::types::Value;
use database::rusqlite::{Connection, Error, Result, Statement, params_from_iter};

use crate::dates::{Dates, ambiguity, is_iso};
use crate::usage::Query;
use crate::written_date::Reading;

/// Each with the positions of the arguments that are dates.
const FUNCTIONS: [(&str, Range<usize>); 7] = [
    ("date", 0..1),
    ("time", 0..1),
    ("datetime", 0..1),
    ("julianday", 0..1),
    ("unixepoch", 0..1),
    ("strftime", 1..2),
    ("timediff", 0..2),
];
/// A spreadsheet's numbers for 1927 to 2173. SQLite would take them for days before 4400 BC.
const SERIAL_DAYS: Range<f64> = 10_000.0..100_000.0;
/// SQLite reads a smaller number as a Julian day.
const JULIAN_DAY_END: f64 = 5_373_484.5;

pub fn register(connection: &Connection, dates: &Dates, query: &Query) -> Result<()> {
    // As in `where date(day) is null`, which looks for bad dates.
    let expects_null = ["null", "isnull", "notnull", "coalesce", "ifnull"].iter().any(|word| query.has(word));
    for (name, positions) in FUNCTIONS.into_iter().filter(|(name, _)| query.has(name)) {
        let dates = dates.clone();
        let noted = Once::new();
        let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
        connection.create_scalar_function(name, -1, flags, move |call| {
            let mut args = (0..call.len()).map(|at| call.get(at)).collect::<Result<Vec<Value>>>()?;
            let has_unit = args.get(positions.end).is_some_and(is_unit);
            if has_unit || args.len() < positions.end {
                return built_in(name, &args);
            }
            // The usual case needs no second look.
            if args[positions.clone()].iter().all(|arg| matches!(arg, Value::Text(text) if is_iso(text))) {
                let result = built_in(name, &args)?;
                if result != Value::Null {
                    return Ok(result);
                }
            }
            for arg in &mut args[positions.clone()] {
                match make_readable(arg, &dates)? {
                    None => {}
                    Some(problem) if expects_null => {
                        noted.call_once(|| eprintln!("{problem}; {name}() gives NULL for it"))
                    }
                    Some(problem) => {
                        return Err(failure(format!("{problem}: correct it, or leave it out with nullif()")));
                    }
                }
            }
            built_in(name, &args)
        })?;
    }
    Ok(())
}

/// Rewrites a date in the form that SQLite reads. Returns a complaint if the value is no date.
fn make_readable(value: &mut Value, dates: &Dates) -> Result<Option<String>> {
    let text = match value {
        Value::Text(text) if !is_missing(text.trim()) && !text.eq_ignore_ascii_case("now") => text.clone(),
        Value::Integer(number) => number.to_string(),
        Value::Real(number) => number.to_string(),
        _ => return Ok(None),
    };
    match (dates.read(&text), text.parse::<f64>()) {
        (Reading::Date(iso), _) if has_valid_time(&iso)? => *value = Value::Text(iso),
        (Reading::Ambiguous, _) => return Err(failure(ambiguity(&text))),
        (_, Ok(number)) if SERIAL_DAYS.contains(&number) => {
            return Err(failure(format!(
                "{text} looks like a spreadsheet's number for a date: write date('1899-12-30', COLUMN || ' days')"
            )));
        }
        (_, Ok(number)) if number >= JULIAN_DAY_END => {
            return Err(failure(format!(
                "{text} is not a date: for seconds since 1970, write date(COLUMN, 'unixepoch')"
            )));
        }
        (_, Ok(_)) => {}
        (_, Err(_)) => return Ok(Some(format!("{:?} cannot be read as a date", format!("{text:.64}")))),
    }
    Ok(None)
}

/// Times such as 24:30, 36:00 and 10:00:00.5.5 can be sorted, but SQLite's functions give NULL for them.
fn has_valid_time(iso: &str) -> Result<bool> {
    let is_doubtful = !is_iso(iso) || iso.contains("24:") || iso.contains('.');
    Ok(!is_doubtful || built_in("julianday", &[Value::Text(iso.into())])? != Value::Null)
}

/// Whether a modifier says what the number before it counts.
fn is_unit(modifier: &Value) -> bool {
    matches!(modifier, Value::Text(text) if ["unixepoch", "julianday", "auto"].contains(&&*text.to_ascii_lowercase()))
}

/// A wrapper hides SQLite's own function, so that is called in a second database, which lasts until the program ends.
fn built_in(name: &'static str, args: &[Value]) -> Result<Value> {
    thread_local! {
        static CALLS: RefCell<BTreeMap<(&'static str, usize), Statement<'static>>> = RefCell::default();
    }
    CALLS.with_borrow_mut(|calls| {
        let statement = match calls.entry((name, args.len())) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let connection = Box::leak(Box::new(Connection::open_in_memory()?));
                place.insert(
                    connection.prepare(&format!("select {name}({})", vec!["?"; args.len()].join(", ")))?,
                )
            }
        };
        statement.query_row(params_from_iter(args), |row| row.get(0))
    })
}

fn failure(message: String) -> Error {
    Error::UserFunctionError(message.into())
}
