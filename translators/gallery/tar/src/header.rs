//! The headers of one member: V7, ustar, pax, and GNU's long names and sparse files ("Tar Internals" in its manual).

use std::io::{self, ErrorKind, Read};

use filter::fill;

use crate::stream::Stream;

pub const RECORD_BYTES: usize = 512;
/// Of a long name, a pax header, or the map of a sparse file.
const METADATA_BYTES_MAX: u64 = 16 << 20;

type Record = [u8; RECORD_BYTES];

#[derive(Default)]
pub struct Header {
    /// The type flag.
    pub kind: u8,
    pub path: Vec<u8>,
    pub target: Vec<u8>,
    pub mode: u64,
    pub mtime: i64,
    /// Where its data ends in the archive, without padding. The stream stands at the start of the data.
    pub end: u64,
    /// Set for a sparse file.
    pub real_size: Option<u64>,
    /// Offset and length of each part of a sparse file that has data, in turn.
    pub map: Vec<u64>,
}

/// What the extended headers before a member say.
#[derive(Default)]
struct Extended {
    path: Option<Vec<u8>>,
    sparse_path: Option<Vec<u8>>,
    target: Option<Vec<u8>>,
    size: Option<u64>,
    mtime: Option<i64>,
    real_size: Option<u64>,
    map: Vec<u64>,
    is_map_in_data: bool,
    is_continued: bool,
}

/// The next member, or none at the end of the archive.
pub fn read_header(stream: &mut Stream) -> io::Result<Option<Header>> {
    let mut extended = Extended::default();
    let first = stream.position;
    let mut has_pax = false;
    loop {
        let offset = stream.position;
        let mut record = [0; RECORD_BYTES];
        let count = fill(stream, &mut record)?;
        if offset == 0 && (count < RECORD_BYTES || !is_header(&record) && record != [0; RECORD_BYTES]) {
            if record[257..262] == *b"ustar" {
                return Err(if count < RECORD_BYTES {
                    ErrorKind::UnexpectedEof.into()
                } else {
                    bad_header(0)
                });
            }
            let other = archive::other_format(&record[..count]);
            let packed = if stream.is_plain() { "" } else { "compressed, but " };
            return Err(io::Error::new(
                ErrorKind::Unsupported,
                format!("The input is {packed}not a tar archive{other}"),
            ));
        }
        if record == [0; RECORD_BYTES] && offset == first {
            if count == 0 {
                return Err(io::Error::new(
                    ErrorKind::Unsupported,
                    "The archive has no end mark: it may be truncated, or the first of several volumes",
                ));
            }
            return Ok(None);
        }
        if count < RECORD_BYTES {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        let size = number(&record[124..136]).and_then(|size| u64::try_from(size).ok());
        let size = size.filter(|_| is_header(&record)).ok_or_else(|| bad_header(offset))?;
        match record[156] {
            b'L' => extended.path = Some(until_nul(&metadata(stream, size)?).into()),
            b'K' => extended.target = Some(until_nul(&metadata(stream, size)?).into()),
            b'x' | b'X' => {
                // Of several pax headers the last counts, as in GNU tar.
                if std::mem::replace(&mut has_pax, true) {
                    extended = Extended::default();
                }
                extended.add_pax(&metadata(stream, size)?).ok_or_else(|| bad_header(offset))?;
            }
            b'g' => {
                let mut global = Extended::default();
                global.add_pax(&metadata(stream, size)?);
                let kind = if global.is_continued { b'M' } else { b'g' };
                if offset == first {
                    return Ok(Some(Header { kind, end: stream.position, ..Header::default() }));
                }
            }
            _ => return member(stream, &record, extended.size.unwrap_or(size), extended).map(Some),
        }
    }
}

fn member(stream: &mut Stream, record: &Record, size: u64, mut extended: Extended) -> io::Result<Header> {
    let offset = stream.position - RECORD_BYTES as u64;
    let kind = record[156];
    if kind == b'S' {
        extended.real_size = number(&record[483..495]).map(|size| size as u64);
        extended.map = old_sparse_map(stream, record)?;
    }
    let path = extended.sparse_path.or(extended.path).unwrap_or_else(|| short_path(record));
    // Old archives mark a directory by the slash alone.
    let kind = if matches!(kind, 0 | b'0') && path.ends_with(b"/") { b'5' } else { kind };
    // Links, directories and devices have no data, whatever their size says.
    let end = stream.position.checked_add(if (b'1'..=b'6').contains(&kind) { 0 } else { size });
    let end = end.filter(|end| *end < 1 << 53).ok_or_else(|| bad_header(offset))?;
    if extended.is_map_in_data {
        extended.map = map_in_data(stream, end)?.ok_or_else(|| bad_header(offset))?;
    }
    Ok(Header {
        kind,
        path,
        target: extended.target.unwrap_or_else(|| until_nul(&record[157..257]).into()),
        mode: number(&record[100..108]).unwrap_or(0) as u64,
        mtime: extended.mtime.or_else(|| number(&record[136..148])).unwrap_or(0),
        end,
        real_size: extended.real_size,
        map: extended.map,
    })
}

impl Extended {
    /// Each record is `LENGTH KEY=VALUE\n`. None if one is malformed.
    fn add_pax(&mut self, mut records: &[u8]) -> Option<()> {
        while records.first().is_some_and(|byte| *byte != 0) {
            let blank = records.iter().position(|byte| *byte == b' ')?;
            let (record, rest) = records.split_at_checked(decimal(&records[..blank])?)?;
            let record = record.get(blank + 1..)?.strip_suffix(b"\n")?;
            let sign = record.iter().position(|byte| *byte == b'=')?;
            let value = &record[sign + 1..];
            records = rest;
            match &record[..sign] {
                _ if value.is_empty() => {}
                b"path" => self.path = Some(until_nul(value).into()),
                b"linkpath" => self.target = Some(until_nul(value).into()),
                b"size" => self.size = Some(decimal(value)?),
                b"mtime" => self.mtime = decimal::<f64>(value).map(|time| time.floor() as i64),
                b"GNU.sparse.name" => self.sparse_path = Some(value.into()),
                b"GNU.sparse.size" | b"GNU.sparse.realsize" => self.real_size = Some(decimal(value)?),
                b"GNU.sparse.major" => self.is_map_in_data = value == b"1",
                b"GNU.sparse.offset" | b"GNU.sparse.numbytes" | b"GNU.sparse.map" => {
                    for text in value.split(|byte| *byte == b',') {
                        self.map.push(decimal(text)?);
                    }
                }
                b"GNU.volume.filename" => self.is_continued = true,
                _ => {}
            }
        }
        Some(())
    }
}

/// Four entries of offset[12] length[12] in the header, and 21 in each record that continues it.
fn old_sparse_map(stream: &mut Stream, header: &Record) -> io::Result<Vec<u64>> {
    let mut map = Vec::new();
    let mut record = *header;
    let mut entries = 386..482;
    loop {
        let fields = record[entries.clone()].chunks(12).take_while(|field| field[0] != 0);
        map.extend(fields.map(|field| number(field).unwrap_or(-1) as u64));
        if record[entries.end] == 0 {
            return Ok(map);
        }
        check_metadata(map.len() as u64 * 12)?;
        stream.read_exact(&mut record)?;
        entries = 0..504;
    }
}

/// Format 1.0: lines with the number of entries and their offsets and lengths, padded to a whole record.
fn map_in_data(stream: &mut Stream, end: u64) -> io::Result<Option<Vec<u64>>> {
    let (start, mut numbers, mut line) = (stream.position, Vec::<u64>::new(), Vec::new());
    while stream.position < end {
        check_metadata(stream.position - start)?;
        let mut record = [0; RECORD_BYTES];
        stream.read_exact(&mut record)?;
        for byte in record {
            if byte != b'\n' {
                line.push(byte);
                continue;
            }
            let Some(number) = decimal(&std::mem::take(&mut line)) else { return Ok(None) };
            numbers.push(number);
            if numbers.len() as u64 > numbers[0].saturating_mul(2) {
                return Ok(Some(numbers.split_off(1)));
            }
        }
    }
    Ok(None)
}

/// By its checksum, for which old programs added signed bytes.
pub fn is_header(record: &Record) -> bool {
    let sum = |value: fn(u8) -> i32| {
        let of = |bytes: &[u8]| bytes.iter().map(|byte| value(*byte)).sum::<i32>();
        Some(i64::from(of(&record[..148]) + of(b"        ") + of(&record[156..])))
    };
    let expected = number(&record[148..156]);
    expected == sum(i32::from) || expected == sum(|byte| (byte as i8).into())
}

fn short_path(record: &Record) -> Vec<u8> {
    // star keeps two times at the end of the field.
    let prefix = until_nul(&record[345..if record.ends_with(b"tar\0") { 476 } else { 500 }]);
    let name = until_nul(&record[..100]);
    if record[257..263] == *b"ustar\0" && !prefix.is_empty() {
        [prefix, b"/", name].concat()
    } else {
        name.into()
    }
}

/// Octal, or base 256 if the first bit is set.
fn number(field: &[u8]) -> Option<i64> {
    if field[0] & 0x80 != 0 {
        let first = i64::from((field[0] << 1) as i8 >> 1);
        return field[1..]
            .iter()
            .try_fold(first, |sum, byte| sum.checked_mul(256)?.checked_add((*byte).into()));
    }
    let digits =
        field.iter().skip_while(|byte| matches!(byte, b' ' | 0)).take_while(|byte| !matches!(byte, b' ' | 0));
    digits
        .map(|byte| char::from(*byte).to_digit(8))
        .try_fold(0, |sum, digit| Some(sum * 8 + i64::from(digit?)))
}

fn decimal<T: std::str::FromStr>(text: &[u8]) -> Option<T> {
    str::from_utf8(text).ok()?.parse().ok()
}

fn until_nul(bytes: &[u8]) -> &[u8] {
    bytes.split(|byte| *byte == 0).next().unwrap_or(bytes)
}

fn metadata(stream: &mut Stream, size: u64) -> io::Result<Vec<u8>> {
    check_metadata(size)?;
    let mut bytes = vec![0; (size as usize).next_multiple_of(RECORD_BYTES)];
    stream.read_exact(&mut bytes)?;
    bytes.truncate(size as usize);
    Ok(bytes)
}

fn check_metadata(size: u64) -> io::Result<()> {
    if size <= METADATA_BYTES_MAX {
        return Ok(());
    }
    Err(io::Error::other(format!("an extended header has {size} bytes; the limit is {METADATA_BYTES_MAX}")))
}

fn bad_header(offset: u64) -> io::Error {
    io::Error::other(format!("there is no valid header at byte {offset}"))
}
