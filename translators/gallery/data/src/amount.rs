//! Numbers as people write them: `1,234.50`, `1.234,50 €`, `$12`, `(30)`, `1 234`, `12.50-`.

use std::borrow::Cow;

use crate::json::is_number;

/// A longer one comes before its own end. `may_be_amount` knows their first letters.
const CURRENCIES: [&str; 27] = [
    "US$", "R$", "$", "€", "£", "¥", "￥", "₹", "₩", "₽", "₺", "₪", "zł", "Kč", "kr", "USD", "EUR", "GBP",
    "CHF", "JPY", "CNY", "INR", "CAD", "AUD", "SEK", "NOK", "DKK",
];
const MINUS: [char; 3] = ['-', '−', '–'];
const GROUP_MARKS: [char; 8] = [',', '.', ' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’'];

#[derive(PartialEq)]
pub struct Amount<'a> {
    /// In JSON's grammar, with all its digits.
    pub number: Cow<'a, str>,
    /// Empty without one.
    pub currency: &'static str,
}

/// `mark` is the decimal point or comma.
#[inline]
pub fn amount(text: &str, mark: char) -> Option<Amount<'_>> {
    if is_number(text.as_bytes()) && (mark == '.' || !text.contains('.')) {
        return Some(Amount { number: text.into(), currency: "" });
    }
    may_be_amount(text.as_bytes()).then(|| written(text, mark))?
}

/// A quick test that keeps out words and dates, as every cell of a table comes here.
#[inline]
fn may_be_amount(text: &[u8]) -> bool {
    let is_sign = |byte: &u8| byte.is_ascii_digit() || *byte == b'-';
    // Of the currencies, only kr and zł begin with a small letter.
    let is_word = matches!(text, [b'a'..=b'j' | b'l'..=b'y', ..]);
    let is_date = matches!(text, [b'0'..=b'9', _, _, b'0'..=b'9', b'-', b'0'..=b'9', ..]);
    !is_word
        && !is_date
        && text.iter().take(10).any(|byte| is_sign(byte) || *byte == b' ')
        && text.iter().any(is_sign)
}

fn written(text: &str, mark: char) -> Option<Amount<'static>> {
    // The sign stands outside the currency or inside it.
    let (outer_sign, rest) = signed(text.trim());
    let is_bare =
        rest.starts_with(|it: char| it.is_ascii_digit()) && rest.ends_with(|it: char| it.is_ascii_digit());
    let without = |name: &&'static str| {
        Some((*name, rest.strip_prefix(name).or_else(|| rest.strip_suffix(name))?.trim()))
    };
    let (currency, rest) = CURRENCIES.iter().take_while(|_| !is_bare).find_map(without).unwrap_or(("", rest));
    let (sign, rest) = if outer_sign.is_none() { signed(rest) } else { (outer_sign, rest) };
    // Excel's accounting format writes zero as a dash beside the currency.
    if rest.is_empty() && !currency.is_empty() && text.contains('-') {
        return Some(Amount { number: "0".into(), currency });
    }
    if !rest.starts_with(|first: char| first.is_ascii_digit() || first == mark) {
        return None;
    }
    let (whole, fraction) = rest.split_once(mark).map_or((rest, None), |(whole, rest)| (whole, Some(rest)));
    let mut number = String::from(sign.unwrap_or(""));
    match whole.chars().find(|letter| GROUP_MARKS.contains(letter)) {
        // 192.168.100.200 is more likely an address than a number.
        Some('.') if fraction.is_none() && currency.is_empty() && whole.matches('.').count() == 3 => {
            return None;
        }
        Some(between) if is_grouped(whole, between) => number.extend(whole.split(between)),
        Some(_) => return None,
        None => number += if whole.is_empty() { "0" } else { whole },
    }
    number.extend(fraction.into_iter().flat_map(|digits| [".", digits]));
    is_number(number.as_bytes()).then(|| Amount { number: number.into(), currency })
}

/// The sign as JSON writes it, and the rest.
fn signed(text: &str) -> (Option<&'static str>, &str) {
    let bracketed = || text.strip_prefix('(')?.strip_suffix(')');
    match text.strip_prefix(MINUS).or_else(|| text.strip_suffix('-')).or_else(bracketed) {
        Some(rest) => (Some("-"), rest.trim()),
        None => text.strip_prefix('+').map_or((None, text), |rest| (Some(""), rest)),
    }
}

/// As `12,345,678`, or as `1,23,45,678` in India.
fn is_grouped(whole: &str, mark: char) -> bool {
    let lengths: Vec<usize> = whole.split(mark).map(str::len).collect();
    let [1..=3, middle @ .., 3] = &lengths[..] else { return false };
    let all = |wanted| middle.iter().all(|length| *length == wanted);
    all(3) || (mark == ',' && all(2))
}
