//! YAML 1.2 to JSON: one value for each document.

#[path = "../../inverse/additions.rs"]
mod additions;
mod document;
#[path = "../../inverse/edit.rs"]
mod edit;
#[path = "../../inverse/edited_json.rs"]
mod edited_json;
mod inverse;
#[path = "../../inverse/pairing.rs"]
mod pairing;
mod scalar;
#[path = "../../inverse/text.rs"]
mod text;

use std::process::ExitCode;

use data::{Value, each_text, write_json};

fn main() -> ExitCode {
    filter::run(&["compact", "encoding"], |parameters, input, output| {
        if let Some(edit) = edit::Edit::asked()? {
            return inverse::save(parameters, &edit, input, output);
        }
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
