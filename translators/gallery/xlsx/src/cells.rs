//! Reads the XML of a sheet.

use std::collections::HashMap;
use std::fmt;

use crate::cell_text::{Epoch, Kind, number_text, unescaped};
use crate::format::Format;
use crate::package::{Parsed, Xml, attributes};
use crate::reference::{Area, Place, cell_name, moved_formula, place_of};
use crate::workbook::{RichText, Workbook};

/// What a cell with a formula shows.
#[derive(Clone, Copy, PartialEq)]
pub enum Formulas {
    /// Its result. A formula that no program has computed is an error.
    Computed,
    /// Whatever the file stores as its result.
    Stored,
    Text,
}

/// The error for a formula without a result.
#[derive(Debug)]
pub struct Uncomputed(Place);

impl std::error::Error for Uncomputed {}

impl fmt::Display for Uncomputed {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(
            out,
            "No program has computed the formula in {}: recalculate all cells in a spreadsheet program and save the workbook. formulas=true shows the formulas, and stored=true the stored values, which may be empty or 0",
            cell_name(self.0)
        )
    }
}

/// Calls `each` with the cells, and returns the merged areas.
pub fn read_cells(
    workbook: &Workbook,
    part: &str,
    formulas: Formulas,
    mut each: impl FnMut(Place, &str, Kind) -> Parsed<()>,
) -> Parsed<Vec<Area>> {
    let (strings, formats) = (workbook.strings()?, workbook.formats()?);
    let (mut merges, mut shared_formulas) = (Vec::new(), HashMap::new());
    // A row or cell without a number follows the one before.
    let (mut row, mut next_column) = (0u32, 0);
    let mut open: Option<Stored> = None;
    let general = Format::default();
    workbook.package.walk(part, |xml| {
        match (xml, &mut open) {
            (Xml::Open("row", tag), _) => {
                let [number] = attributes(tag, ["r"])?;
                (row, next_column) =
                    (number.trim().parse::<f64>().map_or(row.saturating_add(1), |number| number as u32), 0);
            }
            (Xml::Open("c", tag), _) => {
                let [name, kind, style] = attributes(tag, ["r", "t", "s"])?;
                let place = if name.is_empty() {
                    Some((row.saturating_sub(1), next_column))
                } else {
                    place_of(&name)
                };
                let place = place.ok_or_else(|| format!("{name:.20} is no name of a cell"))?;
                next_column = place.1 + 1;
                let style = style.trim().parse().unwrap_or(0);
                open = Some(Stored { place, kind: kind.into(), style, ..Stored::default() });
            }
            (Xml::Close("c"), Some(cell)) => {
                let formula =
                    if formulas == Formulas::Text { cell.formula(&mut shared_formulas) } else { None };
                let format = formats.get(cell.style).map_or(&general, |format| format);
                let (text, kind) = match formula {
                    Some(formula) => (format!("={formula}"), Kind::Text),
                    None => cell.text(&strings, format, workbook.epoch)?,
                };
                if formulas == Formulas::Computed && cell.is_uncomputed(&text, workbook.has_placeholders) {
                    return Err(Uncomputed(cell.place).into());
                }
                each(cell.place, &text, kind)?;
                open = None;
            }
            (xml, Some(cell)) => cell.add(xml)?,
            (Xml::Open("mergeCell", tag), _) => merges.extend(Area::parse(&attributes(tag, ["ref"])?[0])),
            _ => {}
        }
        Ok(())
    })?;
    Ok(merges)
}

/// An element `c`.
#[derive(Default)]
struct Stored {
    place: Place,
    kind: String,
    style: usize,
    value: Option<String>,
    formula: Option<String>,
    /// Cells that share a formula have one number, and only the first has its text.
    group: String,
    inline: RichText,
    /// The text of the open `v` or `f`.
    gathered: Option<String>,
}

impl Stored {
    fn add(&mut self, xml: Xml) -> Parsed<()> {
        match xml {
            Xml::Open("v", _) => self.gathered = Some(String::new()),
            Xml::Open("f", tag) => {
                self.gathered = Some(String::new());
                [self.group] = attributes(tag, ["si"])?.map(String::from);
            }
            Xml::Text(text) if let Some(gathered) = &mut self.gathered => *gathered += text,
            Xml::Close("v") => self.value = self.gathered.take(),
            Xml::Close("f") => self.formula = self.gathered.take(),
            other => self.inline.add(other),
        }
        Ok(())
    }

    fn formula(&self, shared: &mut HashMap<String, (Place, String)>) -> Option<String> {
        let text = self.formula.clone()?;
        if text.is_empty() {
            return shared.get(&self.group).map(|(from, text)| moved_formula(text, *from, self.place));
        }
        if !self.group.is_empty() {
            shared.insert(self.group.clone(), (self.place, text.clone()));
        }
        Some(text)
    }

    fn is_uncomputed(&self, text: &str, has_placeholders: bool) -> bool {
        if self.formula.as_ref().is_none_or(|formula| formula.is_empty() && self.group.is_empty()) {
            return false;
        }
        match (&*self.kind, self.value.as_deref().map(str::trim)) {
            ("n" | "", Some("0")) => has_placeholders,
            // An empty text is a result.
            ("str", Some(_)) | ("inlineStr", _) => false,
            (_, value) => text.is_empty() && value.is_none_or(str::is_empty),
        }
    }

    fn text(&mut self, strings: &[String], format: &Format, epoch: Epoch) -> Parsed<(String, Kind)> {
        let (inline, value) = (self.inline.take(), self.value.as_deref().unwrap_or(""));
        Ok(match (&*self.kind, value.trim()) {
            _ if !inline.is_empty() => (format.shown_text(inline), Kind::Text),
            ("str", _) => (format.shown_text(unescaped(value)), Kind::Text),
            (_, "") => (String::new(), Kind::Other),
            ("s", index) => {
                let text = index.parse().ok().and_then(|index: usize| strings.get(index));
                let text = text.ok_or_else(|| format!("the text of {} is missing", cell_name(self.place)))?;
                (format.shown_text(text.clone()), Kind::Text)
            }
            ("b", flag) if flag == "0" || flag.eq_ignore_ascii_case("false") => ("FALSE".into(), Kind::Other),
            ("b", _) => ("TRUE".into(), Kind::Other),
            ("d", time) if !time.starts_with('P') => (time.replacen('T', " ", 1), Kind::Text),
            ("n" | "", number) if let Some(shown) = number_text(number, format, epoch) => shown,
            _ => (value.into(), Kind::Text),
        })
    }
}
