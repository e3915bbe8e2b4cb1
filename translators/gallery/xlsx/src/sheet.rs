//! The cells of a sheet. They are kept until all are known, since the size that a file states is often wrong.

use std::collections::HashSet;
use std::io::Write;

use data::CsvWriter;
use filter::Failure;

use crate::cell_text::Kind;
use crate::cells::{Formulas, Uncomputed, read_cells};
use crate::reference::{Area, Place, cell_name};
use crate::workbook::Workbook;

/// One stray cell in the last row and column would give 17 GB of commas.
const GRID_CELLS_MAX: u64 = 250_000_000;
/// Excel's.
const COLUMNS_MAX: u32 = 16_384;
/// A shared string may be used any number of times. With its cells, this much fits the manifest's memory.
const TEXT_BYTES_MAX: usize = 400 * 1024 * 1024;
const FILLED_CELLS_MAX: usize = 32_000_000;

pub struct Sheet {
    /// In the order of reading.
    cells: Vec<Cell>,
    texts: String,
    merges: Vec<Area>,
    /// In these columns, a date at midnight is written with its time too.
    timed_columns: HashSet<u32>,
}

struct Cell {
    place: Place,
    text: std::ops::Range<usize>,
    kind: Kind,
}

impl Sheet {
    pub fn read(workbook: &Workbook, name: &str, formulas: Formulas) -> Result<Self, Failure> {
        let part = workbook.sheets.iter().find(|sheet| sheet.0 == name).and_then(|sheet| sheet.1.as_ref());
        let part = part.ok_or_else(|| {
            Failure::input(format!("The workbook is damaged: it lacks the cells of the sheet {name:?}"))
        })?;
        let (mut cells, mut texts, mut timed_columns) = (Vec::new(), String::new(), HashSet::new());
        let merges = read_cells(workbook, part, formulas, |place, text, kind| {
            if texts.len() + text.len() > TEXT_BYTES_MAX || cells.len() == FILLED_CELLS_MAX {
                return Err("it has more than 32 million values or 400 MiB of text".into());
            }
            if kind == Kind::DateAndTime {
                timed_columns.insert(place.1);
            }
            if !text.is_empty() {
                cells.push(Cell { place, text: texts.len()..texts.len() + text.len(), kind });
                texts += text;
            }
            Ok(())
        });
        let mut merges = merges.map_err(|error| {
            if error.is::<Uncomputed>() {
                return Failure::input(error);
            }
            Failure::input(format!("The sheet {name:?} is damaged or too large: {error}"))
        })?;
        if !cells.is_sorted_by_key(|cell| cell.place) {
            cells.sort_by_key(|cell| cell.place);
        }
        merges.sort_by_key(|merge| merge.start);
        Ok(Self { cells, texts, merges, timed_columns })
    }

    /// Writes from A1 to the last row and column with a value. Of merged cells, the first has the value, or all with `fills`.
    pub fn write(&self, mut csv: CsvWriter<impl Write>, fills: bool) -> Result<(), Failure> {
        let ends = self.merges.iter().filter(|_| fills).map(|merge| merge.end);
        let places = self.cells.iter().map(|cell| cell.place).chain(ends);
        let Some(last) = places.reduce(|a, b| (a.0.max(b.0), a.1.max(b.1))) else { return Ok(()) };
        if last.1 >= COLUMNS_MAX || (u64::from(last.0) + 1) * (u64::from(last.1) + 1) > GRID_CELLS_MAX {
            return Err(Failure::input(format!(
                "The sheet reaches to {}; the limit is 250 million cells in {COLUMNS_MAX} columns. Remove the stray cells at its end",
                cell_name(last)
            )));
        }
        let (mut cells, mut merges) = (self.cells.iter().peekable(), self.merges.iter().peekable());
        // For each column: the last row of the merged area that covers it, and the area's first cell.
        let mut covers: Vec<Option<(u32, Option<&Cell>)>> = vec![None; last.1 as usize + 1];
        for row in 0..=last.0 {
            for column in 0..=last.1 {
                let mut cell =
                    std::iter::from_fn(|| cells.next_if(|cell| cell.place == (row, column))).last();
                if let Some(merge) =
                    std::iter::from_fn(|| merges.next_if(|merge| merge.start <= (row, column)))
                        .last()
                        .filter(|merge| merge.start == (row, column))
                {
                    covers[column as usize..=merge.end.1.clamp(column, last.1) as usize]
                        .fill(Some((merge.end.0, cell)));
                } else if let Some((_, first)) = covers[column as usize].filter(|(end, _)| row <= *end) {
                    cell = first.filter(|_| fills);
                }
                self.write_cell(&mut csv, cell)?;
            }
            csv.end_row()?;
        }
        Ok(())
    }

    fn write_cell(&self, csv: &mut CsvWriter<impl Write>, cell: Option<&Cell>) -> std::io::Result<()> {
        let Some(cell) = cell else { return csv.empty() };
        let text = self.texts[cell.text.clone()].as_bytes();
        match cell.kind {
            Kind::Text => csv.text(text),
            Kind::Date if self.timed_columns.contains(&cell.place.1) => {
                csv.value(&[text, b" 00:00:00"].concat())
            }
            _ => csv.value(text),
        }
    }
}
