//! Finds text that is drawn several times and seen once: mock bold, outlines, shadows, and OCR over real text.

use std::f64::consts::SQRT_2;
use std::iter::successors;

use hayro_interpret::kurbo::Rect;
use rustc_hash::FxHashMap;

use crate::glyphs::Placed;
use crate::lines::{is_same_line, larger};

/// How far a copy may be from its glyph, in sizes of the font.
const ALONG_MAX: f64 = 0.13;
const ACROSS_MAX: f64 = 0.2;

/// The glyphs of a page, by their letter and their square of a grid.
#[derive(Default)]
pub struct Drawn {
    /// The last glyph of each square.
    squares: FxHashMap<(u32, i32, i32), usize>,
    glyphs: Vec<(u32, Placed)>,
    /// For each glyph that is in the grid, the one before it in its square. The others enter when they are needed.
    earlier: Vec<Option<usize>>,
    /// Around the starts of all glyphs.
    area: Option<Rect>,
}

impl Drawn {
    /// A word over earlier text stays or goes as a whole: 1300 over 1200 must not become 3.
    pub fn add_without_copies(&mut self, mut run: Vec<(u32, Placed)>, kept: &mut Vec<Placed>) {
        if !run.array_windows().all(|[(_, a), (_, b)]| is_further(a, b)) {
            let mut own = Self::default();
            run.retain(|(letter, glyph)| own.insert(*letter, glyph));
        }
        let Some((_, first)) = run.first() else { return };
        let mut area = Rect::from_points(first.start, first.start);
        let mut size_max = 0.0;
        for (_, Placed { start, size, .. }) in &run {
            area.x0 = -larger(-area.x0, -start.x);
            area.y0 = -larger(-area.y0, -start.y);
            area.x1 = larger(area.x1, start.x);
            area.y1 = larger(area.y1, start.y);
            size_max = larger(size_max, *size);
        }
        let reach = (ALONG_MAX + ACROSS_MAX) * size_max;
        let before = self.area.replace(self.area.map_or(area, |before| before.union(area)));
        // Most lines lie below all earlier ones.
        if before.is_none_or(|before| !before.inflate(reach, reach).overlaps(area)) {
            kept.extend(run.iter().map(|(_, glyph)| glyph.clone()));
            self.glyphs.append(&mut run);
            return;
        }
        let is_blank = |glyph: &Placed| glyph.text.chars().all(char::is_whitespace);
        for word in run.chunk_by(|(_, a), (_, b)| !is_blank(a) && !is_blank(b)) {
            // Not `any`, which would stop inserting at the first new glyph.
            if word.iter().filter(|(letter, glyph)| self.insert(*letter, glyph)).count() > 0 {
                kept.extend(word.iter().map(|(_, glyph)| glyph.clone()));
            }
        }
    }

    /// False for a copy of an earlier glyph.
    fn insert(&mut self, letter: u32, glyph: &Placed) -> bool {
        for (at, (letter, glyph)) in self.glyphs.iter().enumerate().skip(self.earlier.len()) {
            self.earlier.push(self.squares.insert(square(*letter, glyph, 0.0, 0.0), at));
        }
        let has_original = [(-0.5, -0.5), (-0.5, 0.5), (0.5, -0.5), (0.5, 0.5)].into_iter().any(|(x, y)| {
            let last = self.squares.get(&square(letter, glyph, x, y)).copied();
            successors(last, |at| self.earlier[*at]).any(|at| is_copy(&self.glyphs[at].1, glyph))
        });
        if !has_original {
            self.glyphs.push((letter, glyph.clone()));
        }
        !has_original
    }
}

/// The square of a point that lies so many squares beside the glyph's start.
#[inline]
fn square(letter: u32, glyph: &Placed, x: f64, y: f64) -> (u32, i32, i32) {
    // The power of two that is nearest to the size, by clearing the mantissa.
    let side = f64::from_bits((glyph.size * SQRT_2).to_bits() >> 52 << 52);
    (letter, (glyph.start.x / side + x).floor() as i32, (glyph.start.y / side + y).floor() as i32)
}

/// Whether a run of one font goes on too far for a copy.
fn is_further(a: &Placed, b: &Placed) -> bool {
    a.direction.dot(b.direction) > 0.999_999 && a.direction.dot(b.start - a.start) > 1.2 * ALONG_MAX * a.size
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
