//! Markdown (CommonMark, with GitHub's tables, task lists, strikethrough, bare links and footnotes) to HTML, on comrak.

mod bare_links;
mod chapters;
mod front_matter;
mod html;
mod sanitiser;

use std::io::{Read, Write};
use std::process::ExitCode;

use comrak::{Arena, Options};
use filter::{Encoding, Failure, Reading, Text, read_all};

use sanitiser::Sanitiser;

/// The tree of an ordinary text takes 25 times its size, and the manifest allows 2 GiB.
const INPUT_BYTES_MAX: usize = 64 * 1024 * 1024;

fn main() -> ExitCode {
    filter::run(&["title", "page", "unsafe", "strip", "encoding"], |parameters, input, output| {
        let title = parameters.text("title").unwrap_or("");
        let is_page = parameters.flag("page")? || !title.is_empty();
        let options = options(parameters.flag("unsafe")?);
        let files = read_files(Text::new(input, Encoding::given(parameters)?, Reading::Unicode))?;
        let is_sanitised = !parameters.flag("strip")? && !options.render.r#unsafe;
        // The tree is freed before the sanitiser builds its own.
        let (mut body, sanitiser) = {
            let arena = Arena::new();
            let document = chapters::parse(&arena, files, &options);
            let sanitiser = if is_sanitised { Sanitiser::prepare(document) } else { None };
            (html::render(document, &options, sanitiser.is_some()).map_err(Failure::input)?, sanitiser)
        };
        if let Some(sanitiser) = sanitiser {
            body = sanitiser.clean(&body);
        }
        if is_page {
            body = html::page(title, &body).map_err(Failure::input)?;
        }
        Ok(output.write_all(body.as_bytes())?)
    })
}

fn options(is_trusted: bool) -> Options<'static> {
    let mut options = Options::default();
    options.extension.autolink = true;
    options.extension.cjk_friendly_emphasis = true;
    options.extension.footnotes = true;
    options.extension.strikethrough = true;
    options.extension.table = true;
    options.extension.tasklist = true;
    options.render.r#unsafe = is_trusted;
    options
}

/// Each file of the input, without its front matter, in lines that end with LF.
fn read_files(mut files: Text<impl Read>) -> Result<Vec<String>, Failure> {
    let mut texts = Vec::new();
    let mut left = INPUT_BYTES_MAX;
    loop {
        let bytes = read_all(&mut Read::by_ref(&mut files).take(left as u64 + 1))?;
        left = left.checked_sub(bytes.len()).ok_or_else(|| {
            Failure::input(
                "The Markdown is larger than md2html's limit of 64 MiB: split it into several files",
            )
        })?;
        let mut text = String::from_utf8(bytes).map_err(Failure::input)?;
        // A byte order mark inside is from files that were joined, and would spoil the heading after it.
        for (from, to) in [("\r\n", "\n"), ("\r", "\n"), ("\n\u{feff}", "\n"), ("\0", "\u{fffd}")] {
            if text.contains(from) {
                text = text.replace(from, to);
            }
        }
        // DOS ends a text with Ctrl-Z.
        let text = text.trim_end_matches('\x1a');
        let body = front_matter::strip(text).unwrap_or(text);
        texts.push([body.strip_suffix('\n').unwrap_or(body), "\n"].concat());
        if !files.next_file()? {
            return Ok(texts);
        }
    }
}
