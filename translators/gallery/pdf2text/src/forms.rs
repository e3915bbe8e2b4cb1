//! Adds the values of form fields that the text lacks.
//!
//! A field is drawn from its stored appearance. Many programs store only the value, and leave the drawing to the viewer.

use std::collections::HashSet;

use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::object::{self, Array, Dict, Object};
use hayro_interpret::hayro_syntax::page::Page;
use hayro_interpret::kurbo::{Affine, Rect};

use crate::glyphs::Placed;
use crate::text_string::decode;

/// A field inherits its value from its parents, which form a loop in a damaged file.
const PARENTS_MAX: usize = 32;
/// The flags Hidden and NoView of an annotation.
const UNSEEN: u32 = 1 << 1 | 1 << 5;
/// The flag Password of a field.
const PASSWORD: u32 = 1 << 13;

/// A line `name: value` for each field that is filled in or ticked, unless the glyphs in its box show the value.
/// None if a field has too many parents to find its value.
pub fn missing_values(page: &Page, transform: Affine, glyphs: &[Placed]) -> Option<String> {
    let (mut lines, mut seen) = (String::new(), HashSet::new());
    let Some(annotations) = page.raw().get::<Array>("Annots") else { return Some(lines) };
    for widget in annotations.iter::<Dict>() {
        let fields = std::iter::successors(Some(widget.clone()), |field| field.get::<Dict>("Parent"));
        let fields = Vec::from_iter(fields.take(PARENTS_MAX + 1));
        if fields.len() > PARENTS_MAX {
            return None;
        }
        let flags = fields.iter().find_map(|field| field.get::<u32>("Ff")).unwrap_or(0);
        if widget.get::<u32>("F").unwrap_or(0) & UNSEEN != 0 || flags & PASSWORD != 0 {
            continue;
        }
        let value = fields.iter().find_map(|field| field.get::<Object>("V")).map(text_of).unwrap_or_default();
        if value.trim().is_empty() || is_drawn(&value, &widget, transform, glyphs) {
            continue;
        }
        let names = fields.iter().rev().filter_map(|field| field.get::<object::String>("T"));
        let name = Vec::from_iter(names.map(|name| decode(name.as_bytes()))).join(".");
        let line = format!("{name}: {value}").replace(char::is_control, " ");
        // The buttons of a group share one value.
        if seen.insert(line.clone()) {
            lines.extend([line.trim_start_matches(": ").trim_end(), "\n"]);
        }
    }
    Some(lines)
}

/// A dynamic XFA form is XML that the viewer lays out. Its pages only say that the viewer cannot do that.
pub fn is_dynamic(pdf: &Pdf) -> bool {
    let Some(catalog) = pdf.xref().get::<Dict>(pdf.xref().root_id()) else { return false };
    catalog.get::<Dict>("AcroForm").is_some_and(|form| {
        let has_fields =
            form.get::<Array>("Fields").is_some_and(|fields| fields.iter::<Dict>().next().is_some());
        form.contains_key("XFA") && (catalog.get::<bool>("NeedsRendering") == Some(true) || !has_fields)
    })
}

fn text_of(value: Object) -> String {
    let string = |text: object::String| decode(text.as_bytes());
    match value {
        Object::String(text) => string(text),
        Object::Name(state) if &*state != b"Off" => String::from_utf8_lossy(&state).into(),
        Object::Array(choices) => Vec::from_iter(choices.iter::<object::String>().map(string)).join(", "),
        Object::Stream(text) => decode(&text.decoded().unwrap_or_default()),
        _ => String::new(),
    }
}

/// An appearance may break and space its value in any way.
fn is_drawn(value: &str, widget: &Dict, transform: Affine, glyphs: &[Placed]) -> bool {
    let Some([x0, y0, x1, y1]) = widget.get::<[f64; 4]>("Rect") else { return false };
    let area = transform.transform_rect_bbox(Rect::new(x0, y0, x1, y1)).inflate(1.0, 1.0);
    let inside = glyphs.iter().filter(|glyph| area.contains(glyph.start));
    let drawn: String = inside.flat_map(|glyph| glyph.text.split_whitespace()).collect();
    drawn.contains(&value.split_whitespace().collect::<String>())
}
