//! Text as people save it, read as UTF-8. A detected encoding is noted on standard error.

use std::io::{self, BufRead, Read};
use std::ops::Range;

use encoding_rs::{Decoder, UTF_8};
use legacy::{Evidence, Legacy, Page};
use memchr::{memchr, memrchr2};

use crate::encoding::{Encoding, container, is_binary, unmarked_utf16};
use crate::inputs::Inputs;
use crate::{BUFFER_BYTES, Failure, Parameters, fill, read_all};

/// How far a file is read ahead for more lines that tell its encoding.
const AHEAD_BYTES_MAX: usize = 32 * 1024 * 1024;

/// All of the input as valid UTF-8 without byte order marks, by the parameter `encoding` if the module has one.
pub fn read_text(parameters: &Parameters, input: &mut impl Read) -> Result<Vec<u8>, Failure> {
    let text = Text::new(input, Encoding::given(parameters)?, Reading::Unicode);
    Ok(read_all(&mut text.joined())?)
}

/// What a module needs of its text. UTF-16, UTF-32 and an encoding that was given are decoded for all.
#[derive(Clone, Copy, PartialEq)]
pub enum Reading {
    /// Valid UTF-8, for a parser. Another encoding is detected. An archive is an error.
    Unicode,
    /// Lines that end with LF. Another encoding is detected. Binary files pass unchanged.
    Letters,
    /// Lines that end with LF. Bytes that are not UTF-8 pass unchanged.
    Lines,
}

enum Decoding {
    Unchanged,
    /// Until a byte shows otherwise.
    Utf8,
    Detected(Legacy),
    Named(Decoder),
    Dos(Page),
    Utf32 {
        big_endian: bool,
    },
}

/// Reads the files of the input one at a time, each in its own encoding.
///
/// It works on full blocks, so that no result depends on how the input is cut into reads.
pub struct Text<R> {
    inputs: Inputs<R>,
    encoding: Encoding,
    reading: Reading,
    raw: Vec<u8>,
    decoded: Vec<u8>,
    file: FileState,
}

#[derive(Default)]
struct FileState {
    /// None before the first block.
    decoding: Option<Decoding>,
    /// The part of `raw` that waits for the next block.
    held: Range<usize>,
    /// What is still to be read of this block: in `decoded` if `is_decoded`, else in `raw`.
    ready: Range<usize>,
    is_decoded: bool,
    is_binary: bool,
    is_ended: bool,
    is_noted: bool,
    ends_lines_with_cr: bool,
}

impl<R: Read> Text<R> {
    pub fn new(input: R, encoding: Encoding, reading: Reading) -> Self {
        let (raw, decoded) = (vec![0; BUFFER_BYTES], Vec::new());
        Self { inputs: Inputs::new(input), encoding, reading, raw, decoded, file: FileState::default() }
    }

    /// Goes on to the next file. False after the last.
    pub fn next_file(&mut self) -> io::Result<bool> {
        let has_next = self.inputs.advance()?;
        if has_next {
            self.file = FileState::default();
        }
        Ok(has_next)
    }

    /// All files as one text, in which each begins on a line of its own.
    pub fn joined(self) -> Joined<R> {
        Joined { text: self, is_in_line: false }
    }

    /// The start of a message about this file: `Input 2 of 3: `, or nothing if it is the only one.
    pub fn label(&self) -> String {
        self.inputs.label()
    }

    /// How many bytes were read, before decoding.
    pub fn bytes_read(&self) -> u64 {
        self.inputs.offset()
    }

    /// Whether this file is no text, or is to be read as bytes.
    pub fn is_binary(&mut self) -> io::Result<bool> {
        self.fill_buf()?;
        Ok(self.file.is_binary)
    }

    #[inline(never)]
    fn next_block(&mut self) -> io::Result<()> {
        let held = self.file.held.len();
        self.raw.copy_within(self.file.held.clone(), 0);
        let filled = held + fill(&mut self.inputs, &mut self.raw[held..])?;
        self.file.is_ended = filled < self.raw.len();
        let is_first = self.file.decoding.is_none();
        let (mut decoding, start) = match self.file.decoding.take() {
            Some(decoding) => (decoding, 0),
            None => self.sniff(filled)?,
        };
        let goes_by_lines = matches!(decoding, Decoding::Utf8 | Decoding::Detected(_)) && !self.file.is_ended;
        let end = if goes_by_lines { whole_lines(&self.raw) } else { filled };
        self.file.held = end..filled;
        if matches!(decoding, Decoding::Utf8) && simdutf8::basic::from_utf8(&self.raw[start..end]).is_err() {
            decoding = Decoding::Detected(self.detect(start..end, filled)?);
        }
        self.decode(&mut decoding, start..end);
        self.file.decoding = Some(decoding);
        if self.reading != Reading::Unicode && !self.file.is_binary {
            self.end_lines_with_lf(is_first);
        }
        Ok(())
    }

    /// How to decode the file, and where its text starts. A mark beats the parameter, as in browsers.
    fn sniff(&mut self, filled: usize) -> io::Result<(Decoding, usize)> {
        let (bytes, label) = (&self.raw[..filled], self.label());
        let named = |encoding: &'static encoding_rs::Encoding| {
            Decoding::Named(encoding.new_decoder_without_bom_handling())
        };
        let (mut encoding, start) = match self.encoding {
            Encoding::Bytes => (Encoding::Bytes, 0),
            given => match Encoding::marked(bytes) {
                // Another program may have appended lines in another encoding.
                Some((marked, start)) if given == Encoding::Auto && marked == Encoding::Named(UTF_8) => {
                    (given, start)
                }
                marked => marked.unwrap_or((given, 0)),
            },
        };
        if let Some(what) = container(bytes).filter(|_| encoding != Encoding::Bytes) {
            if self.reading == Reading::Unicode {
                return Err(io::Error::other(format!("{label}The input is {what}")));
            }
            eprintln!("{label}The input is {what}");
            encoding = Encoding::Bytes;
        }
        let decoding = match encoding {
            Encoding::Named(encoding) => named(encoding),
            Encoding::Dos(page) => Decoding::Dos(page),
            Encoding::Utf32 { big_endian } => Decoding::Utf32 { big_endian },
            Encoding::Auto if let Some(encoding) = unmarked_utf16(bytes) => {
                eprintln!("{label}The input has no byte order mark and was read as {}", encoding.name());
                named(encoding)
            }
            Encoding::Auto if !is_binary(bytes) => match self.reading {
                Reading::Lines => Decoding::Unchanged,
                _ => Decoding::Utf8,
            },
            Encoding::Auto | Encoding::Bytes => {
                self.file.is_binary = true;
                match (self.reading, encoding) {
                    (Reading::Unicode, Encoding::Auto) => Decoding::Utf8,
                    (Reading::Unicode, _) => named(UTF_8),
                    _ => Decoding::Unchanged,
                }
            }
        };
        Ok((decoding, start))
    }

    /// One answer holds for the rest of the file, and a block may have only one word beyond ASCII. So this looks further.
    fn detect(&mut self, lines: Range<usize>, filled: usize) -> io::Result<Legacy> {
        let mut evidence = Evidence::default();
        evidence.add(&self.raw[lines.clone()]);
        let mut ahead = self.raw[lines.end..filled].to_vec();
        let (held, mut seen, mut is_ended) = (ahead.len(), 0, self.file.is_ended);
        while !is_ended && !evidence.is_enough() && ahead.len() < AHEAD_BYTES_MAX {
            let len = ahead.len();
            ahead.resize(len + BUFFER_BYTES, 0);
            let count = fill(&mut self.inputs, &mut ahead[len..])?;
            ahead.truncate(len + count);
            is_ended = count < BUFFER_BYTES;
            let end = if is_ended { ahead.len() } else { seen + whole_lines(&ahead[seen..]) };
            evidence.add(&ahead[seen..end]);
            seen = end;
        }
        ahead.drain(..held);
        self.inputs.put_back(ahead);
        evidence
            .try_decide()
            .map_err(|doubt| io::Error::other(format!("{}The input is {doubt}", self.label())))
    }

    fn decode(&mut self, decoding: &mut Decoding, range: Range<usize>) {
        let (bytes, into) = (&self.raw[range.clone()], &mut self.decoded);
        let replaced = |name: &str| format!("The input has bytes that are not {name}: they became U+FFFD");
        into.clear();
        let note = match decoding {
            Decoding::Detected(legacy) => {
                legacy.decode(bytes, into);
                let name = legacy.encoding.name();
                Some(format!("The input is not UTF-8 and was read as {name}; encoding=NAME names another"))
            }
            Decoding::Unchanged | Decoding::Utf8 => {
                (self.file.ready, self.file.is_decoded) = (range, false);
                return;
            }
            Decoding::Named(decoder) => decode_named(decoder, bytes, self.file.is_ended, into)
                .then(|| replaced(decoder.encoding().name())),
            Decoding::Dos(page) => {
                into.extend_from_slice(page.read(bytes).as_bytes());
                None
            }
            Decoding::Utf32 { big_endian } => {
                decode_utf32(bytes, *big_endian, into).then(|| replaced("UTF-32"))
            }
        };
        (self.file.ready, self.file.is_decoded) = (0..into.len(), true);
        if let Some(note) = note
            && !std::mem::replace(&mut self.file.is_noted, true)
        {
            eprintln!("{}{note}", self.label());
        }
    }

    /// Excel's "CSV (Macintosh)" ends lines with CR alone.
    fn end_lines_with_lf(&mut self, is_first: bool) {
        let block = if self.file.is_decoded { &mut self.decoded } else { &mut self.raw };
        let block = &mut block[self.file.ready.clone()];
        if is_first
            && memchr(b'\n', block).is_none()
            && memchr(b'\r', block).is_some_and(|at| at + 1 < block.len())
        {
            self.file.ends_lines_with_cr = true;
            eprintln!(
                "{}The input has no line feeds, so carriage returns end its lines",
                self.inputs.label()
            );
        }
        if self.file.ends_lines_with_cr {
            block.iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        }
    }
}

impl<R: Read> BufRead for Text<R> {
    /// Empty at the end of this file.
    #[inline]
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.file.ready.is_empty() && !self.file.is_ended {
            self.next_block()?;
        }
        let block = if self.file.is_decoded { &self.decoded } else { &self.raw };
        Ok(&block[self.file.ready.clone()])
    }

    fn consume(&mut self, count: usize) {
        self.file.ready.start += count;
    }
}

impl<R: Read> Read for Text<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(buffer)?;
        self.consume(count);
        Ok(count)
    }
}

/// See [`Text::joined`].
pub struct Joined<R> {
    text: Text<R>,
    is_in_line: bool,
}

impl<R: Read> Read for Joined<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.text.read(buffer)?;
            if count > 0 {
                self.is_in_line = buffer[count - 1] != b'\n';
                return Ok(count);
            }
            if buffer.is_empty() || !self.text.next_file()? {
                return Ok(0);
            }
            if std::mem::take(&mut self.is_in_line) {
                buffer[0] = b'\n';
                return Ok(1);
            }
        }
    }
}

/// Where to cut a full block: after its last line, or else before its last character.
fn whole_lines(block: &[u8]) -> usize {
    let last_character = || (block.len() - 4..block.len()).rfind(|at| block[*at] & 0xc0 != 0x80);
    memrchr2(b'\n', b'\r', block).map(|at| at + 1).or_else(last_character).unwrap_or(block.len())
}

/// True if something was replaced.
fn decode_named(decoder: &mut Decoder, bytes: &[u8], is_last: bool, into: &mut Vec<u8>) -> bool {
    into.resize(decoder.max_utf8_buffer_length(bytes.len()).expect("a block is short"), 0);
    let (_, _, written, has_replaced) = decoder.decode_to_utf8(bytes, into, is_last);
    into.truncate(written);
    has_replaced
}

/// True if something was replaced. Blocks have a multiple of four bytes, so none cuts a character.
fn decode_utf32(bytes: &[u8], big_endian: bool, into: &mut Vec<u8>) -> bool {
    let code_of = if big_endian { u32::from_be_bytes } else { u32::from_le_bytes };
    let mut has_replaced = false;
    for unit in bytes.chunks(4) {
        let letter = unit.try_into().ok().map(code_of).and_then(char::from_u32);
        has_replaced |= letter.is_none();
        into.extend_from_slice(
            letter.unwrap_or(char::REPLACEMENT_CHARACTER).encode_utf8(&mut [0; 4]).as_bytes(),
        );
    }
    has_replaced
}
