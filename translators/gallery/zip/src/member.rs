use std::fs::File;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom, Write};

use filter::{BUFFER_BYTES, Failure};
use flate2::Crc;
use tree::Wanted;

pub const LOCAL_HEADER_BYTES: u64 = 30;
/// Stands in the key in place of a method. It is WinZip's number for AES.
pub const ENCRYPTED: u64 = 99;
/// An uncompressed member of this size would crowd the node's cache. It is read in place, and the node checks the CRC in its key.
pub const DIRECT_BYTES_MIN: u64 = 512 << 20;

/// Where and how a member is stored, by the central directory.
pub struct Stored {
    /// Of the local header.
    pub offset: u64,
    pub packed: u64,
    pub size: u64,
    pub crc: u64,
    pub method: u64,
}

impl Stored {
    pub fn key(&self) -> String {
        format!("{} {} {} {} {}", self.offset, self.packed, self.size, self.crc, self.method)
    }

    pub fn of_key(wanted: &Wanted) -> Result<Self, Failure> {
        let [offset, packed, size, crc, method] = wanted.numbers()?;
        Ok(Self { offset, packed, size, crc, method })
    }

    /// Writes the member, and checks its length and CRC.
    pub fn unpack(&self, input: &File, path: &str, output: &mut impl Write) -> Result<(), Failure> {
        let name = match self.method {
            ENCRYPTED => {
                return Err(Failure::input(format!("{path} is encrypted: unpack it with unzip or 7z")));
            }
            0 | 8 | 9 | 12 | 14 | 20 | 93 | 95 => None,
            1 => Some("Shrink"),
            2..=5 => Some("Reduce"),
            6 => Some("Implode"),
            98 => Some("PPMd"),
            _ => Some("unknown"),
        };
        if let Some(name) = name {
            return Err(Failure::input(format!(
                "{path} is compressed with method {} ({name}); supported are deflate, deflate64, bzip2, LZMA, zstd and xz",
                self.method
            )));
        }
        self.copy(input, output).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => Failure::input(format!("{path} is truncated: its data ends early")),
            _ => Failure::input(format!("{path} is corrupt: {error}")),
        })
    }

    /// The offset of its data, if the node is to read that directly.
    pub fn direct_offset(&self, input: &File) -> Option<u64> {
        let is_direct = self.method == 0 && self.size == self.packed && self.size >= DIRECT_BYTES_MIN;
        let offset = is_direct.then(|| self.seek_to_data(input).ok())??;
        (offset.saturating_add(self.size) <= input.metadata().ok()?.len()).then_some(offset)
    }

    fn seek_to_data(&self, mut input: &File) -> io::Result<u64> {
        let mut header = [0; LOCAL_HEADER_BYTES as usize];
        input.seek(SeekFrom::Start(self.offset))?;
        input.read_exact(&mut header)?;
        if !header.starts_with(b"PK\x03\x04") {
            return Err(io::Error::other(format!("there is no local header at byte {}", self.offset)));
        }
        let length_at = |at: usize| i64::from(u16::from_le_bytes([header[at], header[at + 1]]));
        input.seek(SeekFrom::Current(length_at(26) + length_at(28)))
    }

    fn copy(&self, input: &File, output: &mut impl Write) -> io::Result<()> {
        self.seek_to_data(input)?;
        let capacity = |bytes: u64| bytes.clamp(1, BUFFER_BYTES as u64) as usize;
        let packed = BufReader::with_capacity(capacity(self.packed), input.take(self.packed));
        let mut decoder = self.decoder(packed)?;
        let mut buffer = vec![0; capacity(self.size)];
        let (mut crc, mut size) = (Crc::new(), 0);
        while let count @ 1.. = decoder.read(&mut buffer)? {
            size += count as u64;
            if size > self.size {
                return Err(io::Error::other(format!(
                    "it is longer than the {} bytes of its header",
                    self.size
                )));
            }
            crc.update(&buffer[..count]);
            output.write_all(&buffer[..count])?;
        }
        if size < self.size {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        if u64::from(crc.sum()) != self.crc {
            return Err(io::Error::other(format!(
                "its CRC is {:08x} and should be {:08x}",
                crc.sum(),
                self.crc
            )));
        }
        Ok(())
    }

    fn decoder<'a>(&self, packed: impl BufRead + 'a) -> io::Result<Box<dyn Read + 'a>> {
        Ok(match self.method {
            // Some programs name a method for an empty file, and write no data.
            _ if self.packed == 0 => Box::new(packed),
            8 => Box::new(flate2::bufread::DeflateDecoder::new(packed)),
            9 => Box::new(deflate64::Deflate64Decoder::with_buffer(packed)),
            12 => archive::bzip2(packed),
            14 => archive::lzma(packed, self.size)?,
            20 | 93 => archive::zstd(packed),
            95 => archive::xz(packed),
            _ => Box::new(packed),
        })
    }
}
