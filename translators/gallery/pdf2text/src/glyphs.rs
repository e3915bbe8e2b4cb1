//! Collects the glyphs of a page, and ignores all other drawing.

use std::rc::Rc;

use hayro_interpret::font::{Glyph, GlyphRun};
use hayro_interpret::hayro_cmap::{BfString, WritingMode};
use hayro_interpret::hayro_syntax::object::{self, Dict};
use hayro_interpret::kurbo::{BezPath, Point, Rect, Vec2};
use hayro_interpret::{BlendMode, ClipPath, Device, DrawMode, DrawProps, Image, ImageDrawProps, SoftMask};

use rustc_hash::FxHashMap;

use crate::overprint::Drawn;
use crate::text_string::decode;

/// Glyphs are measured in thousandths of the font's size.
const EM: f64 = 1000.0;

#[derive(Clone)]
pub struct Placed {
    pub text: Rc<str>,
    pub start: Point,
    pub end: Point,
    /// Along the line, of length 1.
    pub direction: Vec2,
    /// The font's size on the page.
    pub size: f64,
    pub is_visible: bool,
    /// Its code, if it is of a bitmap font that does not say what it shows.
    pub bitmap_code: Option<u32>,
}

/// What a font says about one of its codes.
struct Letter {
    text: Rc<str>,
    /// The first character, unless it is unknown.
    known: Option<char>,
    width: f64,
}

impl Letter {
    fn of(glyph: &Glyph) -> Self {
        let width = match glyph {
            Glyph::Outline(glyph) => glyph.advance_width(),
            Glyph::Type3(glyph) => glyph.advance_width(),
        };
        let text: Rc<str> = match glyph.as_unicode() {
            Some(BfString::Char(letter)) => Rc::from(&*letter.encode_utf8(&mut [0; 4])),
            Some(BfString::String(text)) => text.into(),
            None => "\u{fffd}".into(),
        };
        let known = text.chars().next().filter(|letter| *letter != char::REPLACEMENT_CHARACTER);
        Self { text, known, width: width.map_or(EM / 2.0, f64::from) }
    }
}

#[derive(Default)]
pub struct Glyphs {
    pub placed: Vec<Placed>,
    /// Whether the page has a picture or a shape, which may show text that is not stored as text.
    pub has_graphics: bool,
    page: Rect,
    drawn: Drawn,
    /// By code, for the current run. A run has one font, and asking that is slow.
    letters: FxHashMap<u32, Letter>,
    /// For each open marked section: the text that its glyphs stand for, and the first of them.
    sections: Vec<Option<(String, usize)>>,
}

impl Glyphs {
    pub fn new(page: Rect) -> Self {
        Self { page, ..Self::default() }
    }
}

impl Device<'_> for Glyphs {
    fn draw_glyph_run(&mut self, run: &GlyphRun<'_, '_>, props: DrawProps<'_>, mode: &DrawMode) {
        self.letters.clear();
        let mut letters = Vec::with_capacity(run.glyphs().len());
        for glyph in run.glyphs() {
            let transform = props.transform * glyph.transform();
            let start = transform * Point::ZERO;
            let size = (transform * Point::new(0.0, EM) - start).hypot();
            let Letter { text, known, width } =
                self.letters.entry(glyph.char_code()).or_insert_with(|| Letter::of(glyph));
            let (forward, advance) = match run.writing_mode() {
                WritingMode::Horizontal => (Vec2::new(1.0, 0.0), *width),
                WritingMode::Vertical => (Vec2::new(0.0, -1.0), EM),
            };
            let direction = (transform * forward.to_point() - start).normalize();
            let end = transform * (forward * advance).to_point();
            // No viewer shows text beyond the edges.
            if !self.page.inflate(size, size).contains(start) {
                continue;
            }
            let placed = Placed {
                text: text.clone(),
                start,
                end,
                direction,
                size,
                is_visible: !matches!(mode, DrawMode::Invisible),
                bitmap_code: (known.is_none() && matches!(**glyph, Glyph::Type3(_)))
                    .then(|| glyph.char_code()),
            };
            letters.push((known.map_or(glyph.char_code(), u32::from), placed));
        }
        self.drawn.add_without_copies(letters, &mut self.placed);
    }

    fn begin_marked_content(&mut self, _: &[u8], properties: Option<&Dict<'_>>) {
        let actual = properties.and_then(|properties| properties.get::<object::String>(b"ActualText"));
        // Where that text is malformed, the glyphs' own letters serve.
        let actual = actual
            .map(|text| decode(text.as_ref()))
            .filter(|text| !text.contains(char::REPLACEMENT_CHARACTER));
        self.sections.push(actual.map(|text| (text, self.placed.len())));
    }

    fn end_marked_content(&mut self) {
        if let Some((text, first)) = self.sections.pop().flatten()
            && let [head, .., last] | [head @ last] = &self.placed[first..]
        {
            let whole = Placed { text: text.into(), end: last.end, bitmap_code: None, ..*head };
            self.placed.splice(first.., [whole]);
        }
    }

    fn draw_path(&mut self, _: &BezPath, _: DrawProps<'_>, _: &DrawMode) {
        self.has_graphics = true;
    }

    fn draw_image(&mut self, _: Image<'_, '_>, _: ImageDrawProps<'_>) {
        self.has_graphics = true;
    }

    fn push_clip_path(&mut self, _: &ClipPath) {}
    fn pop_clip(&mut self) {}
    fn push_transparency_group(&mut self, _: f32, _: Option<SoftMask<'_>>, _: BlendMode) {}
    fn pop_transparency_group(&mut self) {}
}
