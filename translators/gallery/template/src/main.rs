//! Fills a Jinja template with CSV or JSON. Values are escaped for HTML unless `escape=none`.

mod checks;

use std::io::{Read, Write};
use std::process::ExitCode;
use std::sync::Arc;

use data::{Form, Source, json_values, parameter_names};
use filter::Failure;
use minijinja::machinery::{CompiledTemplate, TemplateConfig, eval, make_string_output};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::ValueKind;
use minijinja::{AutoEscape, Environment, Error, UndefinedBehavior, Value, escape_formatter};

/// The engine's stack is small, and its own error would not name the template's line.
const RECURSION_MAX: usize = 150;

fn main() -> ExitCode {
    filter::run(&parameter_names(&["text", "escape", "strict"]), |parameters, input, output| {
        let escapes = match parameters.text("escape") {
            None | Some("html") => true,
            Some("none") => false,
            Some(other) => {
                return Err(Failure::parameters(format!("Parameter escape is html or none, not {other:?}")));
            }
        };
        let mut source = Source::new(parameters, input)?;
        let text = match parameters.text("text") {
            Some(text) => text.to_owned(),
            None => first_file(&mut source)?,
        };
        let mut inputs = vec![read_value(&mut source)?];
        while source.next_file()? {
            inputs.push(read_value(&mut source)?);
        }
        let is_strict = parameters.flag_or("strict", true)?;
        let page =
            render(&text, context(inputs), escapes, is_strict).map_err(|error| explain(&error, &text))?;
        Ok(output.write_all(page.as_bytes())?)
    })
}

fn first_file(source: &mut Source<impl Read>) -> Result<String, Failure> {
    let text = source.whole(Ok)?;
    if source.next_file()? {
        return Ok(text);
    }
    Err(Failure::parameters(
        "There is no template: give it as text=…, or as the first file of a recipe, as in from: [page.html.j2, data.json]",
    ))
}

fn render(text: &str, context: Value, escapes: bool, is_strict: bool) -> Result<String, Error> {
    let config = TemplateConfig {
        syntax_config: SyntaxConfig::builder().keep_trailing_newline(true).build()?,
        default_auto_escape: Arc::new(move |_| if escapes { AutoEscape::Html } else { AutoEscape::None }),
    };
    let CompiledTemplate { mut instructions, mut blocks, initial_auto_escape, .. } =
        CompiledTemplate::new("<string>", text, &config)?;
    if is_strict {
        blocks.values_mut().chain([&mut instructions]).for_each(checks::check_operators);
    }
    let environment = environment(escapes, is_strict);
    let mut page = String::new();
    eval(
        &environment,
        &instructions,
        context,
        &blocks,
        &mut make_string_output(&mut page),
        initial_auto_escape,
    )?;
    Ok(page)
}

fn environment(escapes: bool, is_strict: bool) -> Environment<'static> {
    let mut environment = Environment::new();
    checks::add_checks(&mut environment, is_strict);
    environment.set_recursion_limit(RECURSION_MAX);
    environment.set_auto_escape_callback(move |_| if escapes { AutoEscape::Html } else { AutoEscape::None });
    environment.set_undefined_behavior(if is_strict {
        UndefinedBehavior::SemiStrict
    } else {
        UndefinedBehavior::Lenient
    });
    // An empty field or a null is nothing on the page, not the word None.
    environment.set_formatter(
        |output, state, value| if value.is_none() { Ok(()) } else { escape_formatter(output, state, value) },
    );
    environment
}

/// `data` is the first input and `inputs` has all. The keys of objects are variables too, and a later file's win.
fn context(inputs: Vec<Value>) -> Value {
    let mut variables =
        vec![("data".into(), inputs[0].clone()), ("inputs".into(), Value::from(inputs.clone()))];
    for object in inputs.iter().filter(|input| input.kind() == ValueKind::Map) {
        let keys = object.try_iter().into_iter().flatten();
        variables.extend(keys.map(|key| (key.clone(), object.get_item(&key).unwrap_or_default())));
    }
    Value::from_pairs::<_, Value, Value>(variables)
}

/// CSV and JSON Lines are lists.
fn read_value(source: &mut Source<impl Read>) -> Result<Value, Failure> {
    if source.is_json()? {
        let mut values = source.whole(|text| json_values(&text))?;
        return Ok(convert(if values.len() == 1 { values.remove(0) } else { values.into() }));
    }
    let table = source.table(usize::MAX)?;
    let mut is_noted = false;
    let mut value = |row, column| {
        let cell = table.cell(row, column);
        let Some(value) = cell.literal().and_then(|literal| literal.parse().ok()).map(convert) else {
            return if cell.form == Form::Null { ().into() } else { Value::from(cell.text) };
        };
        if !is_noted && value.is_number() && value.to_string() != cell.text {
            is_noted = true;
            eprintln!(
                "A cell like {:.40} is a number, which prints as {value}; types=false keeps all as text",
                cell.text
            );
        }
        value
    };
    let rows = (0..table.height()).map(|row| {
        Value::from_pairs(table.names.iter().enumerate().map(|(at, name)| (name, value(row, at))))
    });
    Ok(rows.collect::<Vec<_>>().into())
}

fn convert(value: data::Value) -> Value {
    match value {
        data::Value::Null => ().into(),
        data::Value::Bool(flag) => flag.into(),
        data::Value::String(text) => text.into(),
        data::Value::Number(number) if let Some(integer) = number.as_i64() => integer.into(),
        data::Value::Number(number) if let Some(integer) = number.as_i128() => integer.into(),
        data::Value::Number(number) if number.is_f64() => number.as_f64().into(),
        data::Value::Number(number) => number.as_str().into(),
        data::Value::Array(items) => items.into_iter().map(convert).collect::<Vec<_>>().into(),
        data::Value::Object(fields) => {
            Value::from_pairs(fields.into_iter().map(|(key, value)| (key, convert(value))))
        }
    }
}

fn explain(error: &Error, text: &str) -> Failure {
    let line = error.line().map(|line| format!(" at line {line}")).unwrap_or_default();
    let code = error.range().and_then(|range| text.get(range)).filter(|code| (1..80).contains(&code.len()));
    let place = code.map(|code| format!(", in {code:?}")).unwrap_or_default();
    let detail = error.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
    let hint = match error.kind() {
        minijinja::ErrorKind::UndefinedError => {
            "; the input is called data, and strict=false prints nothing for a missing value"
        }
        _ => "",
    };
    Failure::input(format!("The template failed{line}{place}: {}{detail}{hint}", error.kind()))
}
