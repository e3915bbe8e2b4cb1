//! Reads the XML of a sheet.

use std::collections::HashMap;

use crate::cell_text::{Format, Kind, number_text, unescaped};
use crate::package::{Parsed, Xml, attributes};
use crate::reference::{Area, Place, cell_name, moved_formula, place_of};
use crate::workbook::{RichText, Workbook};

/// Calls `each` with the cells, and returns the merged areas.
pub fn read_cells(
    workbook: &Workbook,
    part: &str,
    shows_formulas: bool,
    mut each: impl FnMut(Place, &str, Kind) -> Parsed<()>,
) -> Parsed<Vec<Area>> {
    let (strings, formats) = (workbook.strings()?, workbook.formats()?);
    let (mut merges, mut shared_formulas) = (Vec::new(), HashMap::new());
    // A row or cell without a number follows the one before.
    let (mut row, mut next_column) = (0u32, 0);
    let mut open: Option<Stored> = None;
    let mut is_noted = false;
    workbook.package.walk(part, |xml| {
        match (xml, &mut open) {
            (Xml::Open("row", tag), _) => {
                let [number] = attributes(tag, ["r"])?;
                (row, next_column) = (number.trim().parse::<f64>().map_or(row.saturating_add(1), |number| number as u32), 0);
            }
            (Xml::Open("c", tag), _) => {
                let [name, kind, style] = attributes(tag, ["r", "t", "s"])?;
                let place = if name.is_empty() { Some((row.saturating_sub(1), next_column)) } else { place_of(&name) };
                let place = place.ok_or_else(|| format!("{name:.20} is no name of a cell"))?;
                next_column = place.1 + 1;
                let format = formats.get(style.trim().parse().unwrap_or(0)).copied().unwrap_or_default();
                open = Some(Stored { place, kind: kind.into(), format, ..Stored::default() });
            }
            (Xml::Close("c"), Some(cell)) => {
                let formula = if shows_formulas { cell.formula(&mut shared_formulas) } else { None };
                let (text, kind) = match formula {
                    Some(formula) => (format!("={formula}"), Kind::Text),
                    None => cell.text(&strings, workbook.is_1904)?,
                };
                let has_result = !text.is_empty() || (cell.kind == "str" && cell.value.is_some());
                if cell.formula.is_some() && !has_result && !std::mem::replace(&mut is_noted, true) {
                    eprintln!(
                        "The formula in {} has no stored result, so its cell is empty: save the workbook with a spreadsheet program, or see it with formulas=true",
                        cell_name(cell.place)
                    );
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
    format: Format,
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

    fn text(&mut self, strings: &[String], is_1904: bool) -> Parsed<(String, Kind)> {
        let (inline, value) = (self.inline.take(), self.value.as_deref().unwrap_or(""));
        Ok(match (&*self.kind, value.trim()) {
            _ if !inline.is_empty() => (inline, Kind::Text),
            ("str", _) => (unescaped(value), Kind::Text),
            (_, "") => (String::new(), Kind::Other),
            ("s", index) => {
                let text = index.parse().ok().and_then(|index: usize| strings.get(index));
                (
                    text.ok_or_else(|| format!("the text of {} is missing", cell_name(self.place)))?.clone(),
                    Kind::Text,
                )
            }
            ("b", flag) if flag == "0" || flag.eq_ignore_ascii_case("false") => ("FALSE".into(), Kind::Other),
            ("b", _) => ("TRUE".into(), Kind::Other),
            ("d", time) if !time.starts_with('P') => (time.replacen('T', " ", 1), Kind::Text),
            ("n" | "", number) if let Some(shown) = number_text(number, self.format, is_1904) => shown,
            _ => (value.into(), Kind::Text),
        })
    }
}
