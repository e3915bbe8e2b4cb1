//! TOML for new values.

use data::Value;
use filter::Failure;
use toml::de::DeValue;

pub fn key(name: &str) -> String {
    let is_bare = !name.is_empty()
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
    if is_bare { name.into() } else { string(name) }
}

pub fn dotted(names: &[&str]) -> String {
    names.iter().map(|name| key(name)).collect::<Vec<_>>().join(".")
}

pub fn pair(names: &[&str], value: &Value) -> Result<String, Failure> {
    Ok(format!("{} = {}", dotted(names), inline(value)?))
}

pub fn inline(value: &Value) -> Result<String, Failure> {
    Ok(match value {
        Value::Null => return Err(Failure::input("TOML has no null: remove the key or item instead")),
        Value::String(text) => string(text),
        Value::Array(items) => {
            format!("[{}]", items.iter().map(inline).collect::<Result<Vec<_>, _>>()?.join(", "))
        }
        Value::Object(fields) if !fields.is_empty() => {
            let pairs = fields.iter().map(|(name, value)| pair(&[name], value));
            format!("{{ {} }}", pairs.collect::<Result<Vec<_>, _>>()?.join(", "))
        }
        _ => value.to_string(),
    })
}

/// A scalar with the type, base and quotes of the old one, where those can hold it.
pub fn like(old: &DeValue, written: &str, new: &Value, line_end: &str) -> Option<String> {
    let width = written.replace('_', "").len();
    let text = match (old, new) {
        (DeValue::Float(_), Value::Number(number)) => {
            return number.as_i64().map(|whole| format!("{whole}.0"));
        }
        (DeValue::Integer(old), Value::Number(number)) => match (old.radix(), number.as_u64()?) {
            (16, whole) if written.contains(char::is_uppercase) => format!("{whole:#0width$X}"),
            (16, whole) => format!("{whole:#0width$x}"),
            (8, whole) => format!("{whole:#0width$o}"),
            (2, whole) => format!("{whole:#0width$b}"),
            _ => return None,
        },
        (DeValue::Datetime(_), Value::String(text)) if written.contains(' ') => text.replacen('T', " ", 1),
        (DeValue::Datetime(_) | DeValue::Float(_), Value::String(text)) => text.clone(),
        (DeValue::String(_), Value::String(text)) => {
            let quote = ["'''", "\"\"\"", "'"].into_iter().find(|quote| written.starts_with(quote))?;
            let start = if written[quote.len()..].starts_with(line_end) { line_end } else { "" };
            let text = if quote.starts_with('"') { &text.replace('\\', "\\\\") } else { text };
            format!("{quote}{start}{text}{quote}")
        }
        _ => return None,
    };
    let read = crate::to_json(DeValue::parse(&text).ok()?.into_inner(), &mut false).ok()?;
    (read == *new).then_some(text)
}

fn string(text: &str) -> String {
    Value::from(text).to_string().replace('\x7f', "\\u007f")
}
