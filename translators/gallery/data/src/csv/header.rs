//! The row that names the columns.

use std::collections::{HashMap, HashSet};
use std::io;

use super::layout::is_figure;
use super::notes::Notes;
use super::options::Options;
use super::reader::Row;

pub struct Header {
    pub names: Vec<String>,
    row: Row,
    /// No row of data would be equal to it: it has several names, and none is a figure.
    is_distinct: bool,
    /// Of its first row of data.
    has_figures: Option<bool>,
}

impl Header {
    pub fn new(row: &Row, notes: &mut Notes) -> Self {
        if row.filled() < row.width() {
            notes.line(row.line, "is the header and has empty names; skip=N leaves out lines above the header, tidy=true empty columns at the end");
        } else if row.fields().any(|name| name.trim_ascii() != name) {
            notes.line(
                row.line,
                "is the header and has blanks around its names; tidy=true removes them from all fields",
            );
        } else if row.fields().enumerate().any(|(at, name)| is_figure(name) && (at == 0 || !is_year(name))) {
            notes.line(row.line, "was taken for the header but looks like data; header=false gives arrays");
        }
        let mut taken: HashSet<String> = HashSet::new();
        let mut last_numbers = HashMap::new();
        let mut names = Vec::new();
        for field in row.texts() {
            // A name that is there already would hide its column: the second `a` is `a_2`.
            let mut name = field.to_owned();
            // Counting goes on where it stopped, as a sheet may have 16,384 columns without a name.
            let number = last_numbers.entry(field).or_insert(1);
            while !taken.insert(name.clone()) {
                *number += 1;
                name = format!("{field}_{number}");
            }
            names.push(name);
        }
        Self {
            names,
            row: row.clone(),
            is_distinct: row.filled() > 1 && !row.fields().any(is_figure),
            has_figures: None,
        }
    }

    /// Whether the first row of a later file is data under this header, as in the parts that `split -l` makes.
    pub fn is_continued_by(&self, first: &Row, notes: &mut Notes) -> bool {
        let names = |row: &Row| -> HashSet<Vec<u8>> { row.fields().map(<[u8]>::to_vec).collect() };
        let folded = |row: &Row| -> HashSet<Vec<u8>> {
            row.fields().map(|name| name.trim_ascii().to_ascii_lowercase()).collect()
        };
        let is_data = first.width() == self.names.len()
            && (self.has_figures != Some(true) || first.fields().any(is_figure))
            && folded(first).is_disjoint(&folded(&self.row));
        if is_data {
            notes.line(
                first.line,
                "has no name of the previous file's header, and was read as data under that header",
            );
        } else if names(first) != names(&self.row) {
            notes.line(first.line, "names other columns than the previous file's header");
        }
        is_data
    }

    /// False for a row to leave out, and an error for one that does not fit.
    pub fn admits(&mut self, row: &Row, options: &Options, notes: &mut Notes) -> io::Result<bool> {
        let (width, wanted) = (row.width(), self.names.len());
        if width != wanted {
            if row.is_blank() {
                return Ok(false);
            }
            let is_padded = width > wanted && row.fields().skip(wanted).all(<[u8]>::is_empty);
            let advice = if is_padded {
                "tidy=true drops empty fields at the end"
            } else if width < wanted {
                "fill=true takes the missing fields for empty ones at the end of the row"
            } else if wanted == 1 {
                "delimiter=semicolon reads one column with decimal commas, and header=false gives arrays of any length"
            } else {
                "header=false gives arrays of any length"
            };
            return Err(io::Error::other(format!(
                "The row at line {} has {width} fields and the header has {wanted}; {advice}",
                row.line
            )));
        }
        if row.is_blank() {
            notes.line(row.line, "has only empty fields; tidy=true leaves such rows out");
        }
        if self.is_distinct && !options.repeats && row.repeats(&self.row) {
            notes.line(row.line, "repeats the header: such rows were left out; repeats=true keeps them");
            return Ok(false);
        }
        self.has_figures.get_or_insert_with(|| row.fields().any(is_figure));
        Ok(true)
    }
}

/// Years often name columns.
fn is_year(name: &[u8]) -> bool {
    name.len() == 4 && (name.starts_with(b"19") || name.starts_with(b"20"))
}
