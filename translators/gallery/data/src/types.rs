//! The one rule for the type of a column.

use std::borrow::Cow;

use crate::amount::amount;
use crate::csv::Notes;

/// They say nothing about the type of their column.
const MISSING: [&str; 11] = ["n/a", "#n/a", "na", "nan", "null", "none", "\\n", "-", "–", "—", "?"];

/// Whether a trimmed cell is empty, or a placeholder such as `n/a`.
pub fn is_missing(cell: &str) -> bool {
    cell.is_empty() || MISSING.iter().any(|word| word.eq_ignore_ascii_case(cell))
}

#[derive(Clone, Copy, PartialEq)]
pub enum Type {
    Text,
    /// Text that is made of digits: 10115 is a code if 01067 is in its column.
    Code,
    Boolean,
    /// With its decimal point or comma, and its currency if it has one.
    Number(char, &'static str),
}

impl Type {
    /// A cell in JSON, or None if it is text.
    #[inline]
    pub fn literal(self, cell: &str) -> Option<Cow<'_, str>> {
        match self {
            Self::Text | Self::Code => None,
            Self::Boolean => {
                ["true", "false"].into_iter().find(|word| word.eq_ignore_ascii_case(cell)).map(Cow::from)
            }
            Self::Number(mark, currency) => amount(cell, mark)
                .filter(|it| it.currency.is_empty() || it.currency == currency)
                .map(|it| it.number),
        }
    }
}

/// The cells of one column, counted.
#[derive(Default)]
pub struct Evidence {
    numbers: usize,
    booleans: usize,
    texts: usize,
    /// Numbers that can be read only with that decimal mark.
    points: usize,
    commas: usize,
    /// The first cell like 1,234, which is a number with either mark.
    ambiguous: Option<String>,
    /// The first number that JSON would write otherwise.
    written: Option<String>,
    currencies: Vec<&'static str>,
    has_leading_zero: bool,
    /// +4930123456 is a telephone number, unless its column has differences such as -2 or 0.5.
    has_plus: bool,
    has_minus: bool,
}

impl Evidence {
    pub fn add(&mut self, cell: &str) {
        let cell = cell.trim();
        let with_point = amount(cell, '.');
        let has_mark = cell.bytes().any(|byte| byte == b'.' || byte == b',');
        // Once the point is known, its numbers need no second reading.
        let with_comma =
            (has_mark && (self.points == 0 || with_point.is_none())).then(|| amount(cell, ',')).flatten();
        match (&with_point, &with_comma) {
            (Some(_), Some(_)) => drop(self.ambiguous.get_or_insert_with(|| cell.into())),
            (Some(_), None) => self.points += usize::from(has_mark),
            (None, Some(_)) => self.commas += 1,
            (None, None) if Type::Boolean.literal(cell).is_some() => self.booleans += 1,
            (None, None) if is_missing(cell) => {}
            (None, None) => {
                self.texts += 1;
                self.has_leading_zero |= cell.bytes().all(|byte| byte.is_ascii_digit());
            }
        }
        let Some(found) = with_point.or(with_comma) else { return };
        self.numbers += 1;
        self.has_plus |= cell.starts_with('+') && !has_mark && found.currency.is_empty();
        self.has_minus |= found.number.starts_with('-');
        if matches!(found.number, Cow::Owned(_)) {
            self.written.get_or_insert_with(|| cell.into());
        }
        if !found.currency.is_empty() && !self.currencies.contains(&found.currency) {
            self.currencies.push(found.currency);
        }
    }

    /// A number of JSON.
    pub fn add_number(&mut self) {
        self.numbers += 1;
    }

    pub fn is_empty(&self) -> bool {
        self.numbers + self.booleans + self.texts == 0
    }

    fn is_code(&self) -> bool {
        self.has_leading_zero || (self.has_plus && !self.has_minus && self.points + self.commas == 0)
    }

    fn is_numeric(&self) -> bool {
        !self.is_code() && self.numbers > 0 && self.numbers >= self.texts + self.booleans
    }

    fn mark(&self) -> Option<char> {
        (self.is_numeric() && self.points + self.commas > 0).then_some(if self.commas > self.points {
            ','
        } else {
            '.'
        })
    }
}

/// The types of a file's columns. `given` is the parameter decimal. An amount such as 1,234 is an error if nothing tells its meaning.
pub fn types_of(
    columns: &[Evidence],
    names: &[String],
    delimiter: u8,
    given: Option<char>,
    notes: &Notes,
) -> std::io::Result<Vec<Type>> {
    let has = |mark: &char| columns.iter().any(|column| column.mark() == Some(*mark));
    let usual = ['.', ','].into_iter().find(has).filter(|mark| *mark as u8 != delimiter);
    let mut readings = Vec::new();
    let mut doubt = None;
    let types = columns.iter().enumerate().map(|(at, column)| {
        let name = names.get(at).map_or_else(|| (at + 1).to_string(), |name| format!("{name:?}"));
        let currency = match column.currencies[..] {
            _ if column.is_code() => return Type::Code,
            _ if column.booleans > 0 && column.numbers + column.texts == 0 => return Type::Boolean,
            _ if !column.is_numeric() => return Type::Text,
            [] => "",
            [one] => one,
            [first, second, ..] => {
                notes.say(&format!(
                    "The column {name} has amounts in {first} and in {second}, and stays text"
                ));
                return Type::Text;
            }
        };
        // Spreadsheets write semicolons where the comma is the decimal mark. A bare 1.234 may be from a program.
        let is_localized = delimiter == b';'
            && column.ambiguous.as_ref().is_some_and(|cell| cell.contains(',') || currency == "€");
        let mark = given.or(column.mark()).or(usual).or(is_localized.then_some(','));
        // Only the other mark is in doubt: programs write a decimal point, and a sheet with semicolons has decimal commas.
        let doubtful = match delimiter {
            b';' => ".",
            b'\t' | b'|' => ",",
            _ => "",
        };
        if let Some(cell) = column.ambiguous.as_ref().filter(|cell| mark.is_none() && cell.contains(|letter| doubtful.contains(letter))) {
            doubt.get_or_insert(format!(
                "{cell:.40} in the column {name} may have decimals or thousands: write decimal=point or decimal=comma"
            ));
        }
        let found = Type::Number(mark.unwrap_or('.'), currency);
        let is_unsure = mark == Some(',')
            || (delimiter != b',' && mark.is_none())
            || (column.mark().is_none() && has(&','));
        let example = column.ambiguous.as_ref().filter(|_| is_unsure).or(column.written.as_ref());
        if let Some(cell) = example.filter(|_| given.is_none())
            && let Some(number) = found.literal(cell)
        {
            let meaning = if number == **cell { " (with decimals, not thousands)" } else { "" };
            readings.push(format!("{cell:.40} as {number:.40}{meaning} in the column {name}"));
        }
        found
    });
    let types: Vec<Type> = types.collect();
    if let Some(doubt) = doubt {
        return Err(std::io::Error::other(doubt));
    }
    if !readings.is_empty() {
        notes.say(&format!(
            "Amounts were read like {}{}; decimal=comma or decimal=point says whether they have a decimal comma",
            readings[..readings.len().min(5)].join(", "),
            if readings.len() > 5 { ", and so on" } else { "" }
        ));
    }
    Ok(types)
}

/// The note for the first cell that does not have the type of its column. `place` is as "Line 3".
pub fn stray_note(place: &str, cell: &str, column: &str, kind: Type) -> String {
    let others = if kind == Type::Boolean { "true and false" } else { "numbers" };
    format!(
        "{place} has a field that stays text in a column of {others}: {:?} in {column:?}",
        format!("{cell:.40}")
    )
}
