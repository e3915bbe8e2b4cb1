//! An SQLite database as a folder with a CSV file for each table and view, as of its last commit.

use std::fs::File;
use std::mem::ManuallyDrop;
use std::process::ExitCode;

use database::rusqlite::{Connection, Error, ErrorCode};
use database::{files, quoted, write_cell, write_csv};
use filter::{Failure, container, fill};
use tree::{Member, file_name};

/// The input, and the manifest's companions in their order.
const FILES: [&str; 3] = ["input", "input-wal", "input-journal"];
/// Those of sqlite3's `.tables`.
const TABLES: &str = r"select name from sqlite_schema where type in ('table', 'view') and name not like 'sqlite\_%' escape '\' order by name";

fn main() -> ExitCode {
    tree::run(
        &["guard"],
        |_, input, output| {
            let connection = open(input)?;
            let mut statement = connection.prepare(TABLES).map_err(explain)?;
            for name in statement.query_map([], |row| row.get::<_, String>(0)).map_err(explain)? {
                let name = name.map_err(explain)?;
                let path = format!("{}.csv", file_name(&name));
                Member { path: &path, key: &name, ..Member::default() }.write(output)?;
            }
            Ok(())
        },
        |parameters, input, wanted, output| {
            let connection = open(input)?;
            let mut statement =
                connection.prepare(&format!("select * from {}", quoted(&wanted.key))).map_err(explain)?;
            write_csv(&mut statement, output, parameters.flag("guard")?, explain, |csv, _, cell| {
                write_cell(csv, cell)
            })
        },
    )
}

/// The connection is never closed: that would copy the whole log into the database, in memory and for nothing.
fn open(input: &mut File) -> Result<ManuallyDrop<Connection>, Failure> {
    let mut start = [0; 8];
    let count = fill(input, &mut start)?;
    if let Some(kind) = container(&start[..count]) {
        return Err(Failure::input(format!("The input is no SQLite database, but {kind}")));
    }
    let given = std::env::var("LUX9_INPUTS").unwrap_or(format!("0-{}", input.metadata()?.len()));
    let mut ranges = given.split(',').filter_map(|range| {
        let (start, end) = range.split_once('-')?;
        Some(start.parse().ok()?..end.parse().ok()?)
    });
    for name in FILES {
        files::add(name, ranges.next().unwrap_or(0..0));
    }
    let connection = ManuallyDrop::new(Connection::open(FILES[0]).map_err(explain)?);
    // In this mode SQLite keeps the log's index on its heap, and needs no shared memory.
    connection.execute_batch("pragma locking_mode = exclusive").map_err(explain)?;
    Ok(connection)
}

fn explain(error: Error) -> Failure {
    Failure::input(match error.sqlite_error_code() {
        Some(ErrorCode::NotADatabase) => "The input is no SQLite database, or is encrypted".into(),
        Some(ErrorCode::DatabaseCorrupt) => format!("The database is cut off or damaged: {error}"),
        _ => format!("SQLite cannot read this: {error}"),
    })
}
