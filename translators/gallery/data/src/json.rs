//! Strings and numbers as JSON has them.

use std::io::{self, Write};

/// The text must be UTF-8.
pub fn write_string(output: &mut impl Write, text: &[u8]) -> io::Result<()> {
    output.write_all(b"\"")?;
    let mut rest = text;
    while let Some(at) = rest.iter().position(|byte| is_escaped(*byte)) {
        output.write_all(&rest[..at])?;
        match rest[at] {
            b'"' => output.write_all(b"\\\"")?,
            b'\\' => output.write_all(b"\\\\")?,
            b'\n' => output.write_all(b"\\n")?,
            b'\r' => output.write_all(b"\\r")?,
            b'\t' => output.write_all(b"\\t")?,
            control => write!(output, "\\u{control:04x}")?,
        }
        rest = &rest[at + 1..];
    }
    output.write_all(rest)?;
    output.write_all(b"\"")
}

/// Looks at every byte, so that the compiler can use vectors.
pub fn needs_escapes(text: &[u8]) -> bool {
    text.iter().fold(false, |found, byte| found | is_escaped(*byte))
}

fn is_escaped(byte: u8) -> bool {
    (byte < b' ') | (byte == b'"') | (byte == b'\\')
}

/// Whether the bytes are a number in JSON's own grammar, so that they can be copied as they are and lose no digit.
/// `007` and `+1` are none: they are more likely names for something.
pub fn is_number(bytes: &[u8]) -> bool {
    let unsigned = bytes.strip_prefix(b"-").unwrap_or(bytes);
    let (whole, rest) = digits(unsigned);
    if whole.is_empty() || (whole.len() > 1 && whole[0] == b'0') {
        return false;
    }
    let rest = match rest.split_first() {
        Some((b'.', fraction)) => match digits(fraction) {
            ([], _) => return false,
            (_, rest) => rest,
        },
        _ => rest,
    };
    match rest.split_first() {
        None => true,
        Some((b'e' | b'E', exponent)) => {
            let exponent = match exponent {
                [b'+' | b'-', digits @ ..] => digits,
                _ => exponent,
            };
            matches!(digits(exponent), ([_, ..], []))
        }
        Some(_) => false,
    }
}

fn digits(bytes: &[u8]) -> (&[u8], &[u8]) {
    bytes.split_at(bytes.iter().take_while(|byte| byte.is_ascii_digit()).count())
}

#[cfg(test)]
mod tests {
    use super::is_number;

    #[test]
    fn is_number_follows_the_grammar_of_json() {
        for number in ["0", "-0", "10", "1.5", "-1.50e+10", "1E5", "0.0e-0"] {
            assert!(is_number(number.as_bytes()), "{number}");
        }
        for other in ["", "-", "+1", "01", ".5", "1.", "1e", "1e+", " 1", "1 ", "0x1", "1,5", "NaN", "1.5.6"]
        {
            assert!(!is_number(other.as_bytes()), "{other}");
        }
    }
}
