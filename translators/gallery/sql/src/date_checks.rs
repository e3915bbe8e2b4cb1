//! Fails or warns where a query may take a written date, of the input or of its own, for text or for a number.

use filter::Failure;

use crate::column::{Column, Storage, refuse_or_note};
use crate::dates::{Dates, is_iso, may_be_date};
use crate::usage::Query;
use crate::written_date::Reading;

pub fn check(query: &Query, columns: &[Column], dates: &Dates) -> Result<(), Failure> {
    let dated = || columns.iter().filter(|column| column.storage == Storage::Dates);
    let names: Vec<String> = dated().flat_map(|column| query.names_of(&column.name)).collect();
    for column in dated().filter(|column| !query.treats_as_dates(&column.name, &names)) {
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
        refuse_or_note(message, query.ranks(text))?;
    }
    Ok(())
}
