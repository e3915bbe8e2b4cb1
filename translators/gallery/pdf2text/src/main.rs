//! The text of a PDF, in the order in which it is drawn. A form feed ends each page, as with `pdftotext`.

mod forms;
mod glyphs;
mod lines;
mod overprint;

use std::io::Write;
use std::ops::RangeInclusive;
use std::process::ExitCode;

use filter::{Failure, container, read_all};
use hayro_interpret::hayro_syntax::{DecryptionError, LoadPdfError, Pdf};
use hayro_interpret::{Context, InterpreterCache, InterpreterSettings, TransformExt, interpret_page, kurbo};

use glyphs::Glyphs;

fn main() -> ExitCode {
    filter::run(&["pages", "password"], |parameters, input, output| {
        let wanted = parameters.text("pages").map_or(Ok(1..=usize::MAX), page_range)?;
        let pdf = open(read_all(input)?, parameters.text("password"))?;
        let count = pdf.pages().len();
        if *wanted.start() > count {
            return Err(Failure::input(format!("The PDF has {count} pages, and no page {}", wanted.start())));
        }
        let cache = InterpreterCache::new();
        let (mut first_unknown, mut first_cropped, mut has_text) = (None, None, false);
        let mut first_form = None;
        for (number, page) in (1..).zip(pdf.pages().iter()).filter(|(number, _)| wanted.contains(number)) {
            let (width, height) = page.render_dimensions();
            let area = kurbo::Rect::new(0.0, 0.0, width.into(), height.into());
            let transform = page.initial_transform(false).to_kurbo();
            let mut glyphs = Glyphs::new(area);
            interpret_page(
                page,
                &mut Context::new(transform, area, &cache, pdf.xref(), InterpreterSettings::default()),
                &mut glyphs,
            );
            let text = lines::text_of(&overprint::without_hidden_copies(glyphs.placed));
            first_cropped = first_cropped.or(glyphs.is_cropped.then_some(number));
            first_form = first_form.or_else(|| forms::lacks_values(page, &text).then_some(number));
            has_text |= !text.is_empty();
            first_unknown = first_unknown.or(text.contains(char::REPLACEMENT_CHARACTER).then_some(number));
            write!(output, "{text}\x0c")?;
        }
        if let Some(number) = first_unknown {
            eprintln!(
                "Page {number} has a font that does not say which letters it shows: they became U+FFFD"
            );
        }
        if let Some(number) = first_cropped {
            eprintln!("Page {number} has text beyond its edges, which was left out");
        }
        if let Some(number) = first_form {
            eprintln!("Page {number} has form fields whose values are not in the text: use a PDF viewer");
        } else if forms::is_xfa(&pdf) {
            eprintln!("The PDF is an XFA form, whose values may not be in the text: use a PDF viewer");
        }
        if !has_text {
            eprintln!("The pages have no text. If they are scans, a program for OCR can add it");
        }
        Ok(())
    })
}

fn page_range(text: &str) -> Result<RangeInclusive<usize>, Failure> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    match (first.parse(), if last.is_empty() { Ok(usize::MAX) } else { last.parse() }) {
        (Ok(first @ 1..), Ok(last)) if first <= last => Ok(first..=last),
        _ => Err(Failure::parameters(format!("Parameter pages is like 3, 2-5 or 4-, not {text:?}"))),
    }
}

fn open(bytes: Vec<u8>, password: Option<&str>) -> Result<Pdf, Failure> {
    let has = |part: &[u8], mark: &[u8]| part.windows(mark.len()).any(|window| window == mark);
    let is_pdf = has(&bytes[..bytes.len().min(1024)], b"%PDF-");
    let is_whole = has(&bytes[bytes.len().saturating_sub(1024)..], b"%%EOF");
    let other = container(&bytes).map(|kind| format!(", but {kind}")).unwrap_or_default();
    let pdf = Pdf::new_with_password(bytes, password.unwrap_or("")).map_err(|error| {
        Failure::input(match error {
            LoadPdfError::Decryption(DecryptionError::PasswordProtected) => match password {
                None => "The PDF is encrypted: give password=…".into(),
                Some(_) => "The PDF is encrypted, and the password is wrong".into(),
            },
            LoadPdfError::Decryption(_) => {
                "The PDF is encrypted in a way that is not supported, or is damaged".into()
            }
            _ if !is_pdf => format!("The input does not begin with %PDF-: it is no PDF{other}"),
            _ if !is_whole => "The PDF is cut off: it does not end with %%EOF".into(),
            _ => "The PDF is damaged: its pages were not found".to_owned(),
        })
    })?;
    if !is_whole {
        eprintln!("The PDF does not end with %%EOF: it may be cut off, and text may be missing");
    }
    Ok(pdf)
}
