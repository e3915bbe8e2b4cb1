//! Finds the delimiter and the header's line from the start of a file.

use std::io;

use super::options::{Options, delimiter_name};
use super::reader::{Dialect, Reader, Row};

/// Of delimiters that fit equally well, the last is taken.
const CANDIDATES: [u8; 4] = [b'|', b';', b',', b'\t'];
const ROWS_MAX: usize = 60;

pub struct Layout {
    pub dialect: Dialect,
    /// Lines before the table.
    pub skip: u64,
    /// What was assumed and could be wrong.
    pub notes: Vec<String>,
}

impl Layout {
    pub fn sniff(sample: &[u8], options: &Options) -> io::Result<Self> {
        let declared = declared_delimiter(sample);
        let skip = options.skip.unwrap_or(0).max(u64::from(declared.is_some()));
        let attempt = |delimiter| Attempt::new(sample, delimiter, skip, options);
        let mut notes = Vec::new();
        let chosen = match options.delimiter.or(declared) {
            Some(delimiter) => attempt(delimiter),
            None => {
                let present = CANDIDATES.into_iter().filter(|byte| *byte == b',' || sample.contains(byte));
                choose(present.map(attempt).collect(), &mut notes)?
            }
        };
        let mut layout = Self { dialect: chosen.dialect, skip, notes };
        if chosen.header > 0 {
            let line = chosen.rows[chosen.header].line;
            if !chosen.has_title {
                layout.notes.push(format!("If the header is at line {line}, write skip={}", line - 1));
                return Ok(layout);
            }
            layout.skip = line - 1;
            if chosen.rows[..chosen.header].iter().any(|row| !row.is_blank()) {
                layout.notes.push(format!(
                    "Line {line} was taken for the header, and what is above for a title: as a header it has empty names. skip=N says how many lines to leave out"
                ));
            }
        }
        Ok(layout)
    }

    /// The rows of the table that are in the sample.
    pub fn rows(&self, sample: &[u8]) -> impl Iterator<Item = Row> {
        rows(sample, self.dialect, self.skip)
    }
}

/// Excel reads a first line `sep=;`. Other programs put it in quotes, or pad it like a row.
fn declared_delimiter(sample: &[u8]) -> Option<u8> {
    let line = sample.split(|byte| b"\r\n".contains(byte)).next()?;
    let (word, rest) = line.strip_prefix(b"\"").unwrap_or(line).split_at_checked(4)?;
    let (delimiter, padding) = if rest == b"\\t" { (&b'\t', &[][..]) } else { rest.split_first()? };
    let is_padding = padding.iter().all(|byte| byte == delimiter || b"\" ".contains(byte));
    (word.eq_ignore_ascii_case(b"sep=") && is_padding && *delimiter != b'"').then_some(*delimiter)
}

/// Stops at an error: the sample may end inside quotes.
fn rows(sample: &[u8], dialect: Dialect, skip: u64) -> impl Iterator<Item = Row> {
    let mut reader = Reader::new(sample, dialect, skip).ok();
    let mut row = Row::default();
    std::iter::from_fn(move || reader.as_mut()?.read(&mut row).ok()?.then(|| row.clone()))
}

fn choose(mut attempts: Vec<Attempt>, notes: &mut Vec<String>) -> io::Result<Attempt> {
    attempts.sort_by_cached_key(|one| (one.fit(), !one.has_title, one.preference()));
    let best = attempts.pop().expect("there are candidates");
    let name = delimiter_name(best.dialect.delimiter);
    let is_rival = |other: &&Attempt| other.width > 1 && other.fit() == best.fit();
    if let Some(other) = attempts.iter().rfind(is_rival) {
        let is_tie = (other.has_title, other.preference()) == (best.has_title, best.preference());
        let other = delimiter_name(other.dialect.delimiter);
        if is_tie {
            return Err(io::Error::other(format!(
                "Two delimiters fit the input: write delimiter={name} or delimiter={other}"
            )));
        }
        notes
            .push(format!("The input was read with delimiter={name}, but delimiter={other} may fit as well"));
    } else if best.dialect.delimiter != b',' && best.fit().is_some_and(|(_, percent)| percent < 100) {
        notes.push(format!("The input was read with delimiter={name}"));
    }
    Ok(best)
}

/// The start of the file, read with one delimiter.
struct Attempt {
    dialect: Dialect,
    rows: Vec<Row>,
    /// The most common number of fields.
    width: usize,
    /// The first row that looks like a part of the table.
    header: usize,
    /// The rows before it are surely no part of the table.
    has_title: bool,
}

impl Attempt {
    fn new(sample: &[u8], delimiter: u8, skip: u64, options: &Options) -> Self {
        let dialect = Dialect { delimiter, quotes: options.quotes != Some(false), trims: options.tidy };
        let rows: Vec<Row> = rows(sample, dialect, skip).take(ROWS_MAX).collect();
        let of_width = |width| rows.iter().filter(move |row| row.width() == width && !row.is_blank());
        let width =
            rows.iter().map(Row::width).max_by_key(|width| (of_width(*width).count(), *width)).unwrap_or(0);
        let filled_max = of_width(width).map(Row::filled).max().unwrap_or(0);
        let is_full = |row: &Row| row.width() == width && row.filled() > (filled_max / 2).max(1);
        let header = rows.iter().position(is_full).filter(|_| options.header && options.skip.is_none());
        let is_names = |at: &usize| rows[*at].fields().next().is_some_and(|first| !is_figure(first));
        let header = header.filter(is_names).unwrap_or(0);
        let has_title = is_title(&rows[..header], &rows[header..]);
        Self { dialect, rows, width, header, has_title }
    }

    fn table(&self) -> impl Iterator<Item = &Row> {
        self.rows[if self.has_title { self.header } else { 0 }..].iter().filter(|row| !row.is_blank())
    }

    /// Whether the first row's quotes are in place, and the percentage of rows like it. None for a single column.
    fn fit(&self) -> Option<(bool, usize)> {
        let first = self.table().next().filter(|row| row.width() > 1)?;
        let alike = self.table().filter(|row| row.width() == first.width() && !row.has_stray_quote).count();
        let cuts_quotes = first.has_stray_quote || first.fields().any(has_open_quote);
        Some((!cuts_quotes, alike * 100 / self.table().count()))
    }

    /// Decides between equal fits. Texts rarely hold tabs, but often lists with semicolons or pipes.
    fn preference(&self) -> u8 {
        let fields = || self.table().flat_map(Row::fields);
        let has_only_decimal_commas = || {
            let mut with_comma =
                self.table().last().into_iter().flat_map(Row::fields).filter(|field| field.contains(&b','));
            with_comma.all(|field| {
                field.iter().filter(|byte| **byte == b',').count() == 1
                    && (is_figure(field) || field.windows(2).any(|pair| pair == b", "))
            })
        };
        match self.dialect.delimiter {
            b',' => 1,
            _ if self.fit().is_none() => 0,
            b'\t' if !fields().any(|field| field.ends_with(b",")) => 3,
            b';' if has_only_decimal_commas() => 2,
            _ => 0,
        }
    }
}

/// A title is set apart by an empty row, or is a comment, or has one cell a row above names above figures.
fn is_title(above: &[Row], table: &[Row]) -> bool {
    let ([.., last], [header, body @ ..]) = (above, table) else { return false };
    let mut written = above.iter().filter(|row| !row.is_blank());
    let starts = |row: &Row| row.fields().next().and_then(|field| field.first().copied());
    if written.clone().all(|row| starts(row) == Some(b'#')) {
        return written.next().is_none() || !header.fields().any(is_figure);
    }
    let is_one_cell = |row: &Row| row.filled() == 1 && starts(row).is_some();
    // Python on Windows writes an empty line after every row: that sets nothing apart.
    let is_spaced = |a: &Row, b: &Row| b.line > a.line + 1;
    let is_apart = last.is_blank()
        || (is_spaced(last, header) && !body.first().is_some_and(|row| is_spaced(header, row)));
    if is_apart {
        return written.all(|row| is_one_cell(row) || row.filled() * 2 <= header.filled());
    }
    written.all(is_one_cell)
        && !header.fields().any(is_figure)
        && body.first().is_some_and(|row| row.fields().any(is_figure))
}

/// A number, date or time: data, and rarely the name of a column.
pub fn is_figure(field: &[u8]) -> bool {
    field.iter().any(u8::is_ascii_digit) && !field.iter().any(u8::is_ascii_alphabetic)
}

/// A wrong delimiter cuts `a,"b;c"` into `a,"b` and `c"`.
fn has_open_quote(field: &[u8]) -> bool {
    field.windows(2).any(|pair| CANDIDATES.contains(&pair[0]) && pair[1] == b'"')
}
