//! Puts an edited value into the document. No other byte changes.

use std::fs::File;
use std::io::Write;

use filter::{Failure, Output, Parameters, read_all, read_text};
use serde_json::value::RawValue;
use tree::Wanted;

use crate::edit::Edit;
use crate::text::{edited_text, encode_like};
use crate::values::contents;

pub fn save(
    parameters: &Parameters,
    edit: &Edit,
    input: &File,
    wanted: &Wanted,
    output: &mut Output,
) -> Result<(), Failure> {
    let [start, end, decoded] = wanted.numbers()?.map(|number| number as usize);
    let source = read_all(&mut edit.source(input))?;
    let bytes = if decoded == 1 { read_text(parameters, &mut &source[..])? } else { source.clone() };
    let text = str::from_utf8(&bytes).map_err(Failure::input)?;
    let old = text.get(start..end).ok_or_else(|| Failure::parameters("LUX9_KEY is not of this source"))?;
    let view = read_all(&mut edit.view(input))?;
    if contents(old)?.as_bytes() == view {
        return Ok(output.write_all(&source)?);
    }
    let new = [&text[..start], &value(old, edited_text(&view)?)?, &text[end..]].concat();
    Ok(output.write_all(&encode_like(&source, text, &new)?)?)
}

/// A string stays a string. Other values are JSON, and null takes any text too.
fn value(old: &str, edited: &str) -> Result<String, Failure> {
    let as_string =
        || serde_json::to_string(edited.strip_suffix('\n').unwrap_or(edited)).map_err(Failure::input);
    if old.starts_with('"') {
        return as_string();
    }
    match serde_json::from_str::<&RawValue>(edited).map(RawValue::get) {
        Ok(new) if !new.starts_with(['{', '[']) => Ok(new.into()),
        Ok(_) => Err(Failure::input("A file cannot become an object or an array: edit the document itself")),
        Err(_) if old == "null" => as_string(),
        Err(_) => Err(Failure::input(format!(
            "The value was {old:.40}, and {:?} is no number, true, false or null: put a string in double quotes",
            edited.trim().chars().take(40).collect::<String>()
        ))),
    }
}
