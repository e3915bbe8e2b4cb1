//! Text that is not UTF-8, such as a file from Windows. chardetng, the detector of Firefox, decides its encoding.

mod detect;
mod garbled;
mod page;

use encoding_rs::Encoding;

pub use detect::detect;
use garbled::garbled_words;
pub use page::Page;

/// More text would hardly change the answer, and the detector is slow.
pub const EVIDENCE_BYTES: usize = 128 * 1024;

/// Ends the program with the message of [`detect`], for callers that cannot return an error.
pub fn fail(subject: &str, doubt: &str) -> ! {
    eprintln!("{subject} {doubt}");
    std::process::exit(1)
}

/// Collects the lines of a file that tell its encoding. Logs and joined files mix UTF-8 with another one.
#[derive(Default)]
pub struct Evidence {
    legacy_lines: Vec<u8>,
    /// Lines with letters beyond ASCII: how many more are UTF-8 than are not.
    utf8_lead: isize,
    has_line_feed: bool,
}

impl Evidence {
    /// `bytes` should end with a line.
    pub fn add(&mut self, bytes: &[u8]) {
        self.has_line_feed |= bytes.contains(&b'\n');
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
        let encoding = detect(&self.legacy_lines, !self.has_line_feed && self.legacy_lines.contains(&b'\r'))?;
        // A short line in Chinese, Japanese, Korean, Thai or DOS Cyrillic is sometimes valid UTF-8 by chance.
        let may_pass =
            !encoding.is_single_byte() || [encoding_rs::WINDOWS_874, encoding_rs::IBM866].contains(&encoding);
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
            if !self.keeps_utf8 || !is_mostly_utf8(line) || self.is_utf8_by_chance(line) {
                into.extend_from_slice(decoded(line).as_bytes());
                continue;
            }
            for chunk in line.utf8_chunks() {
                into.extend_from_slice(chunk.valid().as_bytes());
                into.extend_from_slice(decoded(chunk.invalid()).as_bytes());
            }
        }
    }

    /// As UTF-8 the line has a letter out of place, while in the file's encoding its words are sound: `JOSɒS`, `JOSÉ’S`.
    fn is_utf8_by_chance(self, line: &[u8]) -> bool {
        let text = String::from_utf8_lossy(line);
        let is_damaged = text.contains(char::REPLACEMENT_CHARACTER);
        let is_out_of_place = |(before, one): (char, char)| match one {
            // Archaic Greek, as which the Ukrainian for "no" passes.
            '\u{370}'..'\u{374}' => true,
            // The grave accent and Arabic punctuation do follow Latin letters.
            '\u{300}' | '\u{60c}'..'\u{620}' => is_damaged,
            // All else that takes two bytes, but the usual Latin, Greek and Cyrillic letters.
            '\u{250}'..'\u{386}' | '\u{460}'..'\u{800}' => is_damaged || before.is_ascii_alphabetic(),
            '\u{800}'..'\u{1e00}' | '\u{3000}'..'\u{fe00}' => is_damaged,
            _ => false,
        };
        self.encoding.is_single_byte()
            && " ".chars().chain(text.chars()).zip(text.chars()).any(is_out_of_place)
            && garbled_words(&Page::Named(self.encoding).read(line)) == 0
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
