//! Which encoding a file has, by its first bytes or by the parameter `encoding`.

use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE};
use legacy::Page;

use crate::{Failure, Parameters};

/// How much of a file's start decides what it is.
const HEAD_BYTES: usize = 4096;

#[derive(Clone, Copy, PartialEq)]
pub enum Encoding {
    /// Not known: UTF-8 unless the file shows otherwise.
    Auto,
    /// Nothing is sniffed or decoded.
    Bytes,
    Named(&'static encoding_rs::Encoding),
    /// A code page of DOS, such as that of Excel's "CSV (MS-DOS)".
    Dos(Page),
    /// The Encoding Standard leaves it out, but PowerShell and iconv write it.
    Utf32 {
        big_endian: bool,
    },
}

impl Encoding {
    /// The parameter `encoding`: auto, bytes, a code page of DOS, or a label of <https://encoding.spec.whatwg.org/#names-and-labels>.
    pub fn given(parameters: &Parameters) -> Result<Self, Failure> {
        let written = parameters.text("encoding").unwrap_or("auto");
        let lower = written.trim().to_ascii_lowercase();
        // People also type the names that Python and iconv have.
        let label = match lower.replace(['-', '_'], "").as_str() {
            "auto" => return Ok(Self::Auto),
            "bytes" => return Ok(Self::Bytes),
            "utf32" | "utf32le" => return Ok(Self::Utf32 { big_endian: false }),
            "utf32be" => return Ok(Self::Utf32 { big_endian: true }),
            "utf16" | "utf16le" => "utf-16le",
            "utf16be" => "utf-16be",
            "utf8sig" => "utf-8",
            "latin1" => "latin1",
            "macroman" => "macintosh",
            "cp932" => "shift_jis",
            _ => &lower,
        };
        let named = encoding_rs::Encoding::for_label_no_replacement(label.as_bytes()).map(Self::Named);
        named.or_else(|| Page::dos(label).map(Self::Dos)).ok_or_else(|| {
            Failure::parameters(format!(
                "Parameter encoding is auto, bytes, or a name like utf-8, utf-16le, windows-1250, cp850, macintosh or shift_jis, not {written:?}"
            ))
        })
    }

    /// What a byte order mark says, and the length of the mark.
    pub(crate) fn marked(bytes: &[u8]) -> Option<(Self, usize)> {
        match bytes {
            [0xef, 0xbb, 0xbf, ..] => Some((Self::Named(UTF_8), 3)),
            [0xff, 0xfe, 0, 0, ..] => Some((Self::Utf32 { big_endian: false }, 4)),
            [0, 0, 0xfe, 0xff, ..] => Some((Self::Utf32 { big_endian: true }, 4)),
            [0xff, 0xfe, ..] => Some((Self::Named(UTF_16LE), 2)),
            [0xfe, 0xff, ..] => Some((Self::Named(UTF_16BE), 2)),
            _ => None,
        }
    }
}

/// UTF-16 without a mark has zero bytes, no control characters, and mostly letters of the alphabets up to Arabic.
pub fn unmarked_utf16(bytes: &[u8]) -> Option<&'static encoding_rs::Encoding> {
    let (units, odd) = head(bytes).as_chunks::<2>();
    if units.len() < 2 || !odd.is_empty() || !head(bytes).contains(&0) {
        return None;
    }
    let fits = |unit_of: fn([u8; 2]) -> u16| {
        let mut units = units.iter().copied().map(unit_of);
        units.clone().filter(|unit| *unit < 0x700).count() * 2 > units.len()
            && !units.any(|unit| u8::try_from(unit).is_ok_and(is_control))
    };
    if fits(u16::from_le_bytes) { Some(UTF_16LE) } else { fits(u16::from_be_bytes).then_some(UTF_16BE) }
}

/// What a file is that people take for text, and what to do with it.
pub fn container(bytes: &[u8]) -> Option<&'static str> {
    Some(match bytes {
        [0x1f, 0x8b, 8, ..] => "compressed with gzip: put gunzip first in the pipeline",
        [b'P', b'K', 3, 4, ..] => "a zip archive, as .xlsx and .ods files are: unpack it, or save it as text",
        [0xd0, 0xcf, 0x11, 0xe0, ..] => "an Office document, as .xls files are: save it as text",
        [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => "compressed with xz: unpack it with xz -d",
        [0x28, 0xb5, 0x2f, 0xfd, ..] => "compressed with zstd: unpack it with zstd -d",
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..] => "compressed with bzip2: unpack it with bzip2 -d",
        [b'%', b'P', b'D', b'F', b'-', ..] => "a PDF document: extract its text first",
        _ => return None,
    })
}

pub fn is_binary(bytes: &[u8]) -> bool {
    head(bytes).iter().copied().any(is_control)
}

/// Text has no such byte. Bell, backspace, white space, Ctrl-Z, escape and the separators do occur in it.
fn is_control(byte: u8) -> bool {
    matches!(byte, 0..=6 | 0x0e..=0x19)
}

fn head(bytes: &[u8]) -> &[u8] {
    &bytes[..bytes.len().min(HEAD_BYTES)]
}
