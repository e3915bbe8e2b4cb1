//! A gzip reader that can restart in the middle of a stream, as in zlib's examples/zran.c.

use std::collections::VecDeque;
use std::ffi::CStr;
use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom};

use base64::prelude::{BASE64_STANDARD, Engine};
use filter::BUFFER_BYTES;
use libz_rs_sys as z;

const WINDOW_BYTES: usize = 32 * 1024;
/// Values of `windowBits`.
const GZIP: i32 = 31;
const RAW: i32 = -15;
/// Output between two points. It exceeds what a caller buffers, so one of the last two lies before the caller's position.
const SPACING_BYTES: u64 = 2 * BUFFER_BYTES as u64;

/// The start of a deflate block, and the output that the block may refer to.
pub struct Point {
    output: u64,
    input: u64,
    /// Of the byte before `input`, so many belong to the block.
    bits: u8,
    window: Vec<u8>,
}

impl Point {
    pub fn to_text(&self) -> String {
        format!("{} {} {} {}", self.output, self.input, self.bits, BASE64_STANDARD.encode(&self.window))
    }

    pub fn from_text(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        Some(Self {
            output: words.next()?.parse().ok()?,
            input: words.next()?.parse().ok()?,
            bits: words.next()?.parse().ok().filter(|bits| *bits < 8)?,
            window: BASE64_STANDARD.decode(words.next()?).ok()?,
        })
    }
}

pub struct Gzip<'a> {
    file: BufReader<&'a File>,
    /// Boxed, since zlib's state points back at it.
    stream: Box<z::z_stream>,
    input: u64,
    pub output: u64,
    /// After a restart, zlib knows nothing of the member's trailer.
    is_raw: bool,
    is_between_members: bool,
    points: VecDeque<Point>,
}

impl<'a> Gzip<'a> {
    /// Reads from the start of the file, or from a point.
    pub fn new(mut file: &'a File, point: Option<&Point>) -> io::Result<Self> {
        let (input, output) = point.map_or((0, 0), |point| (point.input, point.output));
        file.seek(SeekFrom::Start(input.saturating_sub(1)))?;
        let mut file = BufReader::with_capacity(BUFFER_BYTES, file);
        let mut stream = Box::<z::z_stream>::default();
        let format = if point.is_some() { RAW } else { GZIP };
        // SAFETY: the stream has its default allocator and stays in place, and the window is valid for its length.
        unsafe {
            let code =
                z::inflateInit2_(&mut *stream, format, z::zlibVersion(), size_of::<z::z_stream>() as i32);
            assert_eq!(code, z::Z_OK);
            if let Some(Point { bits, window, .. }) = point {
                let mut before = [0];
                file.read_exact(&mut before)?;
                z::inflatePrime(&mut *stream, i32::from(*bits), i32::from(before[0]) >> (8 - bits));
                z::inflateSetDictionary(&mut *stream, window.as_ptr(), window.len() as _);
            }
        }
        let is_raw = point.is_some();
        Ok(Self { file, stream, input, output, is_raw, is_between_members: false, points: VecDeque::new() })
    }

    /// The last point at or before an offset of the output that the caller has just reached.
    pub fn point_before(&self, offset: u64) -> Option<&Point> {
        self.points.iter().rev().find(|point| point.output <= offset)
    }

    fn add_point(&mut self) {
        let mut window = vec![0; WINDOW_BYTES];
        let mut length = 0;
        // SAFETY: zlib writes at most 32 KiB.
        unsafe { z::inflateGetDictionary(&*self.stream, window.as_mut_ptr(), &mut length) };
        window.truncate(length as usize);
        if self.points.len() == 2 {
            self.points.pop_front();
        }
        let bits = (self.stream.data_type & 7) as u8;
        self.points.push_back(Point { output: self.output, input: self.input, bits, window });
    }

    fn end_member(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.is_raw) {
            self.file.read_exact(&mut [0; 8])?;
        }
        self.is_between_members = true;
        // SAFETY: the stream is initialised.
        unsafe { z::inflateReset2(&mut *self.stream, GZIP) };
        Ok(())
    }
}

impl Read for Gzip<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !buffer.is_empty() {
            let bytes = self.file.fill_buf()?;
            // Like gzip, this ignores padding and other bytes after the last member.
            if self.is_between_members && bytes.first() != Some(&0x1f) {
                break;
            }
            self.is_between_members = false;
            let stream = &mut *self.stream;
            (stream.next_in, stream.avail_in) = (bytes.as_ptr().cast_mut(), bytes.len() as _);
            (stream.next_out, stream.avail_out) = (buffer.as_mut_ptr(), buffer.len() as _);
            // SAFETY: both buffers are valid for the lengths that were just set.
            let code = unsafe { z::inflate(stream, z::Z_BLOCK) };
            let is_at_end = bytes.is_empty();
            let taken = bytes.len() - stream.avail_in as usize;
            let given = buffer.len() - stream.avail_out as usize;
            // zlib.h: 128 at the end of a block or of the header, and 64 in the last block.
            let is_at_block = stream.data_type & 192 == 128;
            self.file.consume(taken);
            self.input += taken as u64;
            self.output += given as u64;
            let is_due = self.output >= self.points.back().map_or(0, |point| point.output) + SPACING_BYTES;
            match code {
                z::Z_STREAM_END => self.end_member()?,
                // An empty block makes no progress either, if its bits were read before.
                z::Z_BUF_ERROR if is_at_end => return Err(ErrorKind::UnexpectedEof.into()),
                z::Z_OK if is_at_block && is_due => self.add_point(),
                z::Z_OK | z::Z_BUF_ERROR => {}
                _ if stream.msg.is_null() => return Err(io::Error::other(format!("zlib's error {code}"))),
                // SAFETY: a message of zlib is a static C string.
                _ => return Err(io::Error::other(unsafe { CStr::from_ptr(stream.msg) }.to_string_lossy())),
            }
            if given > 0 {
                return Ok(given);
            }
        }
        Ok(0)
    }
}
