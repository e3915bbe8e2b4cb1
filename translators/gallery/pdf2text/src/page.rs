//! The text of one page.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::object::{Array, Stream};
use hayro_interpret::hayro_syntax::page::Page;
use hayro_interpret::{
    Context, InterpreterCache, InterpreterSettings, InterpreterWarning, TransformExt, interpret_page, kurbo,
};

use crate::glyphs::Glyphs;
use crate::{accents, forms, lines, overprint, tex_symbols};

pub struct PageText {
    pub text: String,
    pub has_graphics: bool,
    /// Whether a number stands beside a symbol that could not be read, as pdflatex's € does.
    pub lacks_unit: bool,
    /// Why some of the text may be missing or wrong.
    pub damage: Option<&'static str>,
}

impl PageText {
    pub fn read<'a>(pdf: &'a Pdf, page: &Page<'a>, cache: &InterpreterCache<'a>) -> Self {
        let (width, height) = page.render_dimensions();
        let area = kurbo::Rect::new(0.0, 0.0, width.into(), height.into());
        let transform = page.initial_transform(false).to_kurbo();
        // hayro draws with Helvetica in place of such a font, which may give other letters.
        let lacks_font = Arc::new(AtomicBool::new(false));
        let flag = lacks_font.clone();
        let settings = InterpreterSettings {
            warning_sink: Arc::new(move |warning| {
                flag.fetch_or(matches!(warning, InterpreterWarning::UnsupportedFont), Ordering::Relaxed);
            }),
            ..InterpreterSettings::default()
        };
        let mut glyphs = Glyphs::new(area);
        interpret_page(page, &mut Context::new(transform, area, cache, pdf.xref(), settings), &mut glyphs);
        let mut placed = accents::joined(overprint::without_hidden_copies(glyphs.placed));
        tex_symbols::read(&mut placed);
        let values = forms::missing_values(page, transform, &placed);
        let damage = if lacks_font.load(Ordering::Relaxed) {
            Some("one of its fonts cannot be read")
        } else if lacks_contents(page) {
            Some("its contents cannot be unpacked")
        } else {
            values.is_none().then_some("a form field is nested too deeply")
        };
        Self {
            text: lines::text_of(&placed) + &values.unwrap_or_default(),
            has_graphics: glyphs.has_graphics,
            lacks_unit: tex_symbols::lacks_unit(&placed),
            damage,
        }
    }
}

/// hayro skips a stream that it cannot unpack.
fn lacks_contents(page: &Page) -> bool {
    let has_data = |stream: &Stream| !stream.raw_data().trim_ascii().is_empty();
    match page.raw().get::<Array>("Contents") {
        Some(parts) => parts.iter::<Stream>().any(|part| has_data(&part) && part.decoded_data().is_err()),
        None => {
            page.page_stream().is_none()
                && page.raw().get::<Stream>("Contents").is_some_and(|all| has_data(&all))
        }
    }
}
