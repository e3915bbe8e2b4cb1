//! YAML 1.2 to JSON: one value for each document.

#[path = "../../inverse/additions.rs"]
mod additions;
mod document;
#[path = "../../inverse/edit.rs"]
mod edit;
#[path = "../../inverse/edited_json.rs"]
mod edited_json;
mod inverse;
mod json_text;
#[path = "../../inverse/pairing.rs"]
mod pairing;
mod scalar;
#[path = "../../inverse/text.rs"]
mod text;

use std::io::Write;
use std::process::ExitCode;

use data::each_text;

fn main() -> ExitCode {
    filter::run(&["compact", "encoding", "strip"], |parameters, input, output| {
        if let Some(edit) = edit::Edit::asked()? {
            return inverse::save(parameters, &edit, input, output);
        }
        let compact = parameters.flag("compact")?;
        let strips = parameters.flag("strip")?;
        each_text(parameters, input, |text| {
            Ok(output.write_all(json_text::json_text(&text, compact, strips)?.as_bytes())?)
        })
    })
}
