//! Finds text that is drawn several times and seen once: mock bold, outlines, shadows, and OCR over real text.

use std::collections::HashMap;

use crate::glyphs::Placed;
use crate::lines::is_same_line;

/// How far a copy may be from its glyph, in sizes of the font.
const ALONG_MAX: f64 = 0.13;
const ACROSS_MAX: f64 = 0.2;

/// The glyphs of a page, by their letter and their square of a grid.
#[derive(Default)]
pub struct Drawn(HashMap<(u32, i32, i32), Vec<Placed>>);

impl Drawn {
    /// A word over earlier text stays or goes as a whole: 1300 over 1200 must not become 3.
    pub fn without_copies(&mut self, mut run: Vec<(u32, Placed)>) -> Vec<Placed> {
        let mut own = Self::default();
        run.retain(|(letter, glyph)| own.insert(*letter, glyph));
        let is_blank = |glyph: &Placed| glyph.text.trim().is_empty();
        run.chunk_by(|(_, a), (_, b)| !is_blank(a) && !is_blank(b))
            // Not `any`, which would stop inserting at the first new glyph.
            .filter(|word| word.iter().filter(|(letter, glyph)| self.insert(*letter, glyph)).count() > 0)
            .flat_map(|word| word.iter().map(|(_, glyph)| glyph.clone()))
            .collect()
    }

    /// False for a copy of an earlier glyph.
    fn insert(&mut self, letter: u32, glyph: &Placed) -> bool {
        let side = glyph.size.log2().round().exp2();
        let square = |place: f64| (place / side).floor() as i32;
        let near = |place: f64| square(place - side / 2.0)..=square(place + side / 2.0);
        let (x, y) = glyph.start.into();
        let squares = near(x).flat_map(|x| near(y).map(move |y| (letter, x, y))).take(4);
        if squares.filter_map(|key| self.0.get(&key)).flatten().any(|first| is_copy(first, glyph)) {
            return false;
        }
        self.0.entry((letter, square(x), square(y))).or_default().push(glyph.clone());
        true
    }
}

fn is_copy(first: &Placed, second: &Placed) -> bool {
    let shift = second.start - first.start;
    // The second l of a condensed "ll" is near too, but a whole letter further.
    let along_max = ((first.end - first.start).hypot() * 0.6 / first.size).clamp(0.04, ALONG_MAX);
    first.text == second.text
        && first.is_visible == second.is_visible
        && (first.size - second.size).abs() <= 0.1 * first.size
        && first.direction.dot(second.direction) > 0.99
        && first.direction.dot(shift).abs() <= along_max * first.size
        && first.direction.cross(shift).abs() <= ACROSS_MAX * first.size
}

/// Leaves out invisible text that repeats the visible text of its line. Its font differs, so its glyphs have other places.
pub fn without_hidden_copies(glyphs: Vec<Placed>) -> Vec<Placed> {
    if glyphs.iter().all(|glyph| glyph.is_visible == glyphs[0].is_visible) {
        return glyphs;
    }
    let letters =
        |run: &[Placed]| run.iter().flat_map(|glyph| glyph.text.split_whitespace()).collect::<String>();
    let runs: Vec<&[Placed]> =
        glyphs.chunk_by(|a, b| a.is_visible == b.is_visible && is_same_line(a, b)).collect();
    let is_repeated = |run: &[Placed]| {
        let shown = runs.iter().filter(|other| other[0].is_visible && is_same_line(&other[0], &run[0]));
        shown.map(|other| letters(other)).collect::<String>().contains(&letters(run))
    };
    runs.iter().filter(|run| run[0].is_visible || !is_repeated(run)).flat_map(|run| run.to_vec()).collect()
}
