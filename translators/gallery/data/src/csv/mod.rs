//! The one reader of CSV, so that all modules find the same delimiter, header and rows.

mod header;
mod layout;
mod notes;
mod options;
mod reader;

use std::io::{self, BufRead, Read};

use filter::Text;

pub use header::Header;
use layout::Layout;
pub use notes::Notes;
pub use options::{NAMES, Options};
use reader::Reader;
pub use reader::Row;

/// One file of the input. Each has its own delimiter, title and header.
pub struct CsvFile<'a, R> {
    text: &'a mut Text<R>,
    options: &'a Options,
    layout: Layout,
    notes: Notes,
}

impl<'a, R: Read> CsvFile<'a, R> {
    pub fn open(text: &'a mut Text<R>, options: &'a Options) -> io::Result<Self> {
        let notes = Notes::new(text.label());
        let sample = text.fill_buf()?;
        if sample.contains(&0) {
            if sample.starts_with(b"PAR1") {
                let advice = "convert it first, for example by a script with the npm package hyparquet";
                return Err(io::Error::other(format!(
                    "{}The input is a Parquet file: {advice}",
                    text.label()
                )));
            }
            notes.say(
                "The input has NUL bytes; if it is UTF-16 without a byte order mark, write encoding=utf-16le",
            );
        }
        let layout = Layout::sniff(sample, options)?;
        layout.notes.iter().for_each(|note| notes.say(note));
        Ok(Self { text, options, layout, notes })
    }

    pub fn delimiter(&self) -> u8 {
        self.layout.dialect.delimiter
    }

    /// The rows of the first buffer, with the header. They are read again by `read`.
    pub fn sample(&mut self) -> io::Result<impl Iterator<Item = Row>> {
        let bytes = self.text.fill_buf()?;
        // A buffer may end in the middle of a number.
        let end = memchr::memrchr2(b'\n', b'\r', bytes).filter(|_| bytes.len() > filter::BUFFER_BYTES / 4);
        Ok(self.layout.rows(&bytes[..end.unwrap_or(bytes.len())]))
    }

    /// Calls `each` with the rows of data. `header` comes as the previous file's, which this one may continue.
    /// Returns the first line that `tidy` left out.
    pub fn read(
        self,
        header: &mut Option<Header>,
        mut each: impl FnMut(Option<&Header>, &Row, &mut Notes) -> io::Result<()>,
    ) -> io::Result<Option<u64>> {
        let Self { text, options, layout, mut notes } = self;
        let mut reader = Reader::new(text, layout.dialect, layout.skip)?;
        let (mut row, mut awaits_header, mut tidied) = (Row::default(), options.header, None);
        while reader.read(&mut row)? {
            // Programs that write tabs or pipes rarely quote, so an inch mark would close the quote of an earlier row.
            let delimiter = layout.dialect.delimiter;
            if row.has_several_lines && options.quotes.is_none() && b"\t|".contains(&delimiter) {
                let width = header
                    .as_ref()
                    .filter(|_| !awaits_header)
                    .map_or(row.width(), |header| header.names.len());
                if width > 1 && row.is_several_rows(delimiter, width) {
                    return Err(io::Error::other(format!(
                        "The quote at line {} spans lines that look like rows: quotes=false reads them as rows, and quotes=true as one field",
                        row.line
                    )));
                }
            }
            if options.unguard {
                row.remove_guards();
            }
            if row.has_stray_quote {
                notes.line(
                    row.line,
                    "has text after a closing quote, so its quotes were kept; quotes=false reads quotes as ordinary characters",
                );
            }
            if row.follows_empty_line && row.width() == 1 && !awaits_header && !row.is_blank() {
                if !options.tidy && header.as_ref().is_some_and(|header| header.names.len() == 1) {
                    return Err(io::Error::other(format!(
                        "Line {} is empty, which in a single column may be an empty cell: write that as \"\", or leave such lines out with tidy=true",
                        row.line - 1
                    )));
                }
                notes.line(
                    row.line - 1,
                    "is empty: such lines were left out; an empty cell of a single column is written \"\", and an earlier sql stage needs to=json to pass one on",
                );
            }
            if options.tidy && row.is_blank() {
                tidied = tidied.or((!awaits_header && row.bytes() != b"\x1a").then_some(row.line));
                continue;
            }
            if std::mem::take(&mut awaits_header)
                && !header.as_ref().is_some_and(|last| last.is_continued_by(&row, &mut notes))
            {
                if options.tidy {
                    row.narrow(1);
                }
                *header = Some(Header::new(&row, &mut notes));
                continue;
            }
            if let Some(header) = header {
                if options.tidy {
                    row.narrow(header.names.len());
                }
                if options.fill && !row.is_blank() {
                    row.widen(header.names.len());
                }
                if !header.admits(&row, options, &mut notes)? {
                    continue;
                }
            }
            each(header.as_ref(), &row, &mut notes)?;
        }
        Ok(tidied)
    }
}
