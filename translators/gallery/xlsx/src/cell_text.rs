//! A cell's value as text: amounts with all their digits and no format, dates and times as in ISO 8601.

use jiff::SignedDuration;
use jiff::civil::Date;

use crate::format::{Format, Style, code_text};

const DAY_MS: i64 = 86_400_000;
/// Up to here, a double holds every whole number.
const CODE_MAX: f64 = (1u64 << 53) as f64;

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Text,
    Date,
    DateAndTime,
    Other,
}

/// The day from which a workbook counts.
#[derive(Clone, Copy, PartialEq)]
pub enum Epoch {
    /// Excel counts a 29 February 1900, which never was.
    Excel1900,
    /// LibreOffice does not, so its numbers for the days before March 1900 are one more.
    Calc1900,
    Mac1904,
}

/// None if the stored text is no number.
pub fn number_text(stored: &str, format: &Format, epoch: Epoch) -> Option<(String, Kind)> {
    let value: f64 = stored.parse().ok()?;
    Some(match format.style(value) {
        Style::Duration => (clock(milliseconds(value)), Kind::Other),
        // Timesheets use this epoch because it shows negative times.
        Style::Time if epoch == Epoch::Mac1904 => (clock(milliseconds(value) % DAY_MS), Kind::Other),
        Style::Time => (clock(milliseconds(value).rem_euclid(DAY_MS)), Kind::Other),
        Style::Date if let Some(date) = date(value, epoch) => date,
        Style::Words(words) => (words.clone(), Kind::Text),
        Style::Code(pieces) if value.fract() == 0.0 && (0.0..CODE_MAX).contains(&value) => {
            (code_text(pieces, value as u64), Kind::Text)
        }
        // A double would round a long whole number.
        _ => (stored.parse::<i128>().map_or_else(|_| number(value), |whole| whole.to_string()), Kind::Other),
    })
}

/// Excel writes a control character as `_x000D_`, and the underscore of such a text as `_x005F_`.
pub fn unescaped(mut text: &str) -> String {
    let mut plain = String::new();
    while let Some(at) = text.find('_') {
        let digits = text.get(at..at + 7).and_then(|code| code.strip_prefix("_x")?.strip_suffix('_'));
        let code = digits.and_then(|digits| char::from_u32(u32::from_str_radix(digits, 16).ok()?));
        plain += &text[..at];
        plain.push(code.unwrap_or('_'));
        text = &text[at + if code.is_some() { 7 } else { 1 }..];
    }
    plain + text
}

fn number(value: f64) -> String {
    if value == 0.0 || (1e-7..1e21).contains(&value.abs()) { value.to_string() } else { format!("{value:e}") }
}

fn milliseconds(days: f64) -> i64 {
    (days * DAY_MS as f64).round() as i64
}

/// None beyond the years 1 to 9999. LibreOffice writes the days before 1900 as negative numbers.
fn date(days: f64, epoch: Epoch) -> Option<(String, Kind)> {
    let total = milliseconds(days);
    // Excel has no day 0.
    if epoch != Epoch::Mac1904 && (0..DAY_MS).contains(&total) {
        return Some((clock(total), Kind::Other));
    }
    let epoch = match epoch {
        Epoch::Mac1904 => Date::constant(1904, 1, 1),
        Epoch::Excel1900 if (0.0..60.0).contains(&days) => Date::constant(1899, 12, 31),
        _ => Date::constant(1899, 12, 30),
    };
    let day = epoch.checked_add(SignedDuration::from_hours(total.div_euclid(DAY_MS) * 24)).ok()?;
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
