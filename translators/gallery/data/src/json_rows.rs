//! The rows of a JSON text, one at a time. Most rows are flat objects without escapes, and need no `Value`.

use std::collections::HashSet;

use filter::Failure;
use serde_json::value::RawValue;
use serde_json::{Deserializer, Value};

use crate::Form;
use crate::json::is_number;
use crate::json_reader::{explain, json_values, note_repeated_key, trimmed};

pub enum JsonRow<'a, 'b> {
    /// The flag says that the names are those of the last flat row.
    Flat(&'b [Field<'a>], bool),
    Other(Value),
}

/// A field of a flat object. A string's text is without its quotes.
pub struct Field<'a> {
    pub name: &'a str,
    pub text: &'a str,
    pub form: Form,
}

/// Calls `each` with the items of an array at the top, and with any other value there.
pub fn json_rows<'a>(
    text: &'a str,
    mut each: impl FnMut(JsonRow<'a, '_>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    // The parser of values has the better words for a mistake.
    let mistake = || json_values(text).err().unwrap_or(Failure::input("The input is not JSON"));
    let (mut fields, mut names) = (Vec::new(), Vec::new());
    // Takes one row, and returns the text after it.
    let mut row = |rest: &'a str| {
        if let Some(after) = flat_object(rest, &mut fields) {
            let own = || fields.iter().map(|field| field.name);
            let is_same = own().eq(names.iter().copied());
            if is_same || own().collect::<HashSet<_>>().len() == fields.len() {
                if !is_same {
                    names = own().collect();
                }
                each(JsonRow::Flat(&fields, is_same))?;
                return Ok(skip_blanks(after));
            }
        }
        let raw = Deserializer::from_str(rest).into_iter::<&RawValue>().next();
        let raw = raw.and_then(Result::ok).ok_or_else(mistake)?.get();
        let value = serde_json::from_str(raw).map_err(|error| explain(&error, raw, text))?;
        note_repeated_key(raw, std::slice::from_ref(&value));
        each(JsonRow::Other(value))?;
        Ok::<_, Failure>(skip_blanks(&rest[raw.len()..]))
    };
    let mut rest = skip_blanks(trimmed(text));
    while !rest.is_empty() {
        let Some(items) = after(rest, b'[') else {
            rest = row(rest)?;
            continue;
        };
        rest = items;
        if !rest.starts_with(']') {
            rest = row(rest)?;
            while let Some(next) = after(rest, b',') {
                rest = row(next)?;
            }
        }
        rest = after(rest, b']').ok_or_else(mistake)?;
    }
    Ok(())
}

/// The text after the object at the start. None unless it is valid and flat, and serde_json would keep all its spellings.
fn flat_object<'a>(text: &'a str, fields: &mut Vec<Field<'a>>) -> Option<&'a str> {
    fields.clear();
    let mut rest = after(text, b'{')?;
    loop {
        // serde_json has private keys that begin with a dollar sign.
        let (name, tail) = plain_string(rest).filter(|(name, _)| !name.starts_with("$serde"))?;
        rest = after(skip_blanks(tail), b':')?;
        let (form, (text, tail)) = match rest.as_bytes() {
            [b'"', ..] => (Form::JsonString, plain_string(rest)?),
            [b't', b'r', b'u', b'e', ..] => (Form::JsonBoolean, rest.split_at(4)),
            [b'f', b'a', b'l', b's', b'e', ..] => (Form::JsonBoolean, rest.split_at(5)),
            [b'n', b'u', b'l', b'l', ..] => (Form::Null, ("", &rest[4..])),
            _ => (Form::JsonNumber, plain_number(rest)?),
        };
        fields.push(Field { name, text, form });
        rest = skip_blanks(tail);
        match after(rest, b',') {
            Some(next) => rest = next,
            None => return rest.strip_prefix('}'),
        }
    }
}

/// A string without escapes, and the text after it.
#[inline(always)]
fn plain_string(text: &str) -> Option<(&str, &str)> {
    const ONES: u64 = u64::MAX / 255;
    let inner = text.strip_prefix('"')?;
    let mut end = 0;
    loop {
        // Eight bytes at a time. The last few of a text are left to serde_json.
        let word = u64::from_le_bytes(*inner.as_bytes().get(end..)?.first_chunk()?);
        let below = |word: u64, bound: u64| word.wrapping_sub(ONES * bound) & !word & (ONES * 0x80);
        let equal = |byte: u8| below(word ^ (ONES * u64::from(byte)), 1);
        let found = equal(b'"') | equal(b'\\') | below(word, 0x20);
        end += found.trailing_zeros() as usize / 8;
        if found != 0 {
            let (string, rest) = inner.split_at_checked(end)?;
            return Some((string, rest.strip_prefix('"')?));
        }
    }
}

/// A number up to its exponent, and the text after it.
#[inline(always)]
fn plain_number(text: &str) -> Option<(&str, &str)> {
    let end = text.bytes().position(|byte| !matches!(byte, b'0'..=b'9' | b'-' | b'.'))?;
    Some(text.split_at(end)).filter(|(number, _)| is_number(number.as_bytes()) && *number != "-0")
}

/// The text after that sign and its blanks.
#[inline(always)]
fn after(text: &str, sign: u8) -> Option<&str> {
    (text.as_bytes().first() == Some(&sign)).then(|| skip_blanks(&text[1..]))
}

#[inline(always)]
fn skip_blanks(mut text: &str) -> &str {
    while let [b' ' | b'\t' | b'\n' | b'\r', ..] = text.as_bytes() {
        text = &text[1..];
    }
    text
}
