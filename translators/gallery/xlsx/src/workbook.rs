//! Finds the sheets, strings and number formats of a workbook: by relationships as Excel does, or by content types as openpyxl does.

use std::collections::HashMap;
use std::rc::Rc;

use crate::cell_text::{Epoch, unescaped};
use crate::format::Format;
use crate::package::{Package, Parsed, Xml, attributes, part_name};

pub struct Workbook<'a> {
    pub package: Package<'a>,
    /// The name of each, and its part unless that is missing.
    pub sheets: Vec<(String, Option<String>)>,
    pub epoch: Epoch,
    /// Whether a formula's stored 0 only holds the place of a result, as with XlsxWriter.
    pub has_placeholders: bool,
    strings: Option<String>,
    styles: Option<String>,
}

impl<'a> Workbook<'a> {
    pub fn open(package: Package<'a>) -> Parsed<Self> {
        // Either list is enough, so damage to one is no error.
        let types = package
            .elements("[content_types].xml", "Override", ["ContentType", "PartName"])
            .unwrap_or_default();
        let links_in = |part: &str| package.elements(part, "Relationship", ["Id", "Type", "Target"]);
        let find = |links: &[[String; 3]], folder: &str, link_type: &str, content_type: &str, usual: &str| {
            let linked = links
                .iter()
                .filter(|link| link[1].ends_with(link_type))
                .map(|link| part_name(folder, &link[2]));
            let typed =
                types.iter().filter(|one| one[0].ends_with(content_type)).map(|one| part_name("", &one[1]));
            linked.chain(typed).chain([part_name(folder, usual)]).find(|part| package.has(part))
        };
        let main = find(
            &links_in("_rels/.rels").unwrap_or_default(),
            "",
            "/officeDocument",
            ".main+xml",
            "xl/workbook.xml",
        )
        .ok_or("it lacks xl/workbook.xml")?;
        let (folder, file) = main.rsplit_once('/').unwrap_or(("", &main));
        let links = links_in(&part_name(folder, &format!("_rels/{file}.rels")))?;
        let named = package.elements(&main, "sheet", ["name", "id"])?;
        if named.is_empty() {
            return Err(format!("{main} names no sheet").into());
        }
        let sheets =
            named.into_iter().filter_map(|[name, id]| match links.iter().find(|link| link[0] == id) {
                Some([_, kind, _]) if kind.ends_with("/chartsheet") || kind.ends_with("/dialogsheet") => None,
                // Old workbooks list their modules of macros as sheets without a part.
                None if id.is_empty() => None,
                link => Some((
                    name,
                    link.map(|link| part_name(folder, &link[2])).filter(|part| package.has(part)),
                )),
            });
        let is_set = |flag: &str| flag == "1" || flag == "true";
        let epoch = if package.elements(&main, "workbookPr", ["date1904"])?.iter().any(|[flag]| is_set(flag))
        {
            Epoch::Mac1904
        } else if package.elements(&main, "fileVersion", ["appName"])?.iter().any(|[name]| name == "Calc") {
            Epoch::Calc1900
        } else {
            Epoch::Excel1900
        };
        let asks_to_compute = package
            .elements(&main, "calcPr", ["fullCalcOnLoad", "calcOnSave"])?
            .iter()
            .any(|[on_load, on_save]| is_set(on_load) || !on_save.is_empty() && !is_set(on_save));
        // Excel keeps these settings, but also stores the order in which it has computed the cells.
        let was_computed = find(&links, folder, "/calcChain", ".calcChain+xml", "calcChain.xml").is_some();
        Ok(Self {
            sheets: sheets.collect(),
            epoch,
            has_placeholders: asks_to_compute && !was_computed,
            strings: find(&links, folder, "/sharedStrings", ".sharedStrings+xml", "sharedStrings.xml"),
            styles: find(&links, folder, "/styles", ".styles+xml", "styles.xml"),
            package,
        })
    }

    pub fn strings(&self) -> Parsed<Vec<String>> {
        let (mut strings, mut text) = (Vec::new(), RichText::default());
        let Some(part) = &self.strings else { return Ok(strings) };
        self.package.walk(part, |xml| {
            match xml {
                Xml::Close("si") => strings.push(text.take()),
                other => text.add(other),
            }
            Ok(())
        })?;
        Ok(strings)
    }

    /// By a cell's style.
    pub fn formats(&self) -> Parsed<Vec<Rc<Format>>> {
        let Some(part) = &self.styles else { return Ok(Vec::new()) };
        let (mut own, mut ids, mut is_in_list) = (HashMap::new(), Vec::new(), false);
        self.package.walk(part, |xml| {
            match xml {
                Xml::Open("numFmts" | "cellXfs", _) => is_in_list = true,
                Xml::Close("numFmts" | "cellXfs") => is_in_list = false,
                Xml::Open(name @ ("numFmt" | "xf"), tag) if is_in_list => {
                    let [id, code] = attributes(tag, ["numFmtId", "formatCode"])?;
                    let id: u32 = id.trim().parse().unwrap_or(0);
                    if name == "xf" {
                        ids.push(id)
                    } else {
                        own.insert(id, Rc::new(Format::of_code(&code)));
                    }
                }
                _ => {}
            }
            Ok(())
        })?;
        Ok(ids
            .iter()
            .map(|id| own.get(id).cloned().unwrap_or_else(|| Rc::new(Format::built_in(*id))))
            .collect())
    }
}

/// Gathers the runs of a string, without their phonetic hints.
#[derive(Default)]
pub struct RichText {
    text: String,
    is_in_text: bool,
    is_in_hint: bool,
}

impl RichText {
    pub fn add(&mut self, xml: Xml) {
        match xml {
            Xml::Open("rPh", _) => self.is_in_hint = true,
            Xml::Close("rPh") => self.is_in_hint = false,
            Xml::Open(name, _) => self.is_in_text = name == "t" && !self.is_in_hint,
            Xml::Close(_) => self.is_in_text = false,
            Xml::Text(text) if self.is_in_text => self.text += text,
            Xml::Text(_) => {}
        }
    }

    pub fn take(&mut self) -> String {
        unescaped(&std::mem::take(&mut self.text))
    }
}
