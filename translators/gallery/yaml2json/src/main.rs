//! YAML 1.2 to JSON: one value for each document.

mod document;
mod scalar;

use std::process::ExitCode;

use data::{Value, each_text, write_json};

fn main() -> ExitCode {
    filter::run(&["compact", "encoding"], |parameters, input, output| {
        let compact = parameters.flag("compact")?;
        each_text(parameters, input, |text| {
            let documents = document::parse(&text)?;
            if documents.is_empty() {
                write_json(output, &Value::Null, compact)?;
            }
            for root in documents {
                write_json(output, &root.to_json()?, compact)?;
            }
            Ok(())
        })
    })
}
