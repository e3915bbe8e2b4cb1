//! The cells of a sheet. They are kept until all are known, since the size that a file states is often wrong.

use std::collections::HashSet;
use std::io::Write;

use calamine::{DataRef, Dimensions};
use data::CsvWriter;
use filter::Failure;

use crate::Workbook;
use crate::cell_text::{Kind, write_text};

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
    merges: Vec<Dimensions>,
    /// In these columns, a date at midnight is written with its time too.
    timed_columns: HashSet<u32>,
}

struct Cell {
    /// Row and column, from 0.
    place: (u32, u32),
    text: std::ops::Range<usize>,
    kind: Kind,
}

impl Sheet {
    pub fn read(workbook: &mut Workbook, name: &str, shows_formulas: bool) -> Result<Self, Failure> {
        let damaged = |error| Failure::input(format!("The sheet {name:?} is damaged: {error}"));
        let is_1904 = workbook.has_1904_epoch();
        let (mut cells, mut texts, mut timed_columns) = (Vec::new(), String::new(), HashSet::new());
        let mut is_noted = false;
        let mut reader = workbook.worksheet_cells_reader(name).map_err(damaged)?;
        while let Some(cell) = reader.next_cell_with_formula().map_err(damaged)? {
            let value = match cell.formula {
                Some(formula) if shows_formulas && !formula.is_empty() => {
                    DataRef::String(format!("={formula}"))
                }
                Some(_) if cell.value == DataRef::Empty && !std::mem::replace(&mut is_noted, true) => {
                    eprintln!(
                        "The formula in {} has no stored result, so its cell is empty: save the workbook with a spreadsheet program, or see it with formulas=true",
                        cell_name(cell.pos)
                    );
                    continue;
                }
                _ => cell.value,
            };
            let start = texts.len();
            let kind = write_text(&mut texts, &value, is_1904);
            if texts.len() > TEXT_BYTES_MAX || cells.len() == FILLED_CELLS_MAX {
                return Err(Failure::input(format!(
                    "The sheet {name:?} has more than 32 million values or 400 MiB of text"
                )));
            }
            if kind == Kind::DateAndTime {
                timed_columns.insert(cell.pos.1);
            }
            if texts.len() > start {
                cells.push(Cell { place: cell.pos, text: start..texts.len(), kind });
            }
        }
        drop(reader);
        if !cells.is_sorted_by_key(|cell| cell.place) {
            cells.sort_by_key(|cell| cell.place);
        }
        let mut merges = workbook.merge_cells_by_sheet_name(name).map_err(damaged)?;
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

/// As `AB12`.
fn cell_name((row, column): (u32, u32)) -> String {
    let rests = std::iter::successors(Some(column), |rest| (rest / 26).checked_sub(1));
    let letters: Vec<char> = rests.map(|rest| char::from(b'A' + (rest % 26) as u8)).collect();
    format!("{}{}", letters.iter().rev().collect::<String>(), u64::from(row) + 1)
}
