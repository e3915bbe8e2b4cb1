//! Text that is written back in the encoding that it came in.

use filter::Failure;

/// The edited view as text, without the byte order mark that some editors add.
pub fn edited_text(bytes: &[u8]) -> Result<&str, Failure> {
    let text = str::from_utf8(bytes).map_err(|error| {
        Failure::input(format!("The edited text is not UTF-8 at byte {}", error.valid_up_to()))
    })?;
    Ok(text.trim_start_matches('\u{feff}'))
}

/// `new` in the encoding of `source`, whose text is `old`. An encoding counts only if it gives the source back.
pub fn encode_like(source: &[u8], old: &str, new: &str) -> Result<Vec<u8>, Failure> {
    let encoders: [fn(&str) -> Vec<u8>; 3] = [
        |text| text.into(),
        |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for encode in encoders {
        for mark in ["", "\u{feff}"] {
            if source.strip_prefix(&encode(mark)[..]).is_some_and(|rest| rest == encode(old)) {
                return Ok([encode(mark), encode(new)].concat());
            }
        }
    }
    Err(Failure::input(
        "The source is neither UTF-8 nor UTF-16, and cannot be written back: convert it with iconv",
    ))
}
