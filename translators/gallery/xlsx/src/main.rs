//! A workbook as a folder with a CSV file for each sheet.

mod cell_text;
mod cells;
mod format;
mod package;
mod reference;
mod sheet;
mod workbook;

use std::fs::File;
use std::process::ExitCode;

use data::CsvWriter;
use filter::{Failure, fill, read_all};
use tree::{Member, file_name};

use cells::Formulas;
use package::Package;
use sheet::Sheet;
use workbook::Workbook;

fn main() -> ExitCode {
    tree::run(
        &["formulas", "stored", "fill", "guard"],
        |_, input, output| {
            for (name, _) in open(input)?.sheets {
                let path = format!("{}.csv", file_name(&name));
                Member { path: &path, key: &name, ..Member::default() }.write(output)?;
            }
            Ok(())
        },
        |parameters, input, wanted, output| {
            let formulas = match (parameters.flag("formulas")?, parameters.flag("stored")?) {
                (true, _) => Formulas::Text,
                (false, true) => Formulas::Stored,
                (false, false) => Formulas::Computed,
            };
            let sheet = Sheet::read(&open(input)?, &wanted.key, formulas)?;
            sheet.write(CsvWriter::new(output, parameters.flag("guard")?), parameters.flag("fill")?)
        },
    )
}

fn open(input: &mut File) -> Result<Workbook<'_>, Failure> {
    let mut start = [0; 64];
    fill(input, &mut start)?;
    if start.starts_with(&[0xd0, 0xcf, 0x11, 0xe0]) {
        // An encrypted workbook is a stream of this name in the old container.
        let name: Vec<u8> = "EncryptedPackage".encode_utf16().flat_map(u16::to_le_bytes).collect();
        return Err(Failure::input(if read_all(input)?.windows(name.len()).any(|window| window == name) {
            "The workbook is encrypted: save it without a password"
        } else {
            "The input is an old Office file, as .xls files are: save it as .xlsx"
        }));
    }
    let package = Package::open(input).map_err(|error| {
        Failure::input(match start {
            [b'P', b'K', ..] => format!("The workbook is cut off or damaged: {error}"),
            _ => "The input is no .xlsx workbook: it does not begin with PK".into(),
        })
    })?;
    Workbook::open(package).map_err(|error| {
        Failure::input(match &start[30..38] {
            b"mimetype" => "The input is an OpenDocument file, as .ods files are: save it as .xlsx".into(),
            _ => format!("The input is a zip archive, but no .xlsx workbook or a damaged one: {error}"),
        })
    })
}
