//! Joins glyphs to words and lines. A PDF has only their places; distances are in sizes of the font.

use crate::glyphs::Placed;

/// Kerning is less, and the blank of tightly set text more.
const WORD_GAP: f64 = 0.15;
/// Superscripts and subscripts are less far from their line.
const LINE_GAP: f64 = 0.6;
const PARAGRAPH_GAP: f64 = 1.9;

pub fn text_of(glyphs: &[Placed]) -> String {
    let mut text = String::new();
    let mut previous: Option<&Placed> = None;
    for line in glyphs.chunk_by(is_same_line) {
        let words = line_text(line);
        if words.is_empty() {
            continue;
        }
        if previous.replace(&line[0]).is_some_and(|previous| across(previous, &line[0]) > PARAGRAPH_GAP) {
            text.push('\n');
        }
        text.extend([&words, "\n"]);
    }
    text
}

pub fn is_same_line(a: &Placed, b: &Placed) -> bool {
    a.direction.dot(b.direction) > 0.7 && across(a, b) < LINE_GAP
}

fn across(a: &Placed, b: &Placed) -> f64 {
    a.direction.cross(b.start - a.start).abs() / larger(a.size, b.size)
}

/// `f64::max` for a first number that is no NaN. In WebAssembly that is a call, which is slow for each glyph.
#[inline]
pub fn larger(a: f64, b: f64) -> f64 {
    if b > a { b } else { a }
}

fn line_text(line: &[Placed]) -> String {
    let along = |point: hayro_interpret::kurbo::Point| line[0].direction.dot(point.to_vec2());
    let mut glyphs: Vec<&Placed> = line.iter().collect();
    let has_right_to_left = line.iter().any(|glyph| is_right_to_left(&glyph.text));
    if has_right_to_left {
        // Programs draw such text in either order.
        glyphs.sort_by(|a, b| along(a.start).total_cmp(&along(b.start)));
    }
    let mut parts: Vec<&str> = Vec::with_capacity(2 * line.len());
    let mut reached: Option<f64> = None;
    for glyph in glyphs {
        let gap = reached.map_or(0.0, |reached| (along(glyph.start) - reached) / glyph.size);
        // An accent steps back over one letter; more is another cell or column.
        let is_apart = !(-1.5..=WORD_GAP).contains(&gap);
        if is_apart {
            parts.push(" ");
        }
        parts.push(&glyph.text);
        reached = Some(larger(reached.filter(|_| !is_apart).unwrap_or(f64::MIN), along(glyph.end)));
    }
    if has_right_to_left {
        to_reading_order(&mut parts);
    }
    let mut text = String::with_capacity(parts.len());
    for letter in parts.iter().flat_map(|part| part.chars()) {
        match letter {
            'ﬀ'..='ﬆ' => {
                text += ["ff", "fi", "fl", "ffi", "ffl", "st", "st"][letter as usize - 'ﬀ' as usize]
            }
            ' ' | '\t' | '\n' | '\r' if text.is_empty() || text.ends_with(' ') => {}
            '\t' | '\n' | '\r' => text.push(' '),
            // They could steer a terminal.
            _ if letter.is_control() => {}
            _ => text.push(letter),
        }
    }
    text.trim_end().into()
}

/// Hebrew, Arabic and their neighbours, without the Arabic digits.
fn is_right_to_left(text: &str) -> bool {
    text.len() > 1
        && text.chars().any(|letter| {
            matches!(letter, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
                && !letter.is_numeric()
        })
}

/// From left to right on the page, to the order of reading. The direction of most letters is the line's.
fn to_reading_order(parts: &mut [&str]) {
    let is_left_to_right = |part: &str| !is_right_to_left(part) && part.chars().any(char::is_alphanumeric);
    let count = |test: &dyn Fn(&str) -> bool| parts.iter().filter(|part| test(part)).count();
    let (main, other): (&dyn Fn(&str) -> bool, &dyn Fn(&str) -> bool) =
        if count(&is_right_to_left) > count(&is_left_to_right) {
            parts.reverse();
            (&is_right_to_left, &is_left_to_right)
        } else {
            (&is_left_to_right, &is_right_to_left)
        };
    for run in parts.split_mut(|part| main(part)) {
        if let (Some(first), Some(last)) =
            (run.iter().position(|part| other(part)), run.iter().rposition(|part| other(part)))
        {
            run[first..=last].reverse();
        }
    }
}
