//! Times with the name of a zone, such as `10/1/2025 9:00 EST`. A name may stand for several zones, so they stay text.

use std::collections::BTreeSet;

use filter::Failure;

use crate::column::{Column, SAMPLED_CELLS, Storage};
use crate::usage::Query;
use crate::written_date::{BYTES_MAX, ORDERS, to_iso};

/// Fails if the query ranks such times, and their order as text is not that of their days and hours.
pub fn check_order<'a>(column: Column<'a>, place: usize, query: &Query) -> Result<Column<'a>, Failure> {
    let name = &column.name;
    let texts = || column.cells().map(|cell| cell.text);
    if column.storage != Storage::Text || !query.orders(name, place) {
        return Ok(column);
    }
    let Some((example, zone)) = texts().take(SAMPLED_CELLS).find_map(|text| Some((text, split(text)?.1)))
    else {
        return Ok(column);
    };
    let sorted: BTreeSet<&str> = texts().collect();
    let times: Vec<String> = sorted.into_iter().filter_map(split).map(|(time, _)| time).collect();
    let is_misordered = ORDERS.iter().any(|(_, order)| {
        let read: Option<Vec<String>> = times.iter().map(|time| to_iso(time, *order)).collect();
        read.is_some_and(|read| !read.is_sorted())
    });
    if !is_misordered {
        return Ok(column);
    }
    Err(Failure::input(format!(
        "The column {name:?} has times such as {example:?}, which would be ranked as text, since a zone's name is not read: write datetime(replace({name:?}, '{zone}', OFFSET)) with an offset such as '-05:00', or cast({name:?} as text) for the order of texts"
    )))
}

/// The time without the name of its zone, and that name.
fn split(text: &str) -> Option<(String, &str)> {
    if text.len() > BYTES_MAX {
        return None;
    }
    let is_name = |word: &&str| {
        (2..=5).contains(&word.len())
            && word.bytes().all(|byte| byte.is_ascii_uppercase())
            && !["AM", "PM", "UTC", "GMT"].contains(word)
    };
    let zone = text.split_once(':')?.1.split_whitespace().find(is_name)?;
    let time = text.split_whitespace().filter(|word| *word != zone).collect::<Vec<_>>().join(" ");
    ORDERS.iter().any(|(_, order)| to_iso(&time, *order).is_some()).then_some((time, zone))
}
