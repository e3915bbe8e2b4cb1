//! Tells SQLite what the query means where a column's type does not reach: in constants, and behind functions such as `max`.

use std::collections::BTreeMap;

use database::quoted;

use crate::column::Column;
use crate::usage::Query;

/// The query that is run. The names of the result's columns still come from the user's.
pub fn rewrite(query: &Query, columns: &[Column]) -> String {
    let mut edits = BTreeMap::new();
    for column in columns.iter().filter(|column| column.is_read()) {
        if let Some(collation) = column.collation() {
            for at in query.order_losses(&column.name) {
                edits.insert(at, format!("{} collate {collation} ", query.source(at)));
                // Without a name, a column is called as it is written, and an outer query or a new table sees that.
                if let Some((last, written)) = query.unnamed_item(at) {
                    edits.insert(last, format!(") as {} ", quoted(written)));
                }
            }
        }
        // The query's words do not show which table's column is meant.
        let namesakes = || {
            columns.iter().filter(|other| other.is_read() && other.name.eq_ignore_ascii_case(&column.name))
        };
        for (at, constant) in query.constants(&column.name) {
            if let Some(stored) = column.stored_constant(constant)
                && namesakes().all(|other| other.stored_constant(constant).as_ref() == Some(&stored))
            {
                edits.insert(at, format!(" {stored} "));
            }
        }
    }
    query.edited(&edits)
}
