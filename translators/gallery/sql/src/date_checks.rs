//! Fails or warns where a query may take a written date, of the input or of its own, for text or for a number.

use std::collections::HashSet;

use filter::Failure;

use crate::column::{Column, Storage, refuse_or_note};
use crate::dates::{Dates, Spelling, ambiguity, is_iso, may_be_date};
use crate::instant::Instant;
use crate::usage::{Query, Use};
use crate::written_date::{ORDERS, Reading, to_iso};

pub fn check(query: &Query, columns: &[Column], dates: &Dates) -> Result<(), Failure> {
    let dated = || columns.iter().filter(|column| column.has_dates());
    check_joined(query, dated(), dates)?;
    let written = dated().filter(|column| column.storage == Storage::Dates(Spelling::Written));
    let names: Vec<String> = dated().flat_map(|column| query.names_of(&column.name)).collect();
    for column in written.filter(|column| !query.treats_as_dates(&column.name, &names)) {
        eprintln!(
            "Inside an expression, the dates of the column {0:?} are plain text, as written in the input. To sort, compare or match them as YYYY-MM-DD, write date({0:?}) there; to count days, write julianday({0:?})",
            column.name
        );
    }
    // The start of an ISO date, such as 2025-01, sorts in the right place. 01.2025 does not.
    let is_unreadable = |text: &&str| {
        let starts_with_year =
            text.split('-').next().is_some_and(|year| year.len() == 4 && year.parse::<u16>().is_ok());
        text.contains(|letter: char| letter.is_ascii_digit())
            && !starts_with_year
            && dates.read(text) == Reading::NoDate
    };
    if let Some(text) = query.strings_compared_with(&names).into_iter().find(is_unreadable) {
        let message = format!(
            "{text:?} in the query is not a date, but is compared with dates: write it as YYYY-MM-DD"
        );
        refuse_or_note(message, query.ranks(text))?;
    }
    let is_written_date = |text: &&str| {
        let is_pattern = text.contains(['%', '*', '_']);
        // '20250115' is more likely an order's number, unless the query makes dates to compare it with.
        let is_number = text.parse::<u64>().is_ok() && !query.has("date") && !query.has("datetime");
        !is_pattern && !is_number && !is_iso(text) && may_be_date(text) && dates.read(text) != Reading::NoDate
    };
    if let Some(text) = query.strings_apart_from(&names).into_iter().find(is_written_date) {
        let message =
            format!("{text:?} in the query is plain text. To compare it as a date, write it as YYYY-MM-DD");
        refuse_or_note(message, query.ranks(text) || query.compares_with_iso(text))?;
    }
    Ok(())
}

/// A date with several readings equals only its own spelling. Fails if one reading is in another column that it may be matched with.
fn check_joined<'a>(
    query: &Query,
    columns: impl Iterator<Item = &'a Column<'a>>,
    dates: &Dates,
) -> Result<(), Failure> {
    if !dates.has_ambiguous() {
        return Ok(());
    }
    let is_joined = |column: &&Column| {
        query.uses(&column.name).iter().any(|one| matches!(one, Use::Other | Use::Carried))
    };
    let texts: Vec<&str> = columns.filter(is_joined).flat_map(Column::cells).map(|cell| cell.text).collect();
    let (open, clear): (Vec<&str>, Vec<&str>) =
        texts.into_iter().partition(|text| !is_iso(text) && dates.read(text) == Reading::Ambiguous);
    let key = |iso: &str| Instant::of(iso).bytes().collect::<Vec<u8>>();
    let instants: HashSet<Vec<u8>> = clear.into_iter().map(|text| key(&dates.iso(text))).collect();
    let may_match = |text: &&str| {
        ORDERS.iter().filter_map(|(_, order)| to_iso(text, *order)).any(|iso| instants.contains(&key(&iso)))
    };
    open.into_iter().find(may_match).map_or(Ok(()), |text| Err(Failure::input(ambiguity(text))))
}
