//! Joins accents with their letters. TeX draws an accent as a glyph of its own, just before or after the letter.

use std::rc::Rc;

use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::{canonical_combining_class, is_combining_mark};

use crate::glyphs::Placed;

/// How far the baseline of an accent may be from that of its letter, in sizes of the font.
const SHIFT_MAX: f64 = 0.8;
/// A full stop or a macron that is this much lower stands below the letter.
const LOWERED_MIN: f64 = 0.1;
/// The combining class of the marks above a letter.
const ABOVE: u8 = 230;
/// With these TeX makes Ł and ≠.
const SHORT_STROKE: char = '\u{337}';
const LONG_STROKE: char = '\u{338}';

pub fn joined(glyphs: Vec<Placed>) -> Vec<Placed> {
    if glyphs.iter().all(|glyph| mark_of(&glyph.text).is_none()) {
        return glyphs;
    }
    let mut kept: Vec<Placed> = Vec::with_capacity(glyphs.len());
    for mut glyph in glyphs {
        if let Some(letter) = kept.last_mut()
            && let Some(mark) = mark_on(letter, &glyph)
        {
            add_mark(&mut letter.text, mark);
            continue;
        }
        while let Some(mark) = kept.last().and_then(|accent| mark_on(&glyph, accent)) {
            add_mark(&mut glyph.text, mark);
            kept.pop();
        }
        kept.push(glyph);
    }
    kept
}

/// The combining mark for `accent`, if it is an accent and its middle is over or under the letter.
fn mark_on(letter: &Placed, accent: &Placed) -> Option<char> {
    let mark = mark_of(&accent.text)?;
    let along = |point| letter.direction.dot(point - letter.start) / letter.size;
    let (start, end) = (along(accent.start), along(accent.end));
    let height = letter.direction.cross(accent.start - letter.start) / letter.size;
    let is_placed = if end - start < 0.01 {
        // A mark without width already follows its letter, except for TeX's stroke through a relation.
        mark == LONG_STROKE && start.abs() < 0.01
    } else {
        letter.text.starts_with(char::is_alphabetic)
            && (0.0..along(letter.end)).contains(&((start + end) / 2.0))
    };
    if !is_placed || height.abs() > SHIFT_MAX || mark_of(&letter.text).is_some() {
        return None;
    }
    match (mark, height < -LOWERED_MIN) {
        ('\u{304}', true) => Some('\u{331}'),
        ('\u{323}', false) => None,
        _ => Some(mark),
    }
}

#[inline(always)]
fn mark_of(text: &str) -> Option<char> {
    if matches!(text.as_bytes(), [b'a'..=b'z' | b' ']) {
        return None;
    }
    mark_of_rare(text)
}

fn mark_of_rare(text: &str) -> Option<char> {
    let mut letters = text.chars();
    Some(match letters.next().filter(|_| letters.next().is_none())? {
        '`' | 'ˋ' => '\u{300}',
        '´' | 'ˊ' => '\u{301}',
        '^' | 'ˆ' => '\u{302}',
        '~' | '˜' => '\u{303}',
        '¯' | 'ˉ' => '\u{304}',
        '˘' => '\u{306}',
        '˙' => '\u{307}',
        '¨' => '\u{308}',
        '˚' => '\u{30a}',
        '˝' => '\u{30b}',
        'ˇ' => '\u{30c}',
        '.' => '\u{323}',
        '¸' => '\u{327}',
        '˛' => '\u{328}',
        // The vowel signs of other scripts are marks too, and keep their order.
        mark @ ('\u{300}'..='\u{36f}' | '\u{20d0}'..='\u{20ff}') if is_combining_mark(mark) => mark,
        _ => return None,
    })
}

fn add_mark(text: &mut Rc<str>, mark: char) {
    let is_above = canonical_combining_class(mark) == ABOVE;
    let joined: String = match (&**text, mark) {
        ("l", SHORT_STROKE) => "ł".into(),
        ("L", SHORT_STROKE) => "Ł".into(),
        // The accent takes the place of the dot.
        ("ı", _) if is_above => ['i', mark].into_iter().nfc().collect(),
        ("ȷ", _) if is_above => ['j', mark].into_iter().nfc().collect(),
        _ => text.chars().chain([mark]).nfc().collect(),
    };
    *text = joined.into();
}
