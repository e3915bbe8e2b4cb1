//! Shows a tar archive as a folder. The node reads the members of a plain archive itself, and those of a compressed
//! one in blocks. A key is `START END POINT`: a range of the uncompressed archive, and where to begin unpacking.

mod blocks;
mod gzip;
mod header;
mod stream;

use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::process::ExitCode;

use archive::{Names, check_expansion};
use filter::{BUFFER_BYTES, Failure, Output, Parameters};
use tree::{Kind, Member, Wanted};

use blocks::{Blocks, block_bytes};
use gzip::Point;
use header::{Header, RECORD_BYTES, read_header};
use stream::Stream;

fn main() -> ExitCode {
    tree::run(&["encoding", "ratio", "partial"], list, read)
}

fn list(parameters: &Parameters, input: &mut File, output: &mut Output) -> Result<(), Failure> {
    let input = &*input;
    let mut listing = Listing {
        input,
        stream: Stream::open(input, None)?,
        names: Names::new(parameters, false)?,
        blocks: Blocks::default(),
        members: 0,
        special: 0,
    };
    match listing.add_all(parameters, output) {
        Err(Failure::Input(reason)) if parameters.flag("partial")? => eprintln!("{reason}"),
        Err(Failure::Input(reason)) if listing.members > 0 => {
            return Err(Failure::input(format!(
                "{reason}. With partial=true, the members before that are shown"
            )));
        }
        listed => listed?,
    }
    listing.names.note();
    if listing.special > 0 {
        eprintln!("Devices and pipes are left out; there are {}", listing.special);
    }
    Ok(listing.blocks.flush(output)?)
}

struct Listing<'a> {
    input: &'a File,
    stream: Stream<'a>,
    names: Names,
    blocks: Blocks,
    members: usize,
    special: usize,
}

impl Listing<'_> {
    fn add_all(&mut self, parameters: &Parameters, output: &mut Output) -> Result<(), Failure> {
        loop {
            let start = self.stream.position;
            let Some(header) = read_header(&mut self.stream).map_err(damaged)? else { break };
            if header.kind == b'M' {
                return Err(Failure::input(
                    "This is a later volume of a multi-volume tar archive: unpack all with tar -M",
                ));
            }
            if !self.stream.is_plain() {
                check_expansion(parameters, self.stream.file_bytes, header.end)?;
            }
            if self.names.awaits_evidence(&header.path) {
                self.observe_names(parameters)?;
            }
            self.add(&header, start, output)?;
            self.stream.skip_to(header.end.next_multiple_of(RECORD_BYTES as u64)).map_err(damaged)?;
        }
        // The compressor's checksum comes after the padding.
        let mut padding = vec![0; BUFFER_BYTES];
        while !self.stream.is_plain() && self.stream.read(&mut padding).map_err(damaged)? > 0 {
            check_expansion(parameters, self.stream.file_bytes, self.stream.position)?;
        }
        Ok(())
    }

    /// One name tells little about its encoding, so this reads the headers once more. The listing reports any damage.
    fn observe_names(&mut self, parameters: &Parameters) -> io::Result<()> {
        let position = self.input.stream_position()?;
        self.input.rewind()?;
        let mut stream = Stream::open(self.input, None)?;
        while let Ok(Some(header)) = read_header(&mut stream) {
            self.names.observe(&header.path);
            let is_bomb =
                !stream.is_plain() && check_expansion(parameters, stream.file_bytes, header.end).is_err();
            if is_bomb || stream.skip_to(header.end.next_multiple_of(RECORD_BYTES as u64)).is_err() {
                break;
            }
        }
        self.input.seek(SeekFrom::Start(position)).map(drop)
    }

    /// `start` is the offset of the member's first header.
    fn add(&mut self, header: &Header, start: u64, output: &mut Output) -> Result<(), Failure> {
        let (path, target) = (self.names.decode(&header.path), self.names.decode(&header.target));
        let named = Member { path: &path, mtime: Some(header.mtime), ..Member::default() };
        let executable = header.mode & 0o111 != 0;
        let at = self.stream.position;
        let size = header.real_size.unwrap_or(header.end - at);
        // A member with a run of its own can be read while it is unpacked.
        let is_large = !self.stream.is_plain() && size > block_bytes(&self.stream, at);
        let key;
        let member = match header.kind {
            b'1' => Member { kind: Kind::Hardlink(&target), ..named },
            b'2' => Member { kind: Kind::Symlink(&target), ..named },
            b'3' | b'4' | b'6' => {
                self.special += 1;
                return Ok(());
            }
            // A global pax header, and the label of a volume.
            b'g' | b'V' => return Ok(()),
            b'5' | b'D' => Member { kind: Kind::Directory, ..named },
            _ if is_large || header.real_size.is_some() => {
                key = format!("{start} {} {}", header.end, self.stream.restart_point(start));
                self.stream.skip_to(header.end).map_err(damaged)?;
                Member { size: Some(size), executable, key: &key, ..named }
            }
            _ if self.stream.is_plain() && header.end > self.stream.file_bytes => {
                return Err(damaged(ErrorKind::UnexpectedEof.into()));
            }
            _ => Member { size: Some(size), executable, at: Some(at), ..named },
        };
        self.blocks.add(&mut self.stream, member, output).map_err(damaged)?;
        self.members += 1;
        Ok(())
    }
}

fn read(
    parameters: &Parameters,
    input: &mut File,
    wanted: &Wanted,
    output: &mut Output,
) -> Result<(), Failure> {
    let [start, end] = wanted.numbers()?;
    let point = wanted.key.splitn(3, ' ').nth(2).and_then(Point::from_text);
    let mut stream = Stream::open(input, point.as_ref())?;
    stream.skip_to(start).map_err(damaged)?;
    if wanted.path.is_empty() {
        return stream.copy(end.saturating_sub(start), output).map_err(damaged);
    }
    let header = read_header(&mut stream).map_err(damaged)?.unwrap_or_default();
    let Some(size) = header.real_size else {
        return stream.copy(header.end.saturating_sub(stream.position), output).map_err(damaged);
    };
    check_expansion(parameters, stream.file_bytes, size)?;
    expand_sparse(&mut stream, &header, size, output).map_err(damaged)
}

fn expand_sparse(stream: &mut Stream, header: &Header, size: u64, output: &mut Output) -> io::Result<()> {
    let mut written = 0;
    for &[offset, length] in header.map.as_chunks().0.iter().chain([&[size, 0]]) {
        if offset < written
            || offset.saturating_add(length) > size
            || length > header.end.saturating_sub(stream.position)
        {
            return Err(io::Error::other("the map of a sparse file does not fit its data"));
        }
        io::copy(&mut io::repeat(0).take(offset - written), output)?;
        stream.copy(length, output)?;
        written = offset + length;
    }
    Ok(())
}

fn damaged(error: io::Error) -> Failure {
    match error.kind() {
        ErrorKind::Unsupported => Failure::input(error),
        ErrorKind::UnexpectedEof => {
            Failure::input("The tar archive is truncated, or is the first of several parts")
        }
        _ => Failure::input(format!("The tar archive is corrupt: {error}")),
    }
}
