//! Compresses an edited view again.

use std::fs::File;
use std::io::{self, BufReader, Read, Write};

use filter::{BUFFER_BYTES, Failure, Output, fill};
use flate2::bufread::{GzDecoder, MultiGzDecoder};
use flate2::{Compression, GzBuilder};

use crate::edit::Edit;

/// Writes one member with the header of the source's first. An unchanged view gives the source back.
pub fn save(edit: &Edit, input: &File, output: &mut Output) -> Result<(), Failure> {
    let source = || BufReader::with_capacity(BUFFER_BYTES, edit.source(input));
    if are_equal(MultiGzDecoder::new(source()), edit.view(input))? {
        io::copy(&mut source(), output)?;
        return Ok(());
    }
    let mut builder = GzBuilder::new();
    if let Some(header) = GzDecoder::new(source()).header() {
        builder = builder.mtime(header.mtime()).operating_system(header.operating_system());
        match header.extra() {
            Some([b'B', b'C', ..] | [b'R', b'A', ..]) => {
                return Err(Failure::input(
                    "The source has the blocks of bgzip or dictzip, which a save would lose: compress it with that program",
                ));
            }
            Some(extra) => builder = builder.extra(extra),
            None => {}
        }
        if let Some(name) = header.filename() {
            builder = builder.filename(name);
        }
        if let Some(comment) = header.comment() {
            builder = builder.comment(comment);
        }
    }
    let mut encoder = builder.write(output, Compression::default());
    let (mut view, mut buffer) = (edit.view(input), vec![0; BUFFER_BYTES]);
    // Always in full buffers, as the result depends on how the input is cut.
    while let count @ 1.. = fill(&mut view, &mut buffer)? {
        encoder.write_all(&buffer[..count])?;
    }
    encoder.finish()?;
    Ok(())
}

fn are_equal(mut old: impl Read, mut new: impl Read) -> io::Result<bool> {
    let (mut left, mut right) = (vec![0; BUFFER_BYTES], vec![0; BUFFER_BYTES]);
    loop {
        // The view was made from this source, so an error can only be the zeros after its last member.
        let count = old.read(&mut left).unwrap_or(0);
        let filled = fill(&mut new, &mut right[..count.max(1)])?;
        if count == 0 || left[..count] != right[..filled] {
            return Ok(count == 0 && filled == 0);
        }
    }
}
