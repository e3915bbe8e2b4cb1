//! The parameters of the manifest.

use filter::{Failure, Parameters};

pub const NAMES: &[&str] = &[
    "delimiter",
    "header",
    "types",
    "encoding",
    "skip",
    "decimal",
    "quotes",
    "tidy",
    "repeats",
    "unguard",
    "fill",
];

/// Names for characters that are awkward to type in a path.
const DELIMITERS: [(&str, u8); 5] =
    [("comma", b','), ("tab", b'\t'), ("semicolon", b';'), ("pipe", b'|'), ("space", b' ')];

/// What is None is sniffed.
pub struct Options {
    pub delimiter: Option<u8>,
    pub skip: Option<u64>,
    pub decimal_mark: Option<char>,
    pub header: bool,
    pub types: bool,
    pub quotes: Option<bool>,
    pub tidy: bool,
    pub repeats: bool,
    pub unguard: bool,
    pub fill: bool,
}

impl Options {
    pub fn parse(parameters: &Parameters) -> Result<Self, Failure> {
        Ok(Self {
            delimiter: parameters
                .text("delimiter")
                .filter(|text| *text != "auto")
                .map(delimiter)
                .transpose()?,
            skip: parameters.integer("skip")?,
            decimal_mark: match parameters.text("decimal") {
                None => None,
                Some("comma") => Some(','),
                Some("point") => Some('.'),
                Some(other) => {
                    return Err(Failure::parameters(format!(
                        "Parameter decimal is point or comma, not {other:?}"
                    )));
                }
            },
            header: parameters.flag_or("header", true)?,
            types: parameters.flag("types")?,
            quotes: parameters.text("quotes").map(|_| parameters.flag("quotes")).transpose()?,
            tidy: parameters.flag("tidy")?,
            repeats: parameters.flag("repeats")?,
            unguard: parameters.flag_or("unguard", true)?,
            fill: parameters.flag("fill")?,
        })
    }
}

fn delimiter(text: &str) -> Result<u8, Failure> {
    if let Some((_, byte)) = DELIMITERS.iter().find(|(name, _)| name.eq_ignore_ascii_case(text.trim())) {
        return Ok(*byte);
    }
    match text.as_bytes() {
        b"\\t" => Ok(b'\t'),
        [byte] if !b"\"\r\n".contains(byte) => Ok(*byte),
        _ => Err(Failure::parameters(format!(
            "Parameter delimiter is one ASCII character, or auto, comma, tab, semicolon, pipe or space, not {text:?}"
        ))),
    }
}

pub fn delimiter_name(delimiter: u8) -> String {
    let named = DELIMITERS.iter().find(|(_, byte)| *byte == delimiter);
    named.map_or_else(|| delimiter.escape_ascii().to_string(), |(name, _)| name.to_string())
}
