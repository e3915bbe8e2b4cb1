//! Text that is not UTF-8, such as a file from Windows. chardetng, the detector of Firefox, decides its encoding.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;

/// More text would hardly change the answer, and the detector is slow.
pub const EVIDENCE_BYTES: usize = 128 * 1024;

/// The encoding of bytes that are known not to be UTF-8.
pub fn detect(bytes: &[u8]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, false);
    detector.guess(None, Utf8Detection::Deny)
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

    pub fn decide(&self) -> Legacy {
        let encoding = detect(&self.legacy_lines);
        // A short line in Chinese, Japanese, Korean or Thai is sometimes valid UTF-8 by chance.
        let may_pass = !encoding.is_single_byte() || encoding == encoding_rs::WINDOWS_874;
        Legacy { encoding, keeps_utf8: !may_pass || self.utf8_lead >= 0 }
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
