//! Runs SQL over CSV and JSON, in a database in memory.

mod column;
mod date_checks;
mod date_functions;
mod dates;
mod inputs;
mod instant;
mod nested;
mod reads;
mod result;
mod rewrite;
mod tables;
mod temporary_files;
mod units;
mod usage;
mod written_date;
mod zone_names;

use std::collections::BTreeMap;
use std::process::ExitCode;

use data::csv::Options;
use data::parameter_names;
use database::quoted;
use database::rusqlite::config::DbConfig;
use database::rusqlite::fallible_iterator::FallibleIterator;
use database::rusqlite::{Batch, Connection, Error};
use filter::Failure;

use column::Column;
use dates::Dates;
use reads::Reads;
use result::{Origins, write_csv, write_json};
use usage::Query;

fn main() -> ExitCode {
    temporary_files::register();
    filter::run(
        &parameter_names(&["query", "to", "guard", "dates", "filename"]),
        |parameters, input, output| {
            let query = parameters.text("query").unwrap_or("select * from input");
            let is_json = match parameters.text("to") {
                None | Some("csv") => false,
                Some("json") => true,
                Some(other) => {
                    return Err(Failure::parameters(format!("Parameter to is csv or json, not {other:?}")));
                }
            };
            let guards = parameters.flag_or("guard", true)?;
            let connection = Connection::open_in_memory().map_err(Failure::input)?;
            // A mistyped "column" would otherwise be a string.
            connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false).map_err(Failure::input)?;
            let words = Query::new(query);
            if let Some(name) = words.date_cast() {
                return Err(Failure::parameters(format!(
                    "SQLite has no type {name}, so the cast would keep only the first number: write date(COLUMN), datetime(COLUMN) or time(COLUMN)"
                )));
            }
            let mut dates = Dates::new(parameters.text("dates"))?;
            let inputs = inputs::read(parameters, input, &words)?;
            let schema: Vec<_> =
                inputs.iter().map(|files| (&*files.table, tables::column_names(files))).collect();
            let words = words.with_schema(&schema);
            let reads = Reads::of(query, &schema);
            let mut columns = Vec::new();
            for files in &inputs {
                columns.extend(tables::load(&connection, files, &words, &reads, &mut dates)?);
            }
            let options = Options::parse(parameters)?;
            nested::check_computed(
                Query::new(query).with_computed_json(&schema),
                &columns,
                &options,
                &dates,
            )?;
            let gathered = nested::gather(&words, &columns, &options)?;
            let mut edits = BTreeMap::new();
            columns.extend(nested::load(&connection, &gathered, &words, &mut dates, &mut edits)?);
            date_checks::check(&words, &columns, &dates)?;
            date_functions::register(&connection, &dates, &words).map_err(Failure::input)?;
            let explain = |error| explain(error, &columns);
            let rewritten = rewrite::rewrite(&words, &columns, edits);
            let mut originals = Batch::new(&connection, query);
            let mut statements = Batch::new(&connection, &rewritten);
            while let Some(original) = originals.next().map_err(explain)? {
                let origins = Origins::new(&original, &columns, &words);
                // A pragma may act when it is compiled, so only a changed query is compiled twice.
                let changed = if rewritten == query { None } else { statements.next().map_err(explain)? };
                let mut statement = changed.unwrap_or(original);
                if statement.column_count() == 0 {
                    statement.raw_execute().map_err(explain)?;
                } else if is_json {
                    write_json(&mut statement, &origins, output, explain)?;
                } else {
                    write_csv(&mut statement, &origins, output, guards, explain)?;
                }
            }
            Ok(())
        },
    )
}

fn explain(error: Error, columns: &[Column]) -> Failure {
    let message = match error {
        Error::SqlInputError { msg, .. } => msg,
        other => other.to_string(),
    };
    let hint = if message == "no such column: filename" {
        "; the parameter filename=true adds it".into()
    } else if message.starts_with("no such column") && !columns.is_empty() {
        let names: Vec<String> = columns
            .iter()
            .filter(|column| !column.table.is_empty())
            .take(50)
            .map(|column| quoted(&column.name))
            .collect();
        format!("; the input has {}", names.join(", "))
    } else if message.starts_with("no such table") {
        "; the table is called input, and the files of a recipe are also input1, input2 and so on".into()
    } else {
        String::new()
    };
    Failure::parameters(format!("The query failed: {message}{hint}"))
}
