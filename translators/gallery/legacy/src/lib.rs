//! Text that is not UTF-8, such as a file from Windows. chardetng, the detector of Firefox, decides its encoding.

use std::collections::BTreeSet;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, WINDOWS_1252};

/// More text would hardly change the answer, and the detector is slow.
pub const EVIDENCE_BYTES: usize = 128 * 1024;
/// The detector's hint is a top-level domain. This one makes it expect windows-1252.
const WESTERN_HINT: &[u8] = b"uk";
/// How many separate samples of a text's words must give the same answer.
const SAMPLES: usize = 6;

/// The encoding of bytes that are known not to be UTF-8, or a message for the user if it is in doubt.
///
/// chardetng does not say how sure it is, and takes a `£` for a Polish `Ł` the more firmly the more rows have one. So its
/// answer counts only if the distinct words confirm it. docs/design/translators.md compares the alternatives.
pub fn detect(bytes: &[u8]) -> Result<&'static Encoding, String> {
    let found = guess(bytes, None);
    let words = distinct_words(bytes);
    let western = guess(&joined(words.iter()), Some(WESTERN_HINT));
    let Some(disputed) = words.iter().find(|word| read(found, word) != read(western, word)) else {
        return Ok(found);
    };
    // The hint rules out the other Latin alphabets, however clear the text is.
    let confirms = |first: usize| {
        let sample = joined(words.iter().skip(first).step_by(SAMPLES));
        let text = read(found, &sample);
        text != read(WINDOWS_1252, &sample) && text == read(guess(&sample, None), &sample)
    };
    if (0..SAMPLES).all(confirms) {
        return Ok(found);
    }
    let example = |encoding: &'static Encoding| {
        let word = format!("{:.40}", read(encoding, disputed).trim());
        format!("encoding={} reads {word:?}", encoding.name().to_lowercase())
    };
    Err(format!(
        "not UTF-8, and the encoding is in doubt: {}, and {}. Add the right parameter, or convert the text to UTF-8",
        example(western),
        example(found)
    ))
}

/// Ends the program with the message of [`detect`], for callers that cannot return an error.
pub fn fail(subject: &str, doubt: &str) -> ! {
    eprintln!("{subject} {doubt}");
    std::process::exit(1)
}

fn guess(bytes: &[u8], hint: Option<&[u8]>) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, false);
    detector.guess(hint, Utf8Detection::Deny)
}

fn read(encoding: &'static Encoding, bytes: &[u8]) -> String {
    encoding.decode_without_bom_handling(bytes).0.into_owned()
}

/// The words beyond ASCII. Each keeps the byte that ends it, which may be the second half of a Japanese or Chinese letter.
fn distinct_words(bytes: &[u8]) -> Vec<&[u8]> {
    let ends_word = |byte: &u8| byte.is_ascii() && !byte.is_ascii_alphabetic();
    let mut seen = BTreeSet::new();
    let words = bytes.split_inclusive(ends_word);
    words.filter(|word| !word.is_ascii() && seen.insert(word.split(ends_word).next())).collect()
}

fn joined<'a>(words: impl Iterator<Item = &'a &'a [u8]>) -> Vec<u8> {
    words.flat_map(|word| b" ".iter().chain(*word)).copied().collect()
}

/// Collects the lines of a file that tell its encoding. Logs and joined files mix UTF-8 with another one.
#[derive(Default)]
pub struct Evidence {
    legacy_lines: Vec<u8>,
    /// Lines with letters beyond ASCII: how many more are UTF-8 than are not.
    utf8_lead: isize,
}

impl Evidence {
    /// `bytes` should end with a line.
    pub fn add(&mut self, bytes: &[u8]) {
        for line in lines(bytes).filter(|line| !line.is_ascii()) {
            if is_mostly_utf8(line) {
                self.utf8_lead += 1;
            } else if !self.is_enough() {
                self.utf8_lead -= 1;
                let start = line.iter().position(|byte| !byte.is_ascii()).unwrap_or(0).saturating_sub(64);
                self.legacy_lines.extend_from_slice(&line[start..line.len().min(start + EVIDENCE_BYTES)]);
            } else {
                return;
            }
        }
    }

    pub fn is_enough(&self) -> bool {
        self.legacy_lines.len() >= EVIDENCE_BYTES
    }

    /// Ends the program if the encoding is in doubt.
    pub fn decide(&self) -> Legacy {
        self.try_decide().unwrap_or_else(|doubt| fail("The input is", &doubt))
    }

    pub fn try_decide(&self) -> Result<Legacy, String> {
        let encoding = detect(&self.legacy_lines)?;
        // A short line in Chinese, Japanese, Korean or Thai is sometimes valid UTF-8 by chance.
        let may_pass = !encoding.is_single_byte() || encoding == encoding_rs::WINDOWS_874;
        Ok(Legacy { encoding, keeps_utf8: !may_pass || self.utf8_lead >= 0 })
    }
}

#[derive(Clone, Copy)]
pub struct Legacy {
    pub encoding: &'static Encoding,
    keeps_utf8: bool,
}

impl Legacy {
    /// Goes line by line. Byte by byte would misread `ß“`, which in windows-1252 happens to be valid UTF-8.
    pub fn decode(self, bytes: &[u8], into: &mut Vec<u8>) {
        let decoded = |bytes| self.encoding.decode_without_bom_handling(bytes).0;
        for line in lines(bytes) {
            if !(self.keeps_utf8 && is_mostly_utf8(line)) {
                into.extend_from_slice(decoded(line).as_bytes());
                continue;
            }
            for chunk in line.utf8_chunks() {
                into.extend_from_slice(chunk.valid().as_bytes());
                into.extend_from_slice(decoded(chunk.invalid()).as_bytes());
            }
        }
    }
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split_inclusive(|byte| matches!(byte, b'\n' | b'\r'))
}

/// Whether it has more valid letters beyond ASCII than bad bytes.
fn is_mostly_utf8(line: &[u8]) -> bool {
    let (mut valid, mut invalid) = (0, 0);
    for chunk in line.utf8_chunks() {
        valid += chunk.valid().bytes().filter(|byte| *byte >= 0xc0).count();
        invalid += usize::from(!chunk.invalid().is_empty());
    }
    valid > invalid
}
