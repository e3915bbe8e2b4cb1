//! Splits CSV into rows and fields.
//!
//! The csv crate accepts any input by design: it cannot report a quote that is never closed, and counts only LF as a line end.

use std::io::{self, BufRead};

/// A quoted text of many lines that grows beyond this is reported before it fills the module's memory.
const QUOTED_BYTES_MAX: usize = 64 * 1024 * 1024;

#[derive(Clone, Copy)]
pub struct Dialect {
    pub delimiter: u8,
    /// Whether a field may stand in quotes.
    pub quotes: bool,
    /// Whether blanks around a field are dropped.
    pub trims: bool,
}

#[derive(Clone, Default)]
pub struct Row {
    /// Where it begins, from 1.
    pub line: u64,
    /// Text follows a closing quote, as in `"a"b`.
    pub has_stray_quote: bool,
    pub follows_empty_line: bool,
    /// A quoted field has a line end.
    pub has_several_lines: bool,
    /// A field is written as `""`.
    pub has_empty_quotes: bool,
    /// A plain word or number stands in quotes, as from a program that quotes every field.
    pub has_needless_quotes: bool,
    bytes: Vec<u8>,
    ends: Vec<usize>,
}

impl Row {
    pub fn width(&self) -> usize {
        self.ends.len()
    }

    pub fn fields(&self) -> impl Iterator<Item = &[u8]> {
        let mut start = 0;
        self.ends.iter().map(move |end| &self.bytes[std::mem::replace(&mut start, *end)..*end])
    }

    /// The reader is given UTF-8, and cuts it at ASCII only.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        let (all, mut start) = (str::from_utf8(&self.bytes).unwrap_or_default(), 0);
        self.ends
            .iter()
            .map(move |end| all.get(std::mem::replace(&mut start, *end)..*end).unwrap_or_default())
    }

    /// All fields, with nothing between them.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// How many fields have more than blanks.
    pub fn filled(&self) -> usize {
        self.fields().filter(|field| !field.trim_ascii().is_empty()).count()
    }

    /// Whether each of its lines would be a row of that width if quotes were ordinary characters.
    pub(super) fn is_several_rows(&self, delimiter: u8, width: usize) -> bool {
        let text = self.fields().collect::<Vec<_>>().join(&delimiter);
        let mut lines = text.split(|byte| b"\r\n".contains(byte)).filter(|line| !line.is_empty());
        lines.clone().count() > 1 && lines.all(|line| line.split(|byte| *byte == delimiter).count() == width)
    }

    /// Removes the apostrophes that `CsvWriter` puts before formulas.
    pub(super) fn remove_guards(&mut self) {
        let is_guarded =
            |field: &[u8]| field.first() == Some(&b'\'') && crate::csv_writer::needs_guard(field);
        if !self.fields().any(is_guarded) {
            return;
        }
        let guarded = self.clone();
        self.bytes.clear();
        self.ends.clear();
        for field in guarded.fields() {
            self.bytes.extend_from_slice(&field[usize::from(is_guarded(field))..]);
            self.ends.push(self.bytes.len());
        }
    }

    /// DOS programs end a file with Ctrl-Z.
    pub fn is_blank(&self) -> bool {
        self.bytes.iter().all(|byte| matches!(byte, b' ' | b'\t' | 0x1a))
    }

    /// Files that `cat` joined have a byte order mark before each header.
    pub fn repeats(&self, header: &Row) -> bool {
        let mark = if self.bytes.starts_with("\u{feff}".as_bytes()) { 3 } else { 0 };
        self.bytes[mark..] == header.bytes && self.fields().skip(1).eq(header.fields().skip(1))
    }

    /// Adds empty fields at the end, up to that width.
    pub(super) fn widen(&mut self, width: usize) {
        self.ends.resize(width.max(self.width()), self.bytes.len());
    }

    /// Drops empty fields at the end, down to that width.
    pub fn narrow(&mut self, width: usize) {
        while self.width() > width && matches!(self.ends[..], [.., before, last] if before == last) {
            self.ends.pop();
        }
    }
}

pub struct Reader<R> {
    input: R,
    dialect: Dialect,
    line: u64,
}

impl<R: BufRead> Reader<R> {
    /// Starts after `skip` lines, in which quotes mean nothing.
    pub fn new(input: R, dialect: Dialect, skip: u64) -> io::Result<Self> {
        let mut reader = Self { input, dialect, line: 1 };
        while reader.line <= skip && reader.copy_until(b'\n', &mut Vec::new())?.is_some() {
            reader.line_end()?;
        }
        Ok(reader)
    }

    /// Reads the next row, past empty lines. False at the end.
    pub fn read(&mut self, row: &mut Row) -> io::Result<bool> {
        let ended = self.line;
        while !self.line_end()?.is_empty() {}
        row.follows_empty_line = self.line > ended + 1;
        if self.peek()?.is_none() {
            return Ok(false);
        }
        row.bytes.clear();
        row.ends.clear();
        (row.line, row.has_stray_quote) = (self.line, false);
        row.has_empty_quotes = false;
        row.has_needless_quotes = false;
        while self.field(row)? == Some(self.dialect.delimiter) {
            self.input.consume(1);
        }
        row.has_several_lines = self.line > row.line;
        Ok(true)
    }

    /// Reads a field, and returns the byte that follows it.
    #[inline(always)]
    fn field(&mut self, row: &mut Row) -> io::Result<Option<u8>> {
        let Dialect { delimiter, quotes, trims } = self.dialect;
        while trims && self.take(b' ')? {}
        let opened = self.line;
        let is_quoted = quotes && self.take(b'"')?;
        let start = row.bytes.len();
        if is_quoted {
            self.quoted(&mut row.bytes)?;
            let text = &row.bytes[start..];
            if text.is_empty() {
                row.has_empty_quotes = true;
            } else if !row.has_needless_quotes {
                row.has_needless_quotes = text.iter().all(u8::is_ascii_alphanumeric);
            }
        }
        let rest = row.bytes.len();
        let next = self.copy_until(delimiter, &mut row.bytes)?;
        if trims {
            row.bytes.truncate(rest + row.bytes[rest..].trim_ascii_end().len());
        }
        if is_quoted && !row.bytes[rest..].trim_ascii().is_empty() {
            // The quote that seemed to close this field opens one of a later row.
            if self.line > opened {
                return Err(unclosed(
                    opened,
                    &format!(" (text follows the next quote, at line {})", self.line),
                ));
            }
            row.has_stray_quote = true;
            // So the quotes were a part of the text.
            let written =
                format!("\"{}\"", String::from_utf8_lossy(&row.bytes[start..rest]).replace('"', "\"\""));
            row.bytes.splice(start..rest, written.into_bytes());
        }
        row.ends.push(row.bytes.len());
        Ok(next)
    }

    fn quoted(&mut self, into: &mut Vec<u8>) -> io::Result<()> {
        let opened = self.line;
        loop {
            match self.copy_until(b'"', into)? {
                None => return Err(unclosed(opened, "")),
                Some(b'"') => {
                    self.input.consume(1);
                    if !self.take(b'"')? {
                        return Ok(());
                    }
                    into.push(b'"');
                }
                Some(_) if into.len() > QUOTED_BYTES_MAX => {
                    return Err(unclosed(opened, &format!(" within {QUOTED_BYTES_MAX} bytes")));
                }
                Some(_) => into.extend_from_slice(self.line_end()?),
            }
        }
    }

    /// Copies up to `stop` or a line end, and returns that byte without taking it.
    #[inline(always)]
    fn copy_until(&mut self, stop: u8, into: &mut Vec<u8>) -> io::Result<Option<u8>> {
        loop {
            let bytes = self.input.fill_buf()?;
            let count = memchr::memchr3(stop, b'\n', b'\r', bytes).unwrap_or(bytes.len());
            let next = bytes.get(count).copied();
            // In WebAssembly a copy of unknown length calls the host, and one of 32 bytes is four instructions.
            if let Some(piece) = bytes.first_chunk::<32>().filter(|piece| count <= piece.len()) {
                into.extend_from_slice(piece);
                into.truncate(into.len() - piece.len() + count);
            } else {
                into.extend_from_slice(&bytes[..count]);
            }
            self.input.consume(count);
            if next.is_some() || count == 0 {
                return Ok(next);
            }
        }
    }

    /// Takes the line end that comes next. Empty if none does.
    fn line_end(&mut self) -> io::Result<&'static [u8]> {
        let end: &[u8] = match (self.take(b'\r')?, self.take(b'\n')?) {
            (true, true) => b"\r\n",
            (true, false) => b"\r",
            (false, true) => b"\n",
            (false, false) => return Ok(b""),
        };
        self.line += 1;
        Ok(end)
    }

    #[inline(always)]
    fn take(&mut self, byte: u8) -> io::Result<bool> {
        let is_next = self.peek()? == Some(byte);
        self.input.consume(usize::from(is_next));
        Ok(is_next)
    }

    #[inline(always)]
    fn peek(&mut self) -> io::Result<Option<u8>> {
        Ok(self.input.fill_buf()?.first().copied())
    }
}

fn unclosed(line: u64, detail: &str) -> io::Error {
    io::Error::other(format!(
        "The quote at line {line} is never closed{detail}; quotes=false reads quotes as ordinary characters"
    ))
}
