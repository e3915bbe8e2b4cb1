//! Decompressors as readers. Each reads all concatenated streams, and gives `UnexpectedEof` for a truncated one.

use std::io::{self, BufRead, ErrorKind, Read};

use zstd_safe::{DCtx, DParameter, InBuffer, OutBuffer};

/// The largest dictionary or window: 512 MiB, half of the modules' memory.
const WINDOW_LOG_MAX: u32 = 29;

pub fn bzip2<'a>(input: impl BufRead + 'a) -> Box<dyn Read + 'a> {
    Box::new(Bzip2(bzip2::bufread::MultiBzDecoder::new(input)))
}

pub fn xz<'a>(input: impl BufRead + 'a) -> Box<dyn Read + 'a> {
    Box::new(lzma_rust2::XzReader::new_mem_limit(input, true, 1 << (WINDOW_LOG_MAX - 10)))
}

/// LZMA as zip has it (APPNOTE 5.8.8): version[2] length[2] properties[1] dictionary[4].
pub fn lzma<'a>(mut input: impl BufRead + 'a, size: u64) -> io::Result<Box<dyn Read + 'a>> {
    let mut head = [0; 9];
    input.read_exact(&mut head)?;
    let dictionary = u32::from_le_bytes([head[5], head[6], head[7], head[8]]).min(1 << WINDOW_LOG_MAX);
    Ok(Box::new(lzma_rust2::LzmaReader::new_with_props(input, size, head[4], dictionary, None)?))
}

pub fn zstd<'a>(input: impl BufRead + 'a) -> Box<dyn Read + 'a> {
    let mut context = DCtx::create();
    context.set_parameter(DParameter::WindowLogMax(WINDOW_LOG_MAX)).expect("a window that zstd supports");
    Box::new(Zstd { input, context, is_in_frame: false })
}

/// Like the program bzip2, it ends at bytes that begin no further stream.
struct Bzip2<R>(bzip2::bufread::MultiBzDecoder<R>);

impl<R: BufRead> Read for Bzip2<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).or_else(|error| match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(bzip2::Error::DataMagic) => Ok(0),
            _ => Err(error),
        })
    }
}

struct Zstd<R> {
    input: R,
    context: DCtx<'static>,
    is_in_frame: bool,
}

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while !buffer.is_empty() {
            let bytes = self.input.fill_buf()?;
            let is_at_end = bytes.is_empty();
            if is_at_end && !self.is_in_frame {
                break;
            }
            let (mut from, mut to) = (InBuffer::around(bytes), OutBuffer::around(&mut *buffer));
            let hint = self.context.decompress_stream(&mut to, &mut from);
            self.is_in_frame = hint.map_err(|code| io::Error::other(zstd_safe::get_error_name(code)))? != 0;
            let (taken, given) = (from.pos(), to.pos());
            self.input.consume(taken);
            if given > 0 {
                return Ok(given);
            }
            if is_at_end && self.is_in_frame {
                return Err(ErrorKind::UnexpectedEof.into());
            }
        }
        Ok(0)
    }
}
