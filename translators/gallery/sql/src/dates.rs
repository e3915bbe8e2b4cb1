//! What the input's dates mean. Cells keep their text, so comparisons and date functions look their dates up here.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::{BTreeSet, HashMap};

use data::types::{Type, is_missing};
use data::{Form, Table};
use filter::Failure;

use crate::instant::Instant;
use crate::written_date::{ORDERS, Order, Reading, read, to_iso};

/// How a column writes its dates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Spelling {
    /// Times of day alone, or durations.
    Times,
    /// All begin like 2025-01-15.
    Iso,
    Written,
}

#[derive(Clone)]
pub struct Dates {
    /// The parameter `dates`.
    given: Option<Order>,
    /// By the text of a cell.
    known: HashMap<String, Reading>,
}

impl Dates {
    pub fn new(parameter: Option<&str>) -> Result<Self, Failure> {
        let given = ORDERS.iter().find(|(name, _)| parameter == Some(name)).map(|(_, order)| *order);
        if let (Some(other), None) = (parameter, given) {
            return Err(Failure::parameters(format!("Parameter dates is dmy, mdy or ymd, not {other:?}")));
        }
        Ok(Self { given, known: HashMap::new() })
    }

    /// Reads one file's column, in which 13/02/2025 shows that 01/02/2025 is in February. None unless the column consists
    /// mostly of dates, or wholly of times and durations.
    pub fn learn(&mut self, table: &Table, column: usize) -> Option<Spelling> {
        if table.types[column] != Type::Text
            || table.column(column).all(|cell| matches!(cell.form, Form::JsonNested | Form::Null))
        {
            return None;
        }
        let cells = || table.column(column).map(|cell| cell.text).filter(|text| !is_missing(text));
        if cells().next().is_some() && cells().all(|text| is_like_time(text) || is_duration(text)) {
            let times: BTreeSet<&str> = cells().collect();
            let readings = times.into_iter().map(|text| {
                let time =
                    to_iso(text, Order::DayFirst).or_else(|| is_duration(text).then(|| text.into()))?;
                Some((text.to_owned(), Reading::Date(time)))
            });
            self.known.extend(readings.collect::<Option<Vec<_>>>()?);
            return Some(Spelling::Times);
        }
        let is_strict = |text: &str| is_iso(text) && Instant::parse(text).is_some();
        let written: BTreeSet<&str> = cells().filter(|text| !is_strict(text) && may_be_date(text)).collect();
        let written: BTreeSet<&str> =
            written.into_iter().filter(|text| self.read_alone(text) != Reading::NoDate).collect();
        let fits_all = |order: &Order| written.iter().all(|text| to_iso(text, *order).is_some());
        let fitting: Vec<Order> = ORDERS.iter().map(|(_, order)| *order).filter(fits_all).collect();
        for text in &written {
            let reading = match self.read_alone(text) {
                Reading::Ambiguous if !fitting.is_empty() => read(text, &fitting),
                reading => reading,
            };
            // A function sees only the text, which another file may mean in another order.
            let known = self.known.entry(text.to_string()).or_insert(reading.clone());
            if *known != reading {
                *known = Reading::Ambiguous;
            }
        }
        let count = cells().filter(|text| is_strict(text) || written.contains(text)).count();
        let spelling =
            if written.iter().all(|text| is_iso(text)) { Spelling::Iso } else { Spelling::Written };
        (2 * count > cells().count()).then_some(spelling)
    }

    pub fn read(&self, text: &str) -> Reading {
        self.known.get(text).cloned().unwrap_or_else(|| self.read_alone(text))
    }

    /// The order of a column of dates.
    pub fn compare(&self, a: &str, b: &str) -> Ordering {
        if a.len() == 10 && b.len() == 10 && is_iso(a) && is_iso(b) {
            return a.cmp(b);
        }
        if let (Some(a), Some(b)) = (Instant::parse(a), Instant::parse(b)) {
            return a.compare(&b);
        }
        Instant::of(&self.iso(a)).compare(&Instant::of(&self.iso(b)))
    }

    pub fn has_ambiguous(&self) -> bool {
        self.known.values().any(|reading| *reading == Reading::Ambiguous)
    }

    /// The text itself if it is no date, or has several readings.
    pub fn iso<'a>(&'a self, text: &'a str) -> Cow<'a, str> {
        match self.known.get(text) {
            Some(Reading::Date(iso)) => iso.into(),
            None if Instant::parse(text).is_none()
                && let Reading::Date(iso) = self.read_alone(text) =>
            {
                iso.into()
            }
            _ => text.into(),
        }
    }

    fn read_alone(&self, text: &str) -> Reading {
        let has_dots = text.trim_start_matches(|letter: char| letter.is_ascii_digit()).starts_with('.');
        match self.given.and_then(|order| to_iso(text, order)) {
            Some(iso) if !has_dots || self.given == Some(Order::YearFirst) => Reading::Date(iso),
            // Wherever dates have dots, the day comes before the month.
            _ if has_dots => read(text, &[Order::DayFirst]),
            _ if self.given.is_some() => Reading::NoDate,
            _ => read(text, &ORDERS.map(|(_, order)| order)),
        }
    }
}

pub fn ambiguity(text: &str) -> String {
    format!(
        "The date {text:?} can be read in several ways: give its order as dates=dmy, dates=mdy or dates=ymd"
    )
}

/// Whether it begins like 2025-01-15.
pub fn is_iso(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0'..=b'9', _, _, _, b'-', _, _, b'-', _, b'0'..=b'9', ..])
}

/// A score such as 2:1 is no time.
fn is_like_time(text: &str) -> bool {
    let parts = text.trim().split_once(':');
    parts.is_some_and(|(hour, rest)| {
        hour.len() <= 2 && matches!(rest.as_bytes(), [b'0'..=b'9', b'0'..=b'9', ..])
    })
}

/// Such as 36:00, 120:15:30 or -0:45.
fn is_duration(text: &str) -> bool {
    Instant::parse(text).is_some()
        && !is_iso(text)
        && text.split(':').skip(1).all(|part| matches!(part.as_bytes(), [b'0'..=b'5', ..]))
}

/// A quick test, which also keeps out a version such as 1.2.10 and a time of day.
pub fn may_be_date(text: &str) -> bool {
    if !text.bytes().any(|byte| byte.is_ascii_digit()) {
        return false;
    }
    let date = text.split(':').next().unwrap_or(text);
    let numbers = date.split(|letter: char| !letter.is_ascii_digit()).filter(|part| !part.is_empty());
    numbers.count() >= 2 && (date.len() >= 8 || date.contains('/'))
}
