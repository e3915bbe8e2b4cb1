//! Runs SQL over CSV and JSON, in a database in memory.

mod tables;

use std::io::Write;
use std::process::ExitCode;

use data::{Source, Value, parameter_names};
use database::rusqlite::config::DbConfig;
use database::rusqlite::fallible_iterator::FallibleIterator;
use database::rusqlite::types::ValueRef;
use database::rusqlite::{Batch, Connection, Error, Statement};
use database::{hexadecimal, quoted, real_text, write_csv};
use filter::{Failure, Output};

fn main() -> ExitCode {
    filter::run(&parameter_names(&["query", "to", "guard"]), |parameters, input, output| {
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
        let columns = tables::load(&connection, Source::new(parameters, input)?)?;
        let explain = |error| explain(error, &columns);
        let mut statements = Batch::new(&connection, query);
        while let Some(mut statement) = statements.next().map_err(explain)? {
            if statement.column_count() == 0 {
                statement.raw_execute().map_err(explain)?;
            } else if is_json {
                write_json(&mut statement, output, explain)?;
            } else {
                write_csv(&mut statement, &mut *output, guards, explain)?;
            }
        }
        Ok(())
    })
}

/// An array with one row a line, as csv2json writes it.
fn write_json(
    statement: &mut Statement,
    output: &mut Output,
    explain: impl Fn(Error) -> Failure,
) -> Result<(), Failure> {
    let names = tables::distinct(statement.column_names());
    let keys: Vec<Value> = names.into_iter().map(Value::from).collect();
    let mut rows = statement.raw_query();
    let mut separator = "";
    output.write_all(b"[")?;
    while let Some(row) = rows.next().map_err(&explain)? {
        write!(output, "{}\n{{", std::mem::replace(&mut separator, ","))?;
        for (column, key) in keys.iter().enumerate() {
            write!(output, "{}{key}:", if column > 0 { "," } else { "" })?;
            match row.get_ref(column).map_err(&explain)? {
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

fn explain(error: Error, columns: &[String]) -> Failure {
    let message = match error {
        Error::SqlInputError { msg, .. } => msg,
        other => other.to_string(),
    };
    let hint = if message.starts_with("no such column") && !columns.is_empty() {
        let names: Vec<String> = columns.iter().take(50).map(|name| quoted(name)).collect();
        format!("; the input has {}", names.join(", "))
    } else if message.starts_with("no such table") {
        "; the table is called input, and the files of a recipe are also input1, input2 and so on".into()
    } else {
        String::new()
    };
    Failure::parameters(format!("The query failed: {message}{hint}"))
}
