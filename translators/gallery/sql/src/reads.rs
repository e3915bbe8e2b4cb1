//! Asks SQLite which columns a query reads, so that the others need not be loaded.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};

use database::quoted;
use database::rusqlite::Connection;
use database::rusqlite::config::DbConfig;
use database::rusqlite::hooks::{AuthAction, AuthContext, Authorization};

/// Pairs of a table and a column. None stands for all.
pub struct Reads(Option<HashSet<(String, String)>>);

impl Reads {
    /// `tables` has the name of each table, and those of its columns.
    pub fn of(query: &str, tables: &[(&str, Vec<String>)]) -> Self {
        Self(authorized(query, tables))
    }

    pub fn has(&self, table: &str, column: &str) -> bool {
        self.0.as_ref().is_none_or(|reads| reads.contains(&(table.into(), column.into())))
    }
}

/// Compiles the query against empty tables. None unless it is one statement that only reads these tables.
fn authorized(query: &str, tables: &[(&str, Vec<String>)]) -> Option<HashSet<(String, String)>> {
    // SQLite does not ask the authorizer about the columns on which such a join matches.
    let lower = query.to_ascii_lowercase();
    if lower.contains("using") || lower.contains("natural") {
        return None;
    }
    let mut connection = Connection::open_in_memory().ok()?;
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, false).ok()?;
    for (table, columns) in tables {
        let columns: Vec<String> = columns.iter().map(|name| quoted(name)).collect();
        connection.execute_batch(&format!("create table {}({})", quoted(table), columns.join(", "))).ok()?;
    }
    let reads = Arc::new(Mutex::new(HashSet::new()));
    let seen = reads.clone();
    let authorizer = move |context: AuthContext| match context.action {
        AuthAction::Read { table_name, column_name } => {
            seen.lock().expect("there is one thread").insert((table_name.to_owned(), column_name.to_owned()));
            Authorization::Allow
        }
        AuthAction::Select | AuthAction::Function { .. } | AuthAction::Recursive => Authorization::Allow,
        _ => Authorization::Deny,
    };
    connection.authorizer(Some(authorizer)).ok()?;
    // This fails for several statements too. `vacuum` is one that needs no authorization.
    connection.prepare(query).ok().filter(|statement| statement.readonly())?;
    let reads = std::mem::take(&mut *reads.lock().ok()?);
    // The schema shows the types of columns, which depend on their cells.
    let is_own = |name: &str| tables.iter().any(|(table, _)| table.eq_ignore_ascii_case(name));
    reads.iter().all(|(table, _)| is_own(table)).then_some(reads)
}
