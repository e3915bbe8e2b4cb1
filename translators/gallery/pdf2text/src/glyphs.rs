//! Collects the glyphs of a page, and ignores all other drawing.

use hayro_interpret::font::{Glyph, GlyphRun};
use hayro_interpret::hayro_cmap::{BfString, WritingMode};
use hayro_interpret::hayro_syntax::object::{self, Dict};
use hayro_interpret::kurbo::{BezPath, Point, Rect, Vec2};
use hayro_interpret::{BlendMode, ClipPath, Device, DrawMode, DrawProps, Image, ImageDrawProps, SoftMask};

use crate::overprint::Drawn;
use crate::text_string::decode;

/// Glyphs are measured in thousandths of the font's size.
const EM: f64 = 1000.0;
/// The codes of ∗ † ‡ • ™ § © ® ¶ in TeX's font of text symbols. A number means the same without them.
const TEX_MARKS: [u32; 9] = [42, 132, 133, 136, 151, 167, 169, 174, 182];

#[derive(Clone)]
pub struct Placed {
    pub text: String,
    pub start: Point,
    pub end: Point,
    /// Along the line, of length 1.
    pub direction: Vec2,
    /// The font's size on the page.
    pub size: f64,
    pub is_visible: bool,
    /// A symbol of a bitmap font that does not say what it shows, and that could be a currency sign or a unit.
    pub may_be_unit: bool,
}

#[derive(Default)]
pub struct Glyphs {
    pub placed: Vec<Placed>,
    /// Whether the page has a picture or a shape, which may show text that is not stored as text.
    pub has_graphics: bool,
    page: Rect,
    drawn: Drawn,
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
        let mut letters = Vec::new();
        for glyph in run.glyphs() {
            let transform = props.transform * glyph.transform();
            let start = transform * Point::ZERO;
            let size = (transform * Point::new(0.0, EM) - start).hypot();
            let width = match &**glyph {
                Glyph::Outline(glyph) => glyph.advance_width(),
                Glyph::Type3(glyph) => glyph.advance_width(),
            };
            let (forward, advance) = match run.writing_mode() {
                WritingMode::Horizontal => (Vec2::new(1.0, 0.0), width.map_or(EM / 2.0, f64::from)),
                WritingMode::Vertical => (Vec2::new(0.0, -1.0), EM),
            };
            let text: String = match glyph.as_unicode() {
                Some(BfString::Char(letter)) => letter.into(),
                Some(BfString::String(text)) => text,
                None => char::REPLACEMENT_CHARACTER.into(),
            };
            let direction = (transform * forward.to_point() - start).normalize();
            let end = transform * (forward * advance).to_point();
            // No viewer shows text beyond the edges.
            if !self.page.inflate(size, size).contains(start) {
                continue;
            }
            let known = text.chars().next().filter(|letter| *letter != char::REPLACEMENT_CHARACTER);
            let placed = Placed {
                text,
                start,
                end,
                direction,
                size,
                is_visible: !matches!(mode, DrawMode::Invisible),
                may_be_unit: known.is_none()
                    && matches!(**glyph, Glyph::Type3(_))
                    && !TEX_MARKS.contains(&glyph.char_code()),
            };
            letters.push((known.map_or(glyph.char_code(), u32::from), placed));
        }
        self.placed.extend(self.drawn.without_copies(letters));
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
            let whole = Placed { text, end: last.end, ..*head };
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
