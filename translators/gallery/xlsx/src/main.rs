//! A workbook as a folder with a CSV file for each sheet.

mod cell_text;
mod sheet;

use std::fs::File;
use std::io::{BufReader, Seek};
use std::process::ExitCode;

use calamine::{Reader, SheetType, Xlsx, XlsxError};
use data::CsvWriter;
use filter::{Failure, fill};
use tree::{Member, file_name};

use sheet::Sheet;

pub type Workbook<'a> = Xlsx<BufReader<&'a mut File>>;

fn main() -> ExitCode {
    tree::run(
        &["formulas", "fill", "guard"],
        |_, input, output| {
            let workbook = open(input)?;
            for sheet in workbook.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet) {
                let path = format!("{}.csv", file_name(&sheet.name));
                Member { path: &path, key: &sheet.name, ..Member::default() }.write(output)?;
            }
            Ok(())
        },
        |parameters, input, wanted, output| {
            let sheet = Sheet::read(&mut open(input)?, &wanted.key, parameters.flag("formulas")?)?;
            sheet.write(CsvWriter::new(output, parameters.flag("guard")?), parameters.flag("fill")?)
        },
    )
}

fn open(input: &mut File) -> Result<Workbook<'_>, Failure> {
    let mut start = [0; 64];
    let count = fill(input, &mut start)?;
    input.rewind()?;
    Xlsx::new(BufReader::new(input)).map_err(|error| {
        Failure::input(match (error, &start[..count]) {
            (XlsxError::Password, _) => "The workbook is encrypted: save it without a password".into(),
            (_, [0xd0, 0xcf, 0x11, 0xe0, ..]) => {
                "The input is an old Office file, as .xls files are: save it as .xlsx".into()
            }
            (_, start) if start.get(30..38) == Some(b"mimetype") => {
                "The input is an OpenDocument file, as .ods files are: save it as .xlsx".into()
            }
            (XlsxError::Zip(error), [b'P', b'K', ..]) => {
                format!("The workbook is cut off or damaged: {error}")
            }
            (error, [b'P', b'K', ..]) => {
                format!("The input is a zip archive, but no .xlsx workbook or a damaged one: {error}")
            }
            _ => "The input is no .xlsx workbook: it does not begin with PK".to_owned(),
        })
    })
}
