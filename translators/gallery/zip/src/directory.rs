//! The listing, from the central directory.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use archive::Names;
use filter::{Failure, Output, Parameters, fill};
use rawzip::extra_fields::ExtraFieldId;
use rawzip::time::{UtcDateTime, ZipDateTimeKind};
use rawzip::{CreatorSystem, ZipArchive, ZipFileHeaderRecord as Record};
use tree::{Kind, Member};

use crate::block::Block;
use crate::member::{DIRECT_BYTES_MIN, ENCRYPTED, LOCAL_HEADER_BYTES, Stored};

/// A record's name, extra fields and comment have up to 64 KiB each.
const RECORD_BYTES_MAX: usize = 256 * 1024;
const TARGET_BYTES_MAX: u64 = 4096;
/// With fewer members, a run for each costs little.
const BLOCKED_MEMBERS_MIN: usize = 32;
const MULTI_PART: &str =
    "This is one part of a multi-part zip archive: join the parts with zip -s 0 NAME.zip --out WHOLE.zip";
const TRUNCATED: &str =
    "The zip archive is truncated, or is the first of several parts: the directory at its end is missing";

pub fn list(parameters: &Parameters, input: &mut File, output: &mut Output) -> Result<(), Failure> {
    let mut names = Names::new(parameters, true)?;
    let input = &*input;
    let start = bytes_at(input, 0, 512)?;
    let mut buffer = vec![0; RECORD_BYTES_MAX];
    let zip =
        ZipArchive::from_seekable(input, &mut buffer).map_err(|error| no_directory(input, &start, error))?;
    if is_multi_part(input, zip.eocd_offset())? {
        return Err(Failure::input(MULTI_PART));
    }

    let mut extents = Vec::new();
    let mut records = zip.entries(&mut buffer);
    while let Some(record) = records.next_entry().map_err(corrupt)? {
        if declared_name(&record).is_none() {
            names.observe(record.file_path().as_bytes());
        }
        let offset = record.local_header_offset();
        extents.push((
            offset,
            offset.saturating_add(LOCAL_HEADER_BYTES).saturating_add(record.compressed_size_hint()),
        ));
    }
    // Programs without zip64 write the count modulo 65,536.
    if (extents.len() as u64) < zip.entries_hint() && zip.entries_hint() != 0xffff {
        return Err(corrupt(format!("it has {} of {} members", extents.len(), zip.entries_hint())));
    }
    extents.sort_unstable();
    // The directory that was found is that of a zip file stored inside the truncated one.
    let is_inner =
        extents.first().is_none_or(|&(first, _)| first > 0) && zip.end_offset() < input.metadata()?.len();
    if is_inner && start.starts_with(b"PK\x03\x04") {
        return Err(Failure::input(TRUNCATED));
    }
    if extents.windows(2).any(|pair| pair[0].1 > pair[1].0) {
        return Err(Failure::input("Members of the zip archive overlap, as in a zip bomb"));
    }

    // After the start of a block, no member can be read in place.
    let mut block = Block::new(
        extents.len() >= BLOCKED_MEMBERS_MIN
            && extents.iter().all(|(start, end)| end - start < DIRECT_BYTES_MIN),
    );
    let mut encrypted = 0;
    let mut records = zip.entries(&mut buffer);
    while let Some(record) = records.next_entry().map_err(corrupt)? {
        encrypted += usize::from(record.flags().is_encrypted());
        write_member(input, &record, &names, &mut block)?;
        if block.is_full() {
            block.flush(output)?;
        }
    }
    block.flush(output)?;
    names.note();
    if encrypted > 0 {
        eprintln!("Encrypted members cannot be read; there are {encrypted}");
    }
    Ok(())
}

fn write_member(input: &File, record: &Record, names: &Names, block: &mut Block) -> io::Result<()> {
    let mut path = declared_name(record).unwrap_or_else(|| names.decode(record.file_path().as_bytes()));
    // As unzip does: programs on Windows write backslashes, although the format forbids it.
    if record.version_made_by().creator_system() == CreatorSystem::FAT && !path.contains('/') {
        path = path.replace('\\', "/").into();
    }
    let stored = Stored {
        offset: record.local_header_offset(),
        packed: record.compressed_size_hint(),
        size: record.uncompressed_size_hint(),
        crc: record.crc32().into(),
        method: if record.flags().is_encrypted() {
            ENCRYPTED
        } else {
            record.compression_method().as_u16().into()
        },
    };
    let member = Member { path: &path, mtime: Some(mtime(record)), ..Member::default() };
    if path.ends_with('/') {
        return Member { kind: Kind::Directory, ..member }.write(&mut block.lines);
    }
    let mut target = Vec::new();
    // A link that cannot be read is listed as a file, whose read gives the reason.
    if record.mode().is_symlink()
        && (1..TARGET_BYTES_MAX).contains(&stored.size)
        && stored.unpack(input, &path, &mut target).is_ok()
    {
        return Member { kind: Kind::Symlink(&names.decode(&target)), ..member }.write(&mut block.lines);
    }
    let executable = record.mode().permissions() & 0o111 != 0;
    Member {
        size: Some(stored.size),
        executable,
        key: &stored.key(),
        at: block.add(&stored).or_else(|| stored.direct_offset(input)),
        ..member
    }
    .write(&mut block.lines)
}

/// The name, where the record says that it is UTF-8: by flag 11, or by Info-ZIP's field: version[1] crc[4] name.
fn declared_name<'a>(record: &'a Record) -> Option<Cow<'a, str>> {
    let raw = record.file_path().as_bytes();
    let field = record.extra_fields().find(|(id, _)| *id == ExtraFieldId::INFO_ZIP_UNICODE_PATH);
    let name = match field.and_then(|(_, data)| data.split_at_checked(5)) {
        Some(([1, crc @ ..], name)) if crc == rawzip::crc32(raw).to_le_bytes() && !name.is_empty() => name,
        _ if record.flags().is_utf8() => raw,
        _ => return None,
    };
    str::from_utf8(name).ok().map(Cow::from)
}

/// A time without a zone counts as UTC, since a result must not depend on the machine.
fn mtime(record: &Record) -> i64 {
    match record.last_modified() {
        ZipDateTimeKind::Utc(time) => time.to_unix(),
        time => UtcDateTime::from_components(
            time.year(),
            time.month(),
            time.day(),
            time.hour(),
            time.minute(),
            time.second(),
            0,
        )
        .map_or(0, |time| time.to_unix()),
    }
}

/// By the disk number in the end record, or the number of disks in the zip64 locator before it.
fn is_multi_part(input: &File, end_record: u64) -> io::Result<bool> {
    let locator = bytes_at(input, end_record.saturating_sub(20), 20)?;
    if let [b'P', b'K', 6, 7, .., a, b, c, d] = locator[..] {
        return Ok(u32::from_le_bytes([a, b, c, d]) > 1);
    }
    Ok(!matches!(bytes_at(input, end_record + 4, 2)?[..], [0, 0] | [0xff, 0xff]))
}

fn no_directory(input: &File, start: &[u8], error: rawzip::Error) -> Failure {
    match (error.eocd_offset(), start) {
        (Some(offset), _) if is_multi_part(input, offset).unwrap_or(false) => Failure::input(MULTI_PART),
        (_, [b'P', b'K', 7, 8, ..]) => Failure::input(MULTI_PART),
        (None, [b'P', b'K', 3, 4, ..]) => Failure::input(TRUNCATED),
        (Some(_), [b'P', b'K', ..]) => corrupt(error),
        _ => Failure::input(format!("The input is not a zip archive{}", archive::other_format(start))),
    }
}

fn corrupt(reason: impl std::fmt::Display) -> Failure {
    Failure::input(format!("The directory of the zip archive is corrupt or truncated: {reason}"))
}

/// Fewer at the end of the file.
fn bytes_at(mut input: &File, offset: u64, count: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; count];
    input.seek(SeekFrom::Start(offset))?;
    let count = fill(input.by_ref(), &mut bytes)?;
    bytes.truncate(count);
    Ok(bytes)
}
