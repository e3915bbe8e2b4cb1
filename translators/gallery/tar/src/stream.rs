//! The bytes of the tar archive, whatever the file is compressed with.

use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom, Write};

use filter::{BUFFER_BYTES, fill};

use crate::gzip::{Gzip, Point};
use crate::header::{RECORD_BYTES, is_header};

/// In a plain archive, most bytes between headers are skipped.
const PLAIN_BUFFER_BYTES: usize = 16 * 1024;

pub struct Stream<'a> {
    source: Source<'a>,
    /// In the uncompressed archive.
    pub position: u64,
    pub file_bytes: u64,
}

enum Source<'a> {
    Plain(BufReader<&'a File>),
    Gzip(BufReader<Gzip<'a>>),
    /// It can only be read from its start.
    Solid(BufReader<Box<dyn Read + 'a>>),
}

impl<'a> Stream<'a> {
    /// Begins at the start of the file, or at a point of a gzip file.
    pub fn open(mut file: &'a File, point: Option<&Point>) -> io::Result<Self> {
        let mut start = [0; RECORD_BYTES];
        fill(&mut file, &mut start)?;
        file.seek(SeekFrom::Start(0))?;
        let packed = || BufReader::with_capacity(BUFFER_BYTES, file);
        let plain = || Source::Plain(BufReader::with_capacity(PLAIN_BUFFER_BYTES, file));
        let solid = |decoder| Source::Solid(BufReader::with_capacity(BUFFER_BYTES, decoder));
        let source = match start {
            // The first member's name may begin like a magic number.
            _ if is_header(&start) => plain(),
            [0x1f, 0x8b, ..] => Source::Gzip(BufReader::with_capacity(BUFFER_BYTES, Gzip::new(file, point)?)),
            // pzstd begins with a skippable frame.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                solid(archive::zstd(packed()))
            }
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => solid(archive::xz(packed())),
            [b'B', b'Z', b'h', ..] => solid(archive::bzip2(packed())),
            _ => plain(),
        };
        let position = if let Source::Gzip(gzip) = &source { gzip.get_ref().output } else { 0 };
        Ok(Self { source, position, file_bytes: file.metadata()?.len() })
    }

    pub fn is_plain(&self) -> bool {
        matches!(self.source, Source::Plain(_))
    }

    pub fn can_restart(&self) -> bool {
        matches!(self.source, Source::Gzip(_))
    }

    /// The text of the nearest point from which a recent offset can be reached; empty for the start.
    pub fn restart_point(&self, offset: u64) -> String {
        let Source::Gzip(gzip) = &self.source else { return String::new() };
        gzip.get_ref().point_before(offset).map(Point::to_text).unwrap_or_default()
    }

    /// `UnexpectedEof` if the archive ends before that offset.
    pub fn skip_to(&mut self, offset: u64) -> io::Result<()> {
        let count = offset.saturating_sub(self.position);
        let Source::Plain(file) = &mut self.source else { return self.copy(count, &mut io::sink()) };
        if offset > self.file_bytes {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        self.position += count;
        file.seek_relative(count as i64)
    }

    pub fn copy(&mut self, mut count: u64, output: &mut impl Write) -> io::Result<()> {
        while count > 0 {
            let reader = self.reader();
            let bytes = reader.fill_buf()?;
            if bytes.is_empty() {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            let length = count.min(bytes.len() as u64);
            output.write_all(&bytes[..length as usize])?;
            reader.consume(length as usize);
            self.position += length;
            count -= length;
        }
        Ok(())
    }

    fn reader(&mut self) -> &mut dyn BufRead {
        match &mut self.source {
            Source::Plain(reader) => reader,
            Source::Gzip(reader) => reader,
            Source::Solid(reader) => reader,
        }
    }
}

impl Read for Stream<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.reader().fill_buf()?.read(buffer)?;
        self.reader().consume(count);
        self.position += count as u64;
        Ok(count)
    }
}
