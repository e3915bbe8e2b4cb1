//! Tells SQLite what the query means where a column's type does not reach: in constants, behind functions such as `max`, and in copies.

use std::collections::BTreeMap;

use database::quoted;

use crate::column::Column;
use crate::usage::Query;

/// The query that is run. The names of the result's columns still come from the user's.
/// `extractions` has the SQL for nested values, which names their order already.
pub fn rewrite(query: &Query, columns: &[Column], extractions: BTreeMap<usize, String>) -> String {
    let mut edits = BTreeMap::new();
    for (index, column) in columns.iter().enumerate().filter(|(_, column)| column.is_read()) {
        if let Some(collation) = column.collation() {
            let place = columns[..=index].iter().filter(|other| other.table == column.table).count();
            for at in query.uses_of_copy(&column.name, place) {
                edits.insert(at, format!("{} collate {collation} ", query.source(at)));
            }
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
    edits.extend(extractions);
    query.edited(&edits)
}
