//! TOML 1.1 to JSON, with keys in the order of the file. Dates and times become strings.

#[path = "../../inverse/additions.rs"]
mod additions;
#[path = "../../inverse/edit.rs"]
mod edit;
#[path = "../../inverse/edited_json.rs"]
mod edited_json;
mod inverse;
#[path = "../../inverse/pairing.rs"]
mod pairing;
#[path = "../../inverse/text.rs"]
mod text;

use std::process::ExitCode;

use data::{Value, decimal, each_text, pasting_hint, write_json};
use filter::Failure;
use toml::de::{DeTable, DeValue};

fn main() -> ExitCode {
    filter::run(&["compact", "encoding"], |parameters, input, output| {
        if let Some(edit) = edit::Edit::asked()? {
            return inverse::save(parameters, &edit, input, output);
        }
        let compact = parameters.flag("compact")?;
        each_text(parameters, input, |text| {
            let mut has_infinite = false;
            let value = to_json(parse(&text)?, &mut has_infinite)?;
            if has_infinite {
                eprintln!("The input has inf or nan, which JSON cannot show: they became strings");
            }
            Ok(write_json(output, &value, compact)?)
        })
    })
}

fn parse(text: &str) -> Result<DeValue<'_>, Failure> {
    Ok(DeValue::Table(DeTable::parse(text).map_err(|error| explain(&error, text))?.into_inner()))
}

/// The parser bounds the depth.
fn to_json(value: DeValue, has_infinite: &mut bool) -> Result<Value, Failure> {
    Ok(match value {
        DeValue::String(text) => text.into(),
        DeValue::Boolean(flag) => flag.into(),
        DeValue::Datetime(time) => time.to_string().into(),
        DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix())
            .map_err(|_| Failure::input(format!("The input is not TOML: {number} is no integer of 64 bits")))?
            .into(),
        DeValue::Float(number) => decimal(number.as_str()).unwrap_or_else(|| {
            *has_infinite = true;
            number.as_str().into()
        }),
        DeValue::Array(items) => items
            .into_iter()
            .map(|item| to_json(item.into_inner(), has_infinite))
            .collect::<Result<_, _>>()?,
        DeValue::Table(fields) => fields
            .into_iter()
            .map(|(key, value)| Ok((key.into_inner(), to_json(value.into_inner(), has_infinite)?)))
            .collect::<Result<_, Failure>>()?,
    })
}

fn explain(error: &toml::de::Error, text: &str) -> Failure {
    let Some(span) = error.span() else {
        return Failure::input(format!("The input is not TOML: {}", error.message()));
    };
    let before = &text[..text.floor_char_boundary(span.start)];
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|letter| *letter != '\n').count() + 1;
    let (cause, hint) = (error.message(), pasting_hint(text, line));
    Failure::input(format!("The input is not TOML: line {line}, column {column}: {cause}{hint}"))
}
