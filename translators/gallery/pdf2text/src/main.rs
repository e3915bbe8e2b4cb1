//! The text of a PDF, in the order in which it is drawn. A form feed ends each page, as with `pdftotext`.

mod accents;
mod forms;
mod glyphs;
mod lines;
mod overprint;
mod page;
mod tex_symbols;
mod text_string;

use std::io::{Read, Write};
use std::ops::RangeInclusive;
use std::process::ExitCode;

use filter::{Failure, container, read_all};
use hayro_interpret::InterpreterCache;
use hayro_interpret::hayro_syntax::{DecryptionError, LoadPdfError, Pdf};

use page::PageText;

/// The input is held in memory while its buffer grows, and the manifest allows 2 GiB.
const INPUT_BYTES_MAX: u64 = 768 * 1024 * 1024;
const CUT_OFF: &str = "The PDF is cut off: it does not end with %%EOF";

fn main() -> ExitCode {
    filter::run(&["pages", "password", "partial"], |parameters, input, output| {
        let wanted = parameters.text("pages").map_or(Ok(1..=usize::MAX), page_range)?;
        let is_partial = parameters.flag("partial")?;
        let refuse = |reason: &str| match is_partial {
            true => Ok(()),
            false => Err(Failure::input(format!("{reason}. partial=true gives the text that can be read"))),
        };
        let bytes = read_all(&mut input.take(INPUT_BYTES_MAX + 1))?;
        if bytes.len() as u64 > INPUT_BYTES_MAX {
            return Err(Failure::input("The PDF is larger than pdf2text's limit of 768 MiB: split it"));
        }
        let is_whole = is_whole(&bytes);
        let pdf = open(bytes, parameters.text("password"), is_whole)?;
        if !is_whole {
            refuse(CUT_OFF)?;
        }
        if forms::is_dynamic(&pdf) {
            refuse("The PDF is an XFA form, whose contents are not on its pages: print it to a new PDF")?;
        }
        let count = pdf.pages().len();
        if *wanted.start() > count {
            return Err(Failure::input(format!("The PDF has {count} pages, and no page {}", wanted.start())));
        }
        let cache = InterpreterCache::new();
        let read = |page| PageText::read(&pdf, page, &cache);
        let (mut letters, mut unknown, mut has_graphics) = (0, 0, false);
        let mut lacking_unit = None;
        for (number, page) in (1..).zip(pdf.pages().iter()).filter(|(number, _)| wanted.contains(number)) {
            let page = read(page);
            if let Some(damage) = page.damage {
                refuse(&format!("Page {number} is damaged: {damage}"))?;
            }
            lacking_unit = lacking_unit.or(page.lacks_unit.then_some(number));
            letters += page.text.chars().filter(|letter| !letter.is_whitespace()).count();
            unknown += page.text.matches(char::REPLACEMENT_CHARACTER).count();
            has_graphics |= page.has_graphics;
            write!(output, "{}\x0c", page.text)?;
        }
        // Ordinary papers have a few such symbols, and U+FFFD marks each of them in the text.
        if unknown * 2 > letters {
            refuse(
                "The fonts do not say which letters most of the text shows: make the PDF with other fonts, or use a program for OCR",
            )?;
        }
        if let Some(number) = lacking_unit {
            refuse(&format!(
                "On page {number}, a bitmap font does not say which symbol stands beside a number, such as €. In LaTeX, \\usepackage{{lmodern}} replaces that font"
            ))?;
        }
        if unknown > 0 {
            eprintln!(
                "The fonts do not say which letters {unknown} of their symbols show: they became U+FFFD"
            );
        }
        // A picture that fills one page of a book is no scan.
        if letters == 0 && has_graphics && pdf.pages().iter().all(|page| read(page).text.is_empty()) {
            refuse("The PDF has pictures and no text. If it is a scan, a program for OCR can add the text")?;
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

/// Some programs append padding or a message. Objects after the last end mark are the start of a part that was cut off.
fn is_whole(bytes: &[u8]) -> bool {
    let end = (0..bytes.len())
        .rfind(|at| bytes[*at..].starts_with(b"%%EOF") || bytes[*at..].starts_with(b"startxref"));
    end.is_some_and(|end| !has(&bytes[end..], b" obj"))
}

fn has(bytes: &[u8], mark: &[u8]) -> bool {
    bytes.windows(mark.len()).any(|window| window == mark)
}

fn open(bytes: Vec<u8>, password: Option<&str>, is_whole: bool) -> Result<Pdf, Failure> {
    let is_pdf = has(&bytes[..bytes.len().min(1024)], b"%PDF-");
    let other = container(&bytes).map(|kind| format!(", but {kind}")).unwrap_or_default();
    Pdf::new_with_password(bytes, password.unwrap_or("")).map_err(|error| {
        Failure::input(match error {
            LoadPdfError::Decryption(DecryptionError::PasswordProtected) => match password {
                None => "The PDF is encrypted: give password=…".into(),
                Some(_) => "The PDF is encrypted, and the password is wrong".into(),
            },
            LoadPdfError::Decryption(_) => {
                "The PDF is encrypted in a way that is not supported, or is damaged".into()
            }
            _ if !is_pdf => format!("The input does not begin with %PDF-: it is no PDF{other}"),
            _ if !is_whole => CUT_OFF.into(),
            _ => "The PDF is damaged: its pages were not found".to_owned(),
        })
    })
}
