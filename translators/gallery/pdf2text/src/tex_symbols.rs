//! pdflatex takes `$`, `£` and the like from a bitmap font in the encoding TS1. The PDF names neither the font nor its
//! characters, and other bitmap fonts have letters at the same codes: in T1, that of `£` is `č`, and that of `€` is `£`.

use crate::glyphs::Placed;
use crate::lines::is_same_line;

/// Their code in TS1 is their code in Latin-1.
const LATIN_1: &str = "$¢£¤¥§©¬®°±²³µ¶·¹¼½¾";
/// The codes of ∗ † ‡ • ™ § © ® ¶. A number means the same without them.
const MARKS: [u32; 9] = [42, 132, 133, 136, 151, 167, 169, 174, 182];
/// In font sizes. TeX's narrowest blank is wider.
const TOUCHING_GAP_MAX: f64 = 0.15;

/// Gives those symbols their characters, unless the page has other bitmap fonts or the symbol may be a letter of a word.
pub fn read(glyphs: &mut [Placed]) {
    if !glyphs.iter().filter_map(|glyph| glyph.bitmap_code).all(is_symbol) {
        return;
    }
    for at in 0..glyphs.len() {
        let symbol =
            glyphs[at].bitmap_code.and_then(char::from_u32).filter(|symbol| LATIN_1.contains(*symbol));
        // T1 has the dollar at the same code.
        if let Some(symbol) = symbol.filter(|symbol| *symbol == '$' || !is_in_word(glyphs, at)) {
            glyphs[at].text = symbol.to_string().into();
            glyphs[at].bitmap_code = None;
        }
    }
}

/// Whether a number stands beside a symbol that is still unknown, and that could be a currency sign or a unit.
pub fn lacks_unit(glyphs: &[Placed]) -> bool {
    let is_digit = |glyph: &Placed| glyph.text.starts_with(|first: char| first.is_ascii_digit());
    let may_be_unit = |glyph: &Placed| glyph.bitmap_code.is_some_and(|code| !MARKS.contains(&code));
    glyphs
        .array_windows()
        .any(|[a, b]| (may_be_unit(a) && is_digit(b) || may_be_unit(b) && is_digit(a)) && is_same_line(a, b))
}

/// The codes of TS1 that documents use. Fonts of letters soon need others.
fn is_symbol(code: u32) -> bool {
    matches!(code, 21 | 22 | 24 | 25 | 36 | 39 | 42 | 47 | 61 | 96 | 126 | 132..=191 | 214 | 246)
}

/// A capital may follow a symbol, as in °C.
fn is_in_word(glyphs: &[Placed], at: usize) -> bool {
    let own = &glyphs[at];
    let touch = |a: &Placed, b: &Placed| (b.start - a.end).hypot() < TOUCHING_GAP_MAX * own.size;
    glyphs[..at].last().is_some_and(|before| before.text.ends_with(char::is_alphabetic) && touch(before, own))
        || glyphs
            .get(at + 1)
            .is_some_and(|next| next.text.starts_with(char::is_lowercase) && touch(own, next))
}
