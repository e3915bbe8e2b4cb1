//! Finds columns of amounts with a unit, such as `1,234円`, `1.234,50 TL` or `5%`. They are text, but are meant as numbers.

use data::types::{Type, is_missing};

/// More letters are rather a word, as in an address.
const UNIT_LETTERS_MAX: usize = 3;
/// These letters are a unit in any company. Others may be part of a name, as in 12a, 2XL, 1012 AB or 6.06 LTS.
const MEASURES: [&str; 41] = [
    "k", "K", "M", "mg", "g", "kg", "t", "lb", "lbs", "oz", "mm", "cm", "m", "km", "ml", "l", "ms", "s",
    "min", "h", "kB", "KB", "MB", "GB", "TB", "TL", "kr", "zł", "Kč", "USD", "EUR", "GBP", "CHF", "JPY",
    "CNY", "INR", "CAD", "AUD", "SEK", "NOK", "DKK",
];

#[derive(Clone, Copy)]
pub struct Amount<'a> {
    pub text: &'a str,
    before: &'a str,
    figure: &'a str,
    after: &'a str,
}

/// An example, if most of the texts are such amounts and their order as text may differ from that of their values.
pub fn misordered_amount<'a>(texts: impl Iterator<Item = &'a str>) -> Option<Amount<'a>> {
    let (mut amounts, mut others) = (Vec::new(), 0);
    for text in texts.map(str::trim).filter(|text| !is_missing(text)) {
        match Amount::parse(text) {
            Some(amount) => amounts.push(amount),
            None => others += 1,
        }
    }
    let first = *amounts.first()?;
    let has_one_unit = others == 0 && amounts.iter().all(|one| one.unit() == first.unit());
    let are_measures = amounts.len() >= others && amounts.iter().all(Amount::is_measure);
    let is_aligned = others == 0
        && !first.before.contains('-')
        && amounts.iter().all(|one| shape(one.text).eq(shape(first.text)));
    let example = amounts.iter().max_by_key(|one| one.figure.len()).copied();
    example.filter(|_| (has_one_unit || are_measures) && !is_aligned)
}

/// Whether a text among numbers shows that they all name something: a house 12a, a version 6.06 LTS, a ZIP code 60614-1234.
pub fn is_label(text: &str) -> bool {
    Amount::parse(text).is_some_and(|amount| !amount.is_measure()) || shape(text).eq(*b"00000-0000")
}

fn shape(text: &str) -> impl Iterator<Item = u8> {
    text.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte })
}

impl<'a> Amount<'a> {
    pub fn parse(text: &'a str) -> Option<Self> {
        let is_digit = |letter: char| letter.is_ascii_digit();
        let (start, end) = (text.find(is_digit)?, text.rfind(is_digit)? + 1);
        let amount = Self { text, before: &text[..start], figure: &text[start..end], after: &text[end..] };
        let (before, after) = (amount.prefix(), amount.after.trim());
        let unit = amount.unit();
        // Names and numberings: A1, INV-12, #7, No. 5, Box 12.
        let is_name = !before.is_empty()
            && (!after.is_empty()
                || before.contains(['#', '§', '№', '_', '第'])
                || before.contains(|letter: char| letter.is_ascii_alphabetic())
                    && !before.ends_with('$')
                    && !["Rs", "Rs.", "Rp", "RM", "TL", "kr.", "Fr."].contains(&before));
        let is_number =
            ['.', ','].iter().any(|mark| Type::Number(*mark, "").literal(amount.figure).is_some());
        let is_unit = (1..=UNIT_LETTERS_MAX + usize::from(unit.ends_with('.')))
            .contains(&unit.chars().count())
            && unit != ".";
        (is_number && is_unit && !is_name).then_some(amount)
    }

    /// SQL that makes numbers of the column. `cast` stops at a unit behind the number.
    pub fn conversion(&self, column: &str) -> String {
        let has_point = Type::Number('.', "").literal(self.figure).is_some();
        let has_comma = Type::Number(',', "").literal(self.figure).is_some();
        let with = |mark: char| {
            let mut removed: Vec<String> = self
                .figure
                .chars()
                .filter(|letter| !letter.is_ascii_digit() && *letter != mark)
                .map(String::from)
                .collect();
            removed.dedup();
            removed.extend(Some(self.prefix()).filter(|prefix| !prefix.is_empty()).map(String::from));
            let bare = removed.iter().fold(format!("{column:?}"), |inner, part| {
                format!("replace({inner}, '{}', '')", part.replace('\'', "''"))
            });
            if mark == ',' {
                format!("cast(replace({bare}, ',', '.') as real)")
            } else {
                format!("cast({bare} as real)")
            }
        };
        match (has_point, has_comma && self.figure.contains(['.', ','])) {
            (true, true) => format!("{} or, with a decimal comma, {}", with('.'), with(',')),
            (true, false) => with('.'),
            (false, _) => with(','),
        }
    }

    /// The unit before the figure, without a sign.
    fn prefix(&self) -> &'a str {
        self.before.trim_matches(['+', '-', '−', ' ', '\u{a0}'])
    }

    fn unit(&self) -> &'a str {
        if self.prefix().is_empty() { self.after.trim() } else { self.prefix() }
    }

    fn is_measure(&self) -> bool {
        let has_case = |letter: char| letter.is_lowercase() || letter.is_uppercase();
        !self.prefix().is_empty() || !self.unit().chars().all(has_case) || MEASURES.contains(&self.unit())
    }
}
