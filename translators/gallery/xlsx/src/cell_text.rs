//! A cell's value as text: numbers with all their digits and no format, dates and times as in ISO 8601.

use chrono::{Datelike, NaiveDate, TimeDelta};

const DAY_MS: i64 = 86_400_000;

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Text,
    Date,
    DateAndTime,
    Other,
}

/// How a cell shows its number.
#[derive(Clone, Copy, Default)]
pub enum Format {
    #[default]
    Number,
    Date,
    Duration,
}

impl Format {
    /// Those from 27 to 36 and from 50 to 58 are the dates of East Asia.
    pub fn built_in(id: u32) -> Self {
        match id {
            46 => Self::Duration,
            14..=22 | 27..=36 | 45 | 47 | 50..=58 => Self::Date,
            _ => Self::Number,
        }
    }

    /// Of a code such as `[Red]dd"th" mmm;@`. Its first section decides.
    pub fn of_code(code: &str) -> Self {
        let mut letters = code.chars().map(|letter| letter.to_ascii_lowercase());
        while let Some(letter) = letters.next() {
            match letter {
                ';' => break,
                '\\' | '_' | '*' => drop(letters.next()),
                '"' => drop(letters.find(|letter| *letter == '"')),
                '[' => {
                    let inside: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                    if matches!(&*inside, "h" | "hh" | "m" | "mm" | "s" | "ss") {
                        return Self::Duration;
                    }
                }
                'd' | 'm' | 'y' | 'h' | 's' => return Self::Date,
                _ => {}
            }
        }
        Self::Number
    }
}

/// None if the stored text is no number.
pub fn number_text(stored: &str, format: Format, is_1904: bool) -> Option<(String, Kind)> {
    let value: f64 = stored.parse().ok()?;
    Some(match format {
        Format::Duration => (clock(milliseconds(value)), Kind::Other),
        Format::Date if let Some(date) = date(value, is_1904) => date,
        // A double would round a long whole number.
        _ => (stored.parse::<i128>().map_or_else(|_| number(value), |whole| whole.to_string()), Kind::Other),
    })
}

/// Excel writes a control character as `_x000D_`, and the underscore of such a text as `_x005F_`.
pub fn unescaped(mut text: &str) -> String {
    let mut plain = String::new();
    while let Some(at) = text.find('_') {
        let digits = text.get(at..at + 7).and_then(|code| code.strip_prefix("_x00")?.strip_suffix('_'));
        let code = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
        plain += &text[..at];
        plain.push(code.map_or('_', char::from));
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
