//! Decodes the names of members where the archive does not say how they are encoded.

use std::borrow::Cow;

use encoding_rs::{SHIFT_JIS, WINDOWS_1252};
use filter::{Encoding, Failure, Parameters};

/// The upper half of code page 437, which the Encoding Standard leaves out.
const CP437: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐\
    └┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u{a0}";

/// The encoding of names that are neither UTF-8 nor Japanese.
#[derive(Clone, Copy)]
pub enum Fallback {
    Cp437,
    Named(&'static encoding_rs::Encoding),
}

impl Fallback {
    pub const LATIN: Self = Self::Named(WINDOWS_1252);
}

pub struct Names {
    encoding: Fallback,
    /// The parameter `encoding` has settled it.
    is_given: bool,
    /// Names that were not UTF-8, and how many of them look Japanese.
    legacy: usize,
    japanese: usize,
    is_shift_jis_possible: bool,
}

impl Names {
    pub fn new(parameters: &Parameters, fallback: Fallback) -> Result<Self, Failure> {
        let label = parameters.text("encoding").unwrap_or("auto").to_ascii_lowercase();
        let given = match label.as_str() {
            "auto" => None,
            "cp437" | "ibm437" | "437" => Some(Fallback::Cp437),
            _ => match Encoding::given(parameters) {
                Ok(Encoding::Named(encoding)) => Some(Fallback::Named(encoding)),
                _ => {
                    return Err(Failure::parameters(format!(
                        "Parameter encoding is auto, or a name like cp437, shift_jis, gbk, euc-kr or cp866, not {label:?}"
                    )));
                }
            },
        };
        let encoding = given.unwrap_or(fallback);
        Ok(Self { encoding, is_given: given.is_some(), legacy: 0, japanese: 0, is_shift_jis_possible: true })
    }

    /// Counts a name as evidence. The more names come before the first `decode`, the better the guess.
    pub fn observe(&mut self, name: &[u8]) {
        if self.is_given || str::from_utf8(name).is_ok() {
            return;
        }
        self.legacy += 1;
        let text = SHIFT_JIS.decode_without_bom_handling_and_without_replacement(name).unwrap_or_default();
        self.is_shift_jis_possible &= !text.is_empty();
        self.japanese += usize::from(looks_japanese(&text));
    }

    pub fn decode<'a>(&self, name: &'a [u8]) -> Cow<'a, str> {
        match (str::from_utf8(name), self.guess()) {
            (Ok(text), _) if !self.is_given || text.is_ascii() => text.into(),
            (_, Fallback::Named(encoding)) => encoding.decode_without_bom_handling(name).0,
            (_, Fallback::Cp437) => {
                let upper = |byte: u8| CP437.chars().nth(usize::from(byte.checked_sub(128)?));
                name.iter().map(|&byte| upper(byte).unwrap_or(byte.into())).collect()
            }
        }
    }

    /// Tells the user of a guess.
    pub fn note(&self) {
        if self.legacy > 0 {
            let name = match self.guess() {
                Fallback::Cp437 => "CP437",
                Fallback::Named(encoding) => encoding.name(),
            };
            eprintln!("Names that are not UTF-8 were read as {name}; encoding=NAME chooses another encoding");
        }
    }

    fn guess(&self) -> Fallback {
        let is_japanese = self.is_shift_jis_possible && self.japanese * 2 >= self.legacy.max(1);
        if is_japanese { Fallback::Named(SHIFT_JIS) } else { self.encoding }
    }
}

/// An accented letter and its neighbour can pass for one kanji. Two in a row hardly occur by chance, whereas Chinese,
/// Korean and Russian names give half-width katakana.
fn looks_japanese(text: &str) -> bool {
    let is_wide =
        |char| matches!(char, '\u{3000}'..='\u{30ff}' | '\u{4e00}'..='\u{9fff}' | '\u{ff01}'..='\u{ff5e}');
    let has_pair =
        text.chars().zip(text.chars().skip(1)).any(|(left, right)| is_wide(left) && is_wide(right));
    has_pair && !text.chars().any(|char| matches!(char, '\u{ff61}'..='\u{ff9f}' | '\u{e000}'..='\u{f8ff}'))
}
