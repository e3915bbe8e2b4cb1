//! Puts edited JSON back into its TOML, by replacing ranges of the text.

mod brackets;
mod fresh;
mod lines;
mod tables;

use std::fs::File;
use std::io::Write;
use std::ops::Range;

use data::Value;
use filter::{Failure, Output, Parameters, read_all, read_text};
use toml::Spanned;
use toml::de::DeValue;

use crate::additions::Additions;
use crate::edit::Edit;
use crate::edited_json::edited_values;
use crate::text::{edited_text, encode_like};
use crate::{parse, to_json};

type Node<'a> = Spanned<DeValue<'a>>;
/// Ranges of the old text, each with its new text.
type Changes = Vec<(Range<usize>, String)>;

struct Writer<'a> {
    /// It ends with a line end.
    text: &'a str,
    line_end: &'static str,
    /// The values that are removed with a comment or with a type that JSON lacks, and their keys.
    removed: Vec<(Option<String>, Value)>,
    additions: Additions,
}

pub fn save(parameters: &Parameters, edit: &Edit, input: &File, output: &mut Output) -> Result<(), Failure> {
    let source = read_all(&mut edit.source(input))?;
    let decoded = String::from_utf8(read_text(parameters, &mut &source[..])?).map_err(Failure::input)?;
    let line_end = if decoded.contains("\r\n") { "\r\n" } else { "\n" };
    let added_end = if decoded.is_empty() || decoded.ends_with('\n') { "" } else { line_end };
    let text = decoded.clone() + added_end;
    let root = Node::new(0..0, parse(&text)?);
    let old = [json_of(&root)];
    let new = edited_values(edited_text(&read_all(&mut edit.view(input))?)?, &old)?;
    if new == old {
        return Ok(output.write_all(&source)?);
    }
    let [new @ Value::Object(fields)] = &new[..] else {
        return Err(Failure::input("The edited text must be one JSON object, as a TOML file is one table"));
    };
    let mut writer = Writer { text: &text, line_end, removed: Vec::new(), additions: Additions::default() };
    let changes = writer.table(&root, fields, &[], 0)?;
    if let Some((key, value)) =
        writer.removed.iter().find(|(key, value)| writer.additions.has(key.as_deref(), value))
    {
        let name = key.clone().unwrap_or(value.to_string());
        return Err(Failure::input(format!(
            "{name:.60} would be moved without its comment or type: edit the TOML itself"
        )));
    }
    let toml = writer.changed(0..text.len(), changes)?;
    if !parse(&toml).is_ok_and(|read| reads_as(&json_of(&Node::new(0..0, read)), new)) {
        return Err(impossible());
    }
    Ok(output.write_all(&encode_like(&source, &decoded, toml.strip_suffix(added_end).unwrap_or(&toml))?)?)
}

impl Writer<'_> {
    /// A range of the text, with the changes in it.
    fn changed(&self, range: Range<usize>, mut changes: Changes) -> Result<String, Failure> {
        changes.sort_by_key(|(range, _)| (range.start, range.end));
        let (mut text, mut at) = (String::new(), range.start);
        for (range, new) in changes.into_iter().chain([(range.end..range.end, String::new())]) {
            text.extend([self.text.get(at..range.start).ok_or_else(impossible)?, &new]);
            at = range.end;
        }
        Ok(text)
    }
}

/// Null, which no edit can equal, for a value that the view would refuse.
fn json_of(node: &Node) -> Value {
    to_json(node.get_ref().clone(), &mut false).unwrap_or_default()
}

/// A float that was set to 2 reads as 2.0.
fn reads_as(read: &Value, wanted: &Value) -> bool {
    match (read, wanted) {
        (Value::Array(a), Value::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| reads_as(a, b))
        }
        (Value::Object(a), Value::Object(b)) => {
            a.len() == b.len() && a.iter().all(|(key, a)| b.get(key).is_some_and(|b| reads_as(a, b)))
        }
        (Value::Number(a), Value::Number(b)) => a == b || a.as_str().strip_suffix(".0") == Some(b.as_str()),
        _ => read == wanted,
    }
}

fn impossible() -> Failure {
    Failure::input("This edit cannot be put into the TOML so that it reads back: edit the TOML itself")
}
