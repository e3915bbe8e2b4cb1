//! The type of a scalar, by the core schema of YAML 1.2.

use data::{Value, decimal};
use saphyr_parser::{ScalarStyle, Tag};

pub fn resolve(text: &str, style: ScalarStyle, tag: Option<&Tag>, line: usize, notes: &mut Notes) -> Value {
    let is_typed = match tag {
        Some(tag) => tag.is_yaml_core_schema() && matches!(&*tag.suffix, "null" | "bool" | "int" | "float"),
        None => style == ScalarStyle::Plain,
    };
    if !is_typed {
        return text.into();
    }
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    if matches!(unsigned, ".inf" | ".Inf" | ".INF" | ".nan" | ".NaN" | ".NAN") {
        notes.line(line, "has .inf or .nan, which JSON cannot show: it became a string");
    } else if unsigned.len() > 1
        && unsigned.starts_with('0')
        && unsigned.bytes().all(|byte| byte.is_ascii_digit())
    {
        notes.line(
            line,
            "has a number with a leading zero, read as decimal; write 0o644 for octal, or quote it for text",
        );
    }
    plain(text)
}

/// The value of a scalar without quotes or tag.
pub fn plain(text: &str) -> Value {
    let in_base = |prefix, base| {
        let digits = text.strip_prefix(prefix).filter(|digits| !digits.starts_with('+'))?;
        decimal(&u128::from_str_radix(digits, base).ok()?.to_string())
    };
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => true.into(),
        "false" | "False" | "FALSE" => false.into(),
        _ => decimal(text)
            .or_else(|| in_base("0x", 16))
            .or_else(|| in_base("0o", 8))
            .unwrap_or_else(|| text.into()),
    }
}

/// Prints each kind of note once, for the first line that it applies to.
#[derive(Default)]
pub struct Notes(Vec<&'static str>);

impl Notes {
    pub fn line(&mut self, line: usize, predicate: &'static str) {
        if !self.0.contains(&predicate) {
            self.0.push(predicate);
            // In a save, the notes would bury the reason for a refusal.
            if std::env::var_os("LUX9_INVERSE").is_none() {
                eprintln!("Line {line} {predicate}");
            }
        }
    }
}
