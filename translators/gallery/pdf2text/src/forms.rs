//! Finds the values of form fields that the text lacks.
//!
//! A field is drawn from its stored appearance. Many programs store only the value, and leave the drawing to the viewer.

use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::object::{Array, Dict, Object};
use hayro_interpret::hayro_syntax::page::Page;

/// A field inherits its value from its parents, which form a loop in a damaged file.
const PARENTS_MAX: usize = 32;

/// Whether a field on the page is filled in or ticked, and `text` does not show that.
pub fn lacks_values(page: &Page, text: &str) -> bool {
    let Some(annotations) = page.raw().get::<Array>("Annots") else { return false };
    let shown = letters_of(text);
    // Such a field may inherit a value that is not looked for.
    if annotations.iter::<Dict>().any(|widget| ancestors(widget).nth(PARENTS_MAX).is_some()) {
        return true;
    }
    annotations.iter::<Dict>().filter_map(value_of).any(|value| match value {
        Object::String(value) => !shown.contains(&letters_of(&decode(value.as_bytes()))),
        Object::Name(state) => !matches!(&*state, b"Off" | b""),
        Object::Array(_) | Object::Stream(_) => true,
        _ => false,
    })
}

/// An XFA form keeps its values in XML, apart from the pages.
pub fn is_xfa(pdf: &Pdf) -> bool {
    let catalog = pdf.xref().get::<Dict>(pdf.xref().root_id());
    catalog.and_then(|catalog| catalog.get::<Dict>("AcroForm")).is_some_and(|form| form.contains_key("XFA"))
}

fn value_of<'a>(widget: Dict<'a>) -> Option<Object<'a>> {
    ancestors(widget).take(PARENTS_MAX).find_map(|field| field.get::<Object>("V"))
}

/// The widget itself, and then its parents.
fn ancestors<'a>(widget: Dict<'a>) -> impl Iterator<Item = Dict<'a>> {
    std::iter::successors(Some(widget), |field| field.get::<Dict>("Parent"))
}

/// Latin-1 stands in for PDFDocEncoding. Where the two differ, the result is at worst a needless note.
fn decode(bytes: &[u8]) -> String {
    match bytes {
        [0xfe, 0xff, rest @ ..] => {
            let units: Vec<u16> =
                rest.chunks_exact(2).map(|pair| u16::from_be_bytes([pair[0], pair[1]])).collect();
            String::from_utf16_lossy(&units)
        }
        _ => bytes.iter().copied().map(char::from).collect(),
    }
}

/// An appearance may break and space its value in any way.
fn letters_of(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).collect()
}
