//! Writes a new scalar as the old one was written, since that decides its type for the readers of YAML 1.1.

use data::Value;

use crate::scalar::plain;

/// `old` has no quotes. None where it says nothing about the new value.
pub fn spelled_like(old: &str, new: &Value, is_in_flow: bool) -> Option<String> {
    match (plain(old), new) {
        (Value::Bool(_), Value::Bool(flag)) => {
            let forms = [["false", "true"], ["False", "True"], ["FALSE", "TRUE"]];
            forms.iter().find(|pair| pair.contains(&old)).map(|pair| pair[usize::from(*flag)].into())
        }
        (Value::Number(_), Value::Number(number)) => number_like(old, number.as_u128()?),
        (Value::String(_), Value::String(text)) => {
            (old_type(old) == old_type(text) && plain(text) == *new && is_safe(text, is_in_flow))
                .then(|| text.clone())
        }
        _ => None,
    }
}

/// As 0644, which the view shows as 644.
pub fn is_mode(text: &str) -> bool {
    text.len() == 4 && text.starts_with('0') && text.chars().all(|digit| digit.is_digit(8))
}

fn number_like(old: &str, number: u128) -> Option<String> {
    let width = old.len();
    Some(match old.as_bytes() {
        [b'0', b'x', digits @ ..] if digits.iter().any(u8::is_ascii_lowercase) => {
            format!("{number:#0width$x}")
        }
        [b'0', b'x', ..] => format!("{number:#0width$X}"),
        [b'0', b'o', ..] => format!("{number:#0width$o}"),
        _ if is_mode(old) => format!("0{number:03}"),
        [b'0', _, ..] if old.bytes().all(|byte| byte.is_ascii_digit()) => format!("{number:0width$}"),
        _ => return None,
    })
}

#[derive(PartialEq)]
pub enum OldType {
    Boolean,
    Date,
    Number,
    Text,
}

/// By YAML 1.1, of a scalar without quotes that is a string in the view.
pub fn old_type(text: &str) -> OldType {
    let is_any = |text: &str, words: &[&str]| words.iter().any(|word| text.eq_ignore_ascii_case(word));
    let unsigned = text.trim_start_matches(['+', '-']);
    let mut places = unsigned.split(':');
    let is_number =
        places.next().is_some_and(|first| plain(first.replace('_', "").trim_start_matches("0b")).is_number())
            && places.all(|place| place.parse::<f64>().is_ok_and(|value| value < 60.0));
    match text.as_bytes() {
        _ if is_any(text, &["y", "n", "yes", "no", "on", "off"]) => OldType::Boolean,
        _ if is_number || is_any(unsigned, &[".inf", ".nan"]) => OldType::Number,
        [b'0'..=b'9', _, _, _, b'-', b'0'..=b'9', rest @ ..]
            if rest.contains(&b'-') && rest.iter().all(|byte| b"0123456789-+:. TtZ".contains(byte)) =>
        {
            OldType::Date
        }
        _ => OldType::Text,
    }
}

fn is_safe(text: &str, is_in_flow: bool) -> bool {
    text.trim_start_matches('-')
        .starts_with(|first: char| first.is_alphanumeric() || "/_$(.~^+".contains(first))
        && !text.ends_with([' ', ':'])
        && ![": ", " #"].iter().any(|mark| text.contains(mark))
        && !text.contains(super::fresh::needs_escape)
        && !(is_in_flow && text.contains([',', '[', ']', '{', '}', '?']))
}
