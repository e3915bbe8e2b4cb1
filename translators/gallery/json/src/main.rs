//! Shows a JSON document as a folder: objects and arrays are directories, and other values are files, as `jq -r` prints
//! them. A key is `START END DECODED`: the value's byte range in the input or, if DECODED is 1, in its decoded text.
//! A large value is listed one level at a time: each of its directories has a key, with which the node asks for its members.

#[path = "../../inverse/edit.rs"]
mod edit;
mod inverse;
#[path = "../../inverse/text.rs"]
mod text;
mod values;

use std::collections::HashMap;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom, Write};
use std::process::ExitCode;

use filter::{Failure, Output, Parameters, read_all, read_text};
use serde_json::value::RawValue;
use tree::{Kind, Member, Wanted, file_name};

use values::{children, contents};

/// Each level parses its part of the text again.
const DEPTH_MAX: usize = 128;
/// A value of up to this size is listed with all its levels, which spares the node a run for each.
const WHOLE_BYTES_MAX: usize = 1 << 20;
/// The node's limit for one listing.
const MEMBERS_MAX: usize = 2_000_000;

fn main() -> ExitCode {
    tree::run(&["encoding"], list, read)
}

fn list(parameters: &Parameters, input: &mut File, output: &mut Output) -> Result<(), Failure> {
    if let Ok(key) = std::env::var("LUX9_KEY") {
        let [start, end, decoded] = Wanted { path: String::new(), key }.numbers()?;
        let text = part(parameters, input, [start, end, decoded])?;
        let members = children(&text)?.unwrap_or_default();
        return Listing { text: &text, start, is_decoded: decoded == 1, output }.add("", members, 1);
    }
    let mut bytes = read_all(input)?;
    let is_named = parameters.text("encoding").is_some_and(|name| name != "auto");
    let is_decoded = is_named || bytes.contains(&0) || str::from_utf8(&bytes).is_err();
    if is_decoded {
        bytes = read_text(parameters, &mut &bytes[..])?;
    }
    let text = str::from_utf8(&bytes).map_err(Failure::input)?;
    let unmarked = text.trim_start_matches('\u{feff}');
    let values: Result<Vec<&RawValue>, _> =
        serde_json::Deserializer::from_str(unmarked).into_iter().collect();
    let top = match values.map_err(|error| not_json(unmarked, &error))?[..] {
        [] => return Err(Failure::input("The input is empty, and not JSON")),
        [value] => children(value.get())?.ok_or_else(|| {
            Failure::input("The JSON document is a single value, and has no members: use jq")
        })?,
        // JSON Lines.
        ref values => values.iter().enumerate().map(|(i, value)| (i.to_string(), *value)).collect(),
    };
    Listing { text, start: 0, is_decoded, output }.add("", top, 1)
}

struct Listing<'a> {
    text: &'a str,
    /// Where `text` begins in the document.
    start: u64,
    is_decoded: bool,
    output: &'a mut Output,
}

impl Listing<'_> {
    fn add(&mut self, folder: &str, members: Vec<(String, &RawValue)>, depth: usize) -> Result<(), Failure> {
        if depth > DEPTH_MAX {
            return Err(Failure::input(format!(
                "The JSON document is nested more than {DEPTH_MAX} levels deep"
            )));
        }
        if members.len() > MEMBERS_MAX {
            return Err(Failure::input(format!(
                "An array or object has {} members, and a folder can have {MEMBERS_MAX}: use jq",
                members.len()
            )));
        }
        // Of two equal keys the last counts, as in jq.
        let last: HashMap<&str, usize> =
            members.iter().enumerate().map(|(i, (key, _))| (&key[..], i)).collect();
        for (_, (key, value)) in members.iter().enumerate().filter(|(i, (key, _))| last[&key[..]] == *i) {
            let (path, value) = (&format!("{folder}{}", file_name(key)), value.get());
            let start = self.start + (value.as_ptr().addr() - self.text.as_ptr().addr()) as u64;
            let key = &format!("{start} {} {}", start + value.len() as u64, u8::from(self.is_decoded));
            if self.text.len() > WHOLE_BYTES_MAX && value.starts_with(['{', '[']) {
                let path = serde_json::to_string(path).map_err(Failure::input)?;
                writeln!(
                    self.output,
                    r#"{{"path":{path},"type":"directory","unlisted":true,"key":"{key}"}}"#
                )?;
                continue;
            }
            if let Some(inner) = children(value)? {
                Member { path, kind: Kind::Directory, ..Member::default() }.write(self.output)?;
                self.add(&format!("{path}/"), inner, depth + 1)?;
                continue;
            }
            let size = Some(contents(value)?.len() as u64);
            Member { path, size, key, ..Member::default() }.write(self.output)?;
        }
        Ok(())
    }
}

fn read(
    parameters: &Parameters,
    input: &mut File,
    wanted: &Wanted,
    output: &mut Output,
) -> Result<(), Failure> {
    if let Some(edit) = edit::Edit::asked()? {
        return inverse::save(parameters, &edit, input, wanted, output);
    }
    Ok(output.write_all(contents(&part(parameters, input, wanted.numbers()?)?)?.as_bytes())?)
}

/// The text that a key stands for.
fn part(
    parameters: &Parameters,
    input: &mut File,
    [start, end, decoded]: [u64; 3],
) -> Result<String, Failure> {
    let value = if decoded == 1 {
        read_text(parameters, input)?.get(start as usize..end as usize).unwrap_or_default().to_vec()
    } else {
        let mut value = Vec::new();
        input.seek(SeekFrom::Start(start))?;
        input.take(end.saturating_sub(start)).read_to_end(&mut value)?;
        value
    };
    String::from_utf8(value).map_err(Failure::input)
}

fn not_json(text: &str, error: &serde_json::Error) -> Failure {
    let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or_default().as_bytes();
    let cause = match line.get(error.column().saturating_sub(1)) {
        _ if error.is_eof() => "; it is truncated",
        Some(b'/' | b'#') => "; JSON has no comments",
        Some(b'}' | b']') => "; JSON allows no comma before a closing bracket",
        Some(b'\'') => "; JSON has double quotes only",
        Some(b'`') => "; remove the Markdown fence around it",
        _ => "",
    };
    Failure::input(format!("The input is not JSON: {error}{cause}"))
}
