//! Decompresses like `gunzip`: all members, each checked against its CRC and length. Zeros may follow the last, as
//! tapes and block devices leave them, and nothing else may.

#[path = "../../inverse/edit.rs"]
mod edit;
mod inverse;

use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::ExitCode;

use filter::{BUFFER_BYTES, Failure, container, fill};
use flate2::bufread::GzDecoder;

const FIRST_BYTE: u8 = 0x1f;

fn main() -> ExitCode {
    filter::run(&[], |_, input, output| {
        if let Some(edit) = edit::Edit::asked()? {
            return inverse::save(&edit, input, output);
        }
        let mut input = BufReader::with_capacity(BUFFER_BYTES, input);
        match input.fill_buf()?.first() {
            None => {
                return Err(Failure::input("The input is empty, and gzip data begins with the bytes 1f 8b"));
            }
            Some(&FIRST_BYTE) => {}
            Some(_) => {
                let mut start = [0; 8];
                let count = fill(&mut input, &mut start)?;
                let other =
                    container(&start[..count]).map(|what| format!(", but {what}")).unwrap_or_default();
                return Err(Failure::input(format!(
                    "The input does not begin with the bytes 1f 8b: it is not gzip data{other}"
                )));
            }
        }
        loop {
            copy_member(&mut input, output)?;
            match input.fill_buf()?.first() {
                None => return Ok(()),
                Some(&FIRST_BYTE) => {}
                Some(_) => return skip_zeros(&mut input),
            }
        }
    })
}

fn copy_member(input: &mut impl BufRead, output: &mut impl Write) -> Result<(), Failure> {
    let mut member = GzDecoder::new(input);
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        match member.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(count) => output.write_all(&buffer[..count])?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                return Err(Failure::input("The gzip data ends before its last member does"));
            }
            Err(error) => return Err(Failure::input(format!("The gzip data is corrupt: {error}"))),
        }
    }
}

fn skip_zeros(input: &mut impl BufRead) -> Result<(), Failure> {
    loop {
        let bytes = input.fill_buf()?;
        if bytes.iter().any(|byte| *byte != 0) {
            return Err(Failure::input("Something that is not gzip data follows the last member"));
        }
        let count = bytes.len();
        if count == 0 {
            return Ok(());
        }
        input.consume(count);
    }
}
