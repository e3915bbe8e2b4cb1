//! What the input's dates mean. Cells keep their text, so comparisons and date functions look their dates up here.

use std::cmp::Ordering;
use std::collections::{BTreeSet, HashMap};

use data::Table;
use data::types::{Type, is_missing};
use filter::Failure;

use crate::written_date::{ORDERS, Order, Reading, read, to_iso};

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

    /// Reads one file's column, in which 13/02/2025 shows that 01/02/2025 is in February. Returns whether the column consists
    /// mostly of dates, and some are in a form that does not sort as text.
    pub fn learn(&mut self, table: &Table, column: usize) -> bool {
        if table.types[column] != Type::Text {
            return false;
        }
        let cells = || table.column(column).map(|cell| cell.text).filter(|text| !is_missing(text));
        let written: BTreeSet<&str> = cells().filter(|text| !is_iso(text) && may_be_date(text)).collect();
        let written: BTreeSet<&str> =
            written.into_iter().filter(|text| self.read_alone(text) != Reading::NoDate).collect();
        if written.is_empty() {
            return false;
        }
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
        2 * cells().filter(|text| is_iso(text) || written.contains(text)).count() > cells().count()
    }

    pub fn read(&self, text: &str) -> Reading {
        self.known.get(text).cloned().unwrap_or_else(|| self.read_alone(text))
    }

    /// The order of a column of dates.
    pub fn compare(&self, a: &str, b: &str) -> Ordering {
        let key = |text: &str| match self.read(text) {
            Reading::Date(iso) => iso,
            _ => text.to_owned(),
        };
        key(a).cmp(&key(b))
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

/// A quick test, which also keeps out a version such as 1.2.10 and a time of day.
pub fn may_be_date(text: &str) -> bool {
    if !text.bytes().any(|byte| byte.is_ascii_digit()) {
        return false;
    }
    let date = text.split(':').next().unwrap_or(text);
    let numbers = date.split(|letter: char| !letter.is_ascii_digit()).filter(|part| !part.is_empty());
    numbers.count() >= 2 && (date.len() >= 8 || date.contains('/'))
}
