//! Shows an INI file as a folder: a directory for each section, and a file for each key.
//!
//! A tree translator runs with LUX9_TREE=list to print its members as JSON lines, and with LUX9_TREE=read to print the
//! member whose key is in LUX9_KEY. Its standard input is a regular file. Here a key is the offset of a value.

use std::env;
use std::error::Error;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Seek, SeekFrom, Write};
use std::os::fd::FromRawFd;
use std::process::ExitCode;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    // SAFETY: descriptor 0 is open, and nothing else uses it. Unlike `io::stdin()`, a File can seek.
    let input = BufReader::new(unsafe { File::from_raw_fd(0) });
    let mut output = BufWriter::new(io::stdout().lock());
    match env::var("LUX9_TREE")?.as_str() {
        "list" => list(input, &mut output)?,
        "read" => read(input, env::var("LUX9_KEY")?.parse()?, &mut output)?,
        other => return Err(format!("Cannot {other}").into()),
    }
    Ok(output.flush()?)
}

fn list(mut input: impl BufRead, output: &mut impl Write) -> Result<()> {
    let (mut folder, mut line, mut offset) = (String::new(), String::new(), 0);
    for number in 1.. {
        line.clear();
        if input.read_line(&mut line)? == 0 {
            break;
        }
        let text = line.trim();
        if let Some(section) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            folder = format!("{section}/");
            writeln!(output, r#"{{"path": {}, "type": "directory"}}"#, quote(section))?;
        } else if !text.is_empty() && !text.starts_with([';', '#']) {
            let (name, value) =
                line.split_once('=').ok_or(format!("Line {number} is neither [SECTION] nor KEY = VALUE"))?;
            let path = quote(&format!("{folder}{}", name.trim()));
            let (size, key) = (value.trim().len() + 1, offset + name.len() as u64 + 1);
            writeln!(output, r#"{{"path": {path}, "size": {size}, "key": "{key}"}}"#)?;
        }
        offset += line.len() as u64;
    }
    Ok(())
}

fn read(mut input: impl BufRead + Seek, offset: u64, output: &mut impl Write) -> Result<()> {
    let mut value = String::new();
    input.seek(SeekFrom::Start(offset))?;
    input.read_line(&mut value)?;
    Ok(writeln!(output, "{}", value.trim())?)
}

/// The text as a JSON string.
fn quote(text: &str) -> String {
    let escape = |char| match char {
        '"' | '\\' | ..' ' => format!("\\u{:04x}", u32::from(char)),
        _ => char.to_string(),
    };
    format!("\"{}\"", text.chars().map(escape).collect::<String>())
}
