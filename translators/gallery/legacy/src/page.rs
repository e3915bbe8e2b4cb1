use encoding_rs::Encoding;
use oem_cp::code_table::DECODING_TABLE_CP_MAP;

/// An encoding of the Encoding Standard, or a code page of DOS, which the standard leaves out.
#[derive(Clone, Copy, PartialEq)]
pub enum Page {
    Named(&'static Encoding),
    Dos(u16),
}

impl Page {
    /// The code page of DOS with a label in lower case, such as `cp850`, `ibm437` or `852`.
    pub fn dos(label: &str) -> Option<Self> {
        let number = label.trim_start_matches("cp").trim_start_matches("ibm").parse().ok()?;
        DECODING_TABLE_CP_MAP.contains_key(&number).then_some(Self::Dos(number))
    }

    pub fn name(self) -> String {
        match self {
            Self::Named(encoding) => encoding.name().into(),
            Self::Dos(number) => format!("CP{number}"),
        }
    }

    pub fn read(self, bytes: &[u8]) -> String {
        match self {
            Self::Named(encoding) => encoding.decode_without_bom_handling(bytes).0.into_owned(),
            Self::Dos(number) => DECODING_TABLE_CP_MAP[&number].decode_string_lossy(bytes),
        }
    }
}
