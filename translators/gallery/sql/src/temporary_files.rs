//! SQLite's temporary files, in memory (<https://www.sqlite.org/vfs.html>).
//!
//! Without such files SQLite sorts all rows as one linked list, which misses the processor's cache and takes three times as
//! long. With them it merges short runs, as the sqlite3 command does. Both ways keep equal rows in their order.

use std::ffi::{c_char, c_int, c_void};
use std::ops::Range;
use std::{ptr, slice};

use database::rusqlite::ffi::*;

const BLOCK_BYTES: usize = 64 * 1024;

#[repr(C)]
struct Handle {
    base: sqlite3_file,
    len: usize,
    /// One buffer would be copied as it grows.
    blocks: Vec<Box<[u8]>>,
}

/// Call it before opening a connection.
pub fn register() {
    // SAFETY: there is a default system, and SQLite keeps the leaked copy for ever.
    unsafe {
        let system = sqlite3_vfs {
            szOsFile: size_of::<Handle>() as c_int,
            zName: c"temporary".as_ptr(),
            xOpen: Some(open),
            ..ptr::read(sqlite3_vfs_find(ptr::null()))
        };
        sqlite3_vfs_register(Box::leak(Box::new(system)), 1);
    }
}

/// The parts of a range of the file: each with its block, its range there, and its range in a buffer for the whole.
fn parts(whole: Range<usize>) -> impl Iterator<Item = (usize, Range<usize>, Range<usize>)> {
    (whole.start / BLOCK_BYTES..whole.end.div_ceil(BLOCK_BYTES)).map(move |block| {
        let first = block * BLOCK_BYTES;
        let (start, end) = (whole.start.max(first), whole.end.min(first + BLOCK_BYTES));
        (block, start - first..end - first, start - whole.start..end - whole.start)
    })
}

// SAFETY of all that follows: SQLite passes valid pointers, buffers of the stated length, and handles that `open` filled.

static METHODS: sqlite3_io_methods = sqlite3_io_methods {
    iVersion: 1,
    xClose: Some(close),
    xRead: Some(read),
    xWrite: Some(write),
    xTruncate: Some(truncate),
    xSync: Some(ignore),
    xFileSize: Some(size),
    xLock: Some(ignore),
    xUnlock: Some(ignore),
    xCheckReservedLock: Some(is_reserved),
    xFileControl: Some(control),
    xSectorSize: Some(nothing),
    xDeviceCharacteristics: Some(nothing),
    ..unsafe { std::mem::zeroed() }
};

fn file_of<'a>(handle: *mut sqlite3_file) -> &'a mut Handle {
    unsafe { &mut *handle.cast() }
}

/// Only a temporary file has no name.
extern "C" fn open(
    _: *mut sqlite3_vfs,
    name: *const c_char,
    handle: *mut sqlite3_file,
    flags: c_int,
    given: *mut c_int,
) -> c_int {
    let base = sqlite3_file { pMethods: if name.is_null() { &METHODS } else { ptr::null() } };
    unsafe {
        handle.cast::<Handle>().write(Handle { base, len: 0, blocks: Vec::new() });
        if let Some(given) = given.as_mut() {
            *given = flags;
        }
    }
    if name.is_null() { SQLITE_OK } else { SQLITE_CANTOPEN }
}

extern "C" fn close(handle: *mut sqlite3_file) -> c_int {
    file_of(handle).blocks = Vec::new();
    SQLITE_OK
}

/// Gives zeros beyond the end.
extern "C" fn read(handle: *mut sqlite3_file, buffer: *mut c_void, len: c_int, offset: i64) -> c_int {
    let buffer: &mut [u8] = unsafe { slice::from_raw_parts_mut(buffer.cast(), len as usize) };
    let file = file_of(handle);
    let start = offset.min(file.len as i64) as usize;
    let count = buffer.len().min(file.len - start);
    for (block, from, to) in parts(start..start + count) {
        buffer[to].copy_from_slice(&file.blocks[block][from]);
    }
    buffer[count..].fill(0);
    if count < buffer.len() { SQLITE_IOERR_SHORT_READ } else { SQLITE_OK }
}

extern "C" fn write(handle: *mut sqlite3_file, bytes: *const c_void, len: c_int, offset: i64) -> c_int {
    let bytes: &[u8] = unsafe { slice::from_raw_parts(bytes.cast(), len as usize) };
    let file = file_of(handle);
    let Ok(end) = i32::try_from(offset + i64::from(len)) else { return SQLITE_FULL };
    resize(file, file.len.max(end as usize));
    for (block, to, from) in parts(offset as usize..end as usize) {
        file.blocks[block][to].copy_from_slice(&bytes[from]);
    }
    SQLITE_OK
}

extern "C" fn truncate(handle: *mut sqlite3_file, len: i64) -> c_int {
    let Ok(len) = i32::try_from(len) else { return SQLITE_FULL };
    let (file, len) = (file_of(handle), len as usize);
    resize(file, len);
    if let Some(last) = file.blocks.get_mut(len / BLOCK_BYTES) {
        last[len % BLOCK_BYTES..].fill(0);
    }
    SQLITE_OK
}

fn resize(file: &mut Handle, len: usize) {
    file.len = len;
    file.blocks.resize_with(len.div_ceil(BLOCK_BYTES), || vec![0; BLOCK_BYTES].into());
}

extern "C" fn size(handle: *mut sqlite3_file, result: *mut i64) -> c_int {
    unsafe { *result = file_of(handle).len as i64 };
    SQLITE_OK
}

extern "C" fn is_reserved(_: *mut sqlite3_file, result: *mut c_int) -> c_int {
    unsafe { *result = 0 };
    SQLITE_OK
}

extern "C" fn control(_: *mut sqlite3_file, _: c_int, _: *mut c_void) -> c_int {
    SQLITE_NOTFOUND
}

extern "C" fn ignore(_: *mut sqlite3_file, _: c_int) -> c_int {
    SQLITE_OK
}

extern "C" fn nothing(_: *mut sqlite3_file) -> c_int {
    0
}
