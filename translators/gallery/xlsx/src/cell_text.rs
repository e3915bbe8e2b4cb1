//! A cell's value as text: numbers with all their digits and no format, dates and times as in ISO 8601.

use calamine::DataRef;
use chrono::{Datelike, NaiveDate, TimeDelta};

const DAY_MS: i64 = 86_400_000;

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Text,
    Date,
    DateAndTime,
    Other,
}

pub fn write_text(into: &mut String, value: &DataRef, is_1904: bool) -> Kind {
    let (text, kind) = match value {
        DataRef::Empty => return Kind::Other,
        DataRef::SharedString(text) => ((*text).to_owned(), Kind::Text),
        DataRef::String(text) | DataRef::DurationIso(text) => (text.clone(), Kind::Text),
        DataRef::Int(number) => (number.to_string(), Kind::Other),
        DataRef::Float(value) => (number(*value), Kind::Other),
        DataRef::Bool(flag) => (if *flag { "TRUE" } else { "FALSE" }.into(), Kind::Other),
        DataRef::Error(error) => (error.to_string(), Kind::Other),
        DataRef::DateTimeIso(text) => (text.replacen('T', " ", 1), Kind::Text),
        DataRef::DateTime(time) if time.is_duration() => (clock(milliseconds(time.as_f64())), Kind::Other),
        DataRef::DateTime(time) => {
            date(time.as_f64(), is_1904).unwrap_or_else(|| (number(time.as_f64()), Kind::Other))
        }
    };
    into.push_str(&text);
    kind
}

fn number(value: f64) -> String {
    if value == 0.0 || (1e-7..1e21).contains(&value.abs()) { value.to_string() } else { format!("{value:e}") }
}

fn milliseconds(days: f64) -> i64 {
    (days * DAY_MS as f64).round() as i64
}

/// None beyond the years 1 to 9999. LibreOffice writes the days before 1900 as negative numbers.
fn date(days: f64, is_1904: bool) -> Option<(String, Kind)> {
    let total = milliseconds(days);
    if (0..DAY_MS).contains(&total) {
        return Some((clock(total), Kind::Other));
    }
    let epoch = match days {
        _ if is_1904 => NaiveDate::from_ymd_opt(1904, 1, 1),
        // Excel counts a 29 February 1900, which never was.
        0.0..60.0 => NaiveDate::from_ymd_opt(1899, 12, 31),
        _ => NaiveDate::from_ymd_opt(1899, 12, 30),
    };
    let day = epoch?.checked_add_signed(TimeDelta::try_days(total.div_euclid(DAY_MS))?)?;
    (1..=9999).contains(&day.year()).then(|| match total.rem_euclid(DAY_MS) {
        0 => (day.to_string(), Kind::Date),
        time => (format!("{day} {}", clock(time)), Kind::DateAndTime),
    })
}

/// The hours of a duration go beyond 24.
fn clock(milliseconds: i64) -> String {
    let (sign, total) = (if milliseconds < 0 { "-" } else { "" }, milliseconds.unsigned_abs());
    let fraction = if total % 1000 == 0 { String::new() } else { format!(".{:03}", total % 1000) };
    format!("{sign}{:02}:{:02}:{:02}{fraction}", total / 3_600_000, total / 60_000 % 60, total / 1000 % 60)
}
