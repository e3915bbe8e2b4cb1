//! CSV or JSON to a line, bar or scatter chart in SVG.

mod axis;
mod draw;
mod plot;

use std::io::Write;
use std::process::ExitCode;

use data::{Columns, Source, Table, parameter_names};
use filter::{Failure, Parameters};

use plot::{Kind, Plot, Value};

/// More could not be told apart, and would make a picture that browsers are slow to show.
const ROWS_MAX: usize = 200_000;

fn main() -> ExitCode {
    let names = parameter_names(&["kind", "x", "y", "by", "title", "width", "height"]);
    filter::run(&names, |parameters, input, output| {
        let kind = match parameters.text("kind") {
            None | Some("line") => Kind::Line,
            Some("bar") => Kind::Bar,
            Some("scatter") => Kind::Scatter,
            Some(other) => {
                return Err(Failure::parameters(format!(
                    "Parameter kind is line, bar or scatter, not {other:?}"
                )));
            }
        };
        let size = (side(parameters, "width", 800)?, side(parameters, "height", 450)?);
        let files = Source::new(parameters, input)?.tables(ROWS_MAX)?;
        if files.iter().map(Table::height).sum::<usize>() > ROWS_MAX {
            return Err(Failure::input(format!(
                "A chart has at most {ROWS_MAX} rows: group them with sql first"
            )));
        }
        let (mut columns, mut rows) = (Columns::default(), Vec::new());
        for file in &files {
            let places: Vec<usize> = file.names.iter().map(|name| columns.place(name)).collect();
            for row in 0..file.height() {
                let mut cells = vec![Value::default(); columns.names.len()];
                for (at, place) in places.iter().enumerate() {
                    cells[*place] = Value::new(file.cell(row, at), parameters.flag("types")?);
                }
                rows.push(cells);
            }
        }
        let plot = Plot::new(kind, &columns.names, &rows, parameters)?;
        let svg = draw::draw(&plot, parameters.text("title"), size).map_err(Failure::input)?;
        Ok(output.write_all(svg.as_bytes())?)
    })
}

fn side(parameters: &Parameters, name: &str, default: u64) -> Result<u32, Failure> {
    match parameters.integer(name)?.unwrap_or(default) {
        pixels @ 200..=10_000 => Ok(pixels as u32),
        other => Err(Failure::parameters(format!("Parameter {name} is from 200 to 10000, not {other}"))),
    }
}
