//! The strings of a PDF that are text without a font, such as the values of form fields.

/// PDFDocEncoding from 0x80 to 0xA0. Above, it is Latin-1.
const SIGNS: &str = "•†‡…—–ƒ⁄‹›−‰„“”‘’‚™ﬁﬂŁŒŠŸŽıłœšž\u{fffd}€";

pub fn decode(bytes: &[u8]) -> String {
    match bytes {
        [0xfe, 0xff, units @ ..] => String::from_utf16_lossy(&Vec::from_iter(
            units.as_chunks().0.iter().map(|unit| u16::from_be_bytes(*unit)),
        )),
        [0xef, 0xbb, 0xbf, text @ ..] => String::from_utf8_lossy(text).into(),
        _ => bytes.iter().map(|byte| sign(*byte).unwrap_or(char::from(*byte))).collect(),
    }
}

fn sign(byte: u8) -> Option<char> {
    SIGNS.chars().nth(byte.checked_sub(0x80)?.into())
}
