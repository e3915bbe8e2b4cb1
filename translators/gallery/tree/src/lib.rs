//! What the gallery's tree translators share: the interface of docs/reference/trees.md.

use std::fs::File;
use std::io::{self, Write};
use std::process::ExitCode;

use filter::{Failure, Output, Parameters};

/// The member, or the block, that a run is to write.
pub struct Wanted {
    /// As it was listed; empty for a block.
    pub path: String,
    pub key: String,
}

impl Wanted {
    /// The numbers that the key begins with, separated by blanks.
    pub fn numbers<const N: usize>(&self) -> Result<[u64; N], Failure> {
        let numbers: Option<Vec<u64>> = self.key.split(' ').take(N).map(|word| word.parse().ok()).collect();
        numbers
            .and_then(|numbers| numbers.try_into().ok())
            .ok_or_else(|| Failure::parameters("LUX9_KEY is not a key of this module's listing"))
    }
}

/// Runs a tree translator whose parameters have these names. The input can be read at any offset.
pub fn run(
    names: &[&str],
    list: impl FnOnce(&Parameters, &mut File, &mut Output) -> Result<(), Failure>,
    read: impl FnOnce(&Parameters, &mut File, &Wanted, &mut Output) -> Result<(), Failure>,
) -> ExitCode {
    let variable = |name| std::env::var(name).unwrap_or_default();
    filter::run(names, |parameters, input, output| match variable("LUX9_TREE").as_str() {
        "list" => list(parameters, input, output),
        "read" => {
            let wanted = Wanted { path: variable("LUX9_MEMBER"), key: variable("LUX9_KEY") };
            read(parameters, input, &wanted, output)
        }
        _ => Err(Failure::parameters("This translator shows a file as a folder: use it below /x")),
    })
}

#[derive(Default, Clone, Copy)]
pub enum Kind<'a> {
    #[default]
    File,
    Directory,
    /// With its target.
    Symlink(&'a str),
    /// With the path of an earlier member.
    Hardlink(&'a str),
}

/// One line of a listing: `Member { path: "a.csv", key: "1", ..Member::default() }.write(output)?`.
#[derive(Default)]
pub struct Member<'a> {
    pub path: &'a str,
    pub kind: Kind<'a>,
    pub size: Option<u64>,
    /// Seconds since 1970.
    pub mtime: Option<i64>,
    pub executable: bool,
    pub key: &'a str,
    /// Where its bytes begin in the input, or in the current block.
    pub at: Option<u64>,
}

impl Member<'_> {
    pub fn write(&self, output: &mut impl Write) -> io::Result<()> {
        write_text(output, "{\"path\":", self.path)?;
        match self.kind {
            Kind::File => {}
            Kind::Directory => output.write_all(b",\"type\":\"directory\"")?,
            Kind::Symlink(target) => write_text(output, ",\"type\":\"symlink\",\"target\":", target)?,
            Kind::Hardlink(target) => write_text(output, ",\"type\":\"hardlink\",\"target\":", target)?,
        }
        if let Some(size) = self.size {
            write!(output, ",\"size\":{size}")?;
        }
        if let Some(mtime) = self.mtime {
            write!(output, ",\"mtime\":{mtime}")?;
        }
        if self.executable {
            output.write_all(b",\"executable\":true")?;
        }
        if !self.key.is_empty() {
            write_text(output, ",\"key\":", self.key)?;
        }
        if let Some(at) = self.at {
            write!(output, ",\"at\":{at}")?;
        }
        output.write_all(b"}\n")
    }
}

/// Begins a block: the `at` of the following members counts in the output of a read with this key.
pub fn write_block(output: &mut impl Write, key: &str) -> io::Result<()> {
    write_text(output, "{\"block\":", key)?;
    output.write_all(b"}\n")
}

/// Any text as one name of a path. `/`, NUL and a `%` that looks like an escape become `%XX`, as do the dots of `.` and
/// `..`. The empty text becomes `%`, and `%` itself `%25`.
pub fn file_name(text: &str) -> String {
    match text {
        "" => return "%".into(),
        "%" => return "%25".into(),
        "." | ".." => return "%2E".repeat(text.len()),
        _ => {}
    }
    let mut name = String::with_capacity(text.len());
    for (at, char) in text.char_indices() {
        match char {
            '/' => name.push_str("%2F"),
            '\0' => name.push_str("%00"),
            '%' if matches!(text.get(at + 1..at + 3), Some("2F" | "00" | "2E" | "25")) => {
                name.push_str("%25")
            }
            _ => name.push(char),
        }
    }
    name
}

/// Writes `before`, and then the text as a JSON string.
fn write_text(output: &mut impl Write, before: &str, text: &str) -> io::Result<()> {
    output.write_all(before.as_bytes())?;
    output.write_all(b"\"")?;
    let mut rest = text.as_bytes();
    while let Some(at) = rest.iter().position(|&byte| byte < 0x20 || byte == b'"' || byte == b'\\') {
        output.write_all(&rest[..at])?;
        write!(output, "\\u{:04x}", rest[at])?;
        rest = &rest[at + 1..];
    }
    output.write_all(rest)?;
    output.write_all(b"\"")
}
