//! Puts edited JSON back into its YAML. The lines of unchanged values stay as they are, with their comments.

mod comments;
mod fresh;
mod hidden;
mod layout;
mod rewrite;
mod spelling;

use std::fs::File;
use std::io::Write;

use data::Value;
use filter::{Encoding, Failure, Output, Parameters, Reading, Text, read_all};

use crate::document::parse;
use crate::edit::Edit;
use crate::edited_json::edited_values;
use crate::text::{edited_text, encode_like};

pub fn save(parameters: &Parameters, edit: &Edit, input: &File, output: &mut Output) -> Result<(), Failure> {
    let source = read_all(&mut edit.source(input))?;
    let decoded = read_all(&mut Text::new(&source[..], Encoding::given(parameters)?, Reading::Unicode))?;
    let text = str::from_utf8(&decoded).map_err(Failure::input)?;
    let old = values(text)?;
    let new = edited_values(edited_text(&read_all(&mut edit.view(input))?)?, &old)?;
    if new.is_empty() {
        return Err(Failure::input(
            "The edited text is empty, and not JSON: write null for an empty document",
        ));
    }
    // As texts, since the order of keys counts.
    if old.iter().map(Value::to_string).eq(new.iter().map(Value::to_string)) {
        return Ok(output.write_all(&source)?);
    }
    let roots = parse(text)?;
    let documents = layout::documents(text, &roots);
    // A literal block would take in a comment that follows it at its own depth. Double quotes fit everywhere.
    let rewritten = [true, false]
        .into_iter()
        .filter_map(|uses_blocks| Some(rewrite::stream(text, documents.as_ref()?, &old, &new, uses_blocks)))
        .find(|yaml| yaml.as_ref().ok().is_none_or(|yaml| values(yaml).is_ok_and(|read| read == new)))
        .ok_or_else(|| {
            Failure::input(
                "This edit cannot be put into the YAML so that it reads back: edit the YAML itself",
            )
        })?
        .map_err(Failure::input)?;
    Ok(output.write_all(&encode_like(&source, text, &rewritten)?)?)
}

fn values(text: &str) -> Result<Vec<Value>, Failure> {
    let roots = parse(text)?;
    if roots.is_empty() { Ok(vec![Value::Null]) } else { roots.iter().map(|root| root.to_json()).collect() }
}
