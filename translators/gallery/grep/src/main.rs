//! Prints the lines that a pattern matches, like `grep -aE`, on ripgrep's searcher.
//!
//! No match is an empty output, not a failure: a file has no exit code.

mod pattern;

use std::cell::RefCell;
use std::io::{self, Read, Write};
use std::process::ExitCode;

use filter::{Encoding, Failure, Output, Reading, Text};
use grep_matcher::LineTerminator;
use grep_regex::RegexMatcherBuilder;
use grep_searcher::{BinaryDetection, Searcher, SearcherBuilder, Sink, SinkMatch};

fn main() -> ExitCode {
    filter::run(
        &["pattern", "fixed", "insensitive", "invert", "count", "numbers", "encoding"],
        |parameters, input, output| {
            let pattern = parameters
                .text("pattern")
                .ok_or_else(|| Failure::parameters("Parameter pattern is missing: what to look for"))?;
            let numbers = parameters.flag("numbers")?;
            let count = parameters.flag("count")?;
            let fixed = parameters.flag("fixed")?;
            let mut text = Text::new(input, Encoding::given(parameters)?, Reading::Letters);
            let pattern = if fixed { pattern.to_owned() } else { expression(pattern, text.is_binary()?) };
            let input = text.joined();
            let matcher = RegexMatcherBuilder::new()
                .case_insensitive(parameters.flag("insensitive")?)
                .fixed_strings(fixed)
                .multi_line(true)
                .line_terminator(Some(b'\n'))
                .build(&pattern)
                .map_err(|error| {
                    Failure::parameters(format!(
                        "Parameter pattern: {error}\nfixed=true looks for the text as it is"
                    ))
                })?;
            let mut searcher = SearcherBuilder::new()
                .invert_match(parameters.flag("invert")?)
                .line_number(numbers && !count)
                .line_terminator(LineTerminator::byte(b'\n'))
                // Binary input is not cut short, and text is decoded already.
                .binary_detection(BinaryDetection::none())
                .bom_sniffing(false)
                .build();
            if count {
                let mut lines = Counter(0);
                searcher.search_reader(&matcher, input, &mut lines)?;
                writeln!(output, "{}", lines.0)?;
            } else {
                let output = RefCell::new(output);
                searcher.search_reader(&matcher, Flushing { input, output: &output }, Printer(&output))?;
            }
            Ok(())
        },
    )
}

fn expression(written: &str, is_binary: bool) -> String {
    if let Some(word) = pattern::bracketed_word(written) {
        eprintln!("[{word}] matches any one of these letters; fixed=true looks for the text as it is");
    }
    let pattern = pattern::with_literal_braces(written);
    if is_binary { pattern } else { pattern::with_crlf_ends(&pattern) }
}

struct Counter(u64);

impl Sink for &mut Counter {
    type Error = io::Error;

    fn matched(&mut self, _: &Searcher, _: &SinkMatch<'_>) -> io::Result<bool> {
        self.0 += 1;
        Ok(true)
    }
}

/// Flushes the matches before each read. If an earlier stage has failed, the read ends this module at once, and the
/// next stage may need no more than these matches.
struct Flushing<'a, 'b, R> {
    input: R,
    output: &'a RefCell<&'b mut Output>,
}

impl<R: Read> Read for Flushing<'_, '_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.output.borrow_mut().flush()?;
        self.input.read(buffer)
    }
}

struct Printer<'a, 'b>(&'a RefCell<&'b mut Output>);

impl Sink for Printer<'_, '_> {
    type Error = io::Error;

    fn matched(&mut self, _: &Searcher, found: &SinkMatch<'_>) -> io::Result<bool> {
        let mut output = self.0.borrow_mut();
        if let Some(number) = found.line_number() {
            write!(output, "{number}:")?;
        }
        output.write_all(found.bytes())?;
        // The last line of the input may lack its end; the output's does not.
        if found.bytes().last() != Some(&b'\n') {
            output.write_all(b"\n")?;
        }
        Ok(true)
    }
}
