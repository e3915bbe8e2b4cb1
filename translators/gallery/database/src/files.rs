//! SQLite's operating system (<https://www.sqlite.org/vfs.html>): its files are ranges of the input.
//!
//! Writes stay in memory. So SQLite itself rolls back a hot journal and reads a write-ahead log, and no file changes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int, c_void};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::mem::ManuallyDrop;
use std::ops::Range;
use std::os::fd::FromRawFd;
use std::{ptr, slice};

use rusqlite::ffi::*;

/// The smallest page of a database.
const BLOCK_BYTES: usize = 512;

thread_local! {
    static FILES: RefCell<Vec<Overlay>> = const { RefCell::new(Vec::new()) };
}

/// Makes a range of standard input the file of that name. An empty file counts as missing.
pub fn add(name: &str, range: Range<u64>) {
    let len = range.end - range.start;
    FILES.with_borrow_mut(|files| {
        files.push(Overlay { name: name.into(), range, len, written: BTreeMap::new() })
    });
}

struct Overlay {
    name: String,
    range: Range<u64>,
    len: u64,
    /// By their offsets.
    written: BTreeMap<u64, Box<[u8; BLOCK_BYTES]>>,
}

impl Overlay {
    /// Gives zeros beyond the end.
    fn read(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let stored = (self.range.end - self.range.start).saturating_sub(offset).min(buffer.len() as u64);
        let (from_input, beyond) = buffer.split_at_mut(stored as usize);
        beyond.fill(0);
        // SAFETY: standard input is open as long as the module runs, and is not closed here.
        let mut input = ManuallyDrop::new(unsafe { File::from_raw_fd(0) });
        if stored > 0 {
            input.seek(SeekFrom::Start(self.range.start + offset))?;
            input.read_exact(from_input)?;
        }
        for (start, block) in self.written.range(block_of(offset)..offset + buffer.len() as u64) {
            copy_overlap(&block[..], *start, buffer, offset);
        }
        Ok(())
    }

    fn write(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let end = offset + bytes.len() as u64;
        for start in (block_of(offset)..end).step_by(BLOCK_BYTES) {
            let mut block = Box::new([0; BLOCK_BYTES]);
            if start < offset || start + BLOCK_BYTES as u64 > end {
                self.read(&mut block[..], start)?;
            }
            copy_overlap(bytes, offset, &mut block[..], start);
            self.written.insert(start, block);
        }
        self.len = self.len.max(end);
        Ok(())
    }

    /// SQLite cuts files at whole pages only.
    fn truncate(&mut self, len: u64) {
        self.len = len;
        self.range.end = self.range.end.min(self.range.start + len);
        self.written.split_off(&len);
    }
}

fn block_of(offset: u64) -> u64 {
    offset - offset % BLOCK_BYTES as u64
}

/// Both slices are parts of one file, at these offsets, and overlap.
fn copy_overlap(source: &[u8], source_at: u64, target: &mut [u8], target_at: u64) {
    let start = source_at.max(target_at);
    let (source, target) =
        (&source[(start - source_at) as usize..], &mut target[(start - target_at) as usize..]);
    let count = source.len().min(target.len());
    target[..count].copy_from_slice(&source[..count]);
}

#[repr(C)]
struct Handle {
    base: sqlite3_file,
    /// In `FILES`.
    index: usize,
}

/// SQLite calls this once, since it is compiled with SQLITE_OS_OTHER.
#[unsafe(no_mangle)]
extern "C" fn sqlite3_os_init() -> c_int {
    // SAFETY: all fields may be zero, and SQLite keeps the leaked structure for ever.
    unsafe {
        let system = sqlite3_vfs {
            iVersion: 1,
            szOsFile: size_of::<Handle>() as c_int,
            mxPathname: 1024,
            zName: c"input".as_ptr(),
            xOpen: Some(open),
            xDelete: Some(delete),
            xAccess: Some(access),
            xFullPathname: Some(full_name),
            xRandomness: Some(randomness),
            xSleep: Some(sleep),
            xCurrentTime: Some(now),
            ..std::mem::zeroed()
        };
        sqlite3_vfs_register(Box::leak(Box::new(system)), 1)
    }
}

#[unsafe(no_mangle)]
extern "C" fn sqlite3_os_end() -> c_int {
    SQLITE_OK
}

// SAFETY of all that follows: SQLite passes valid pointers, buffers of the stated length, and handles that `open` filled.

static METHODS: sqlite3_io_methods = sqlite3_io_methods {
    iVersion: 1,
    xClose: Some(nothing),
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

fn index_of(name: *const c_char) -> Option<usize> {
    let name = (!name.is_null()).then(|| unsafe { CStr::from_ptr(name) })?;
    FILES.with_borrow(|files| files.iter().position(|file| file.name.as_bytes() == name.to_bytes()))
}

fn with_file<T>(handle: *mut sqlite3_file, body: impl FnOnce(&mut Overlay) -> T) -> T {
    FILES.with_borrow_mut(|files| body(&mut files[unsafe { (*handle.cast::<Handle>()).index }]))
}

extern "C" fn open(
    _: *mut sqlite3_vfs,
    name: *const c_char,
    handle: *mut sqlite3_file,
    flags: c_int,
    given: *mut c_int,
) -> c_int {
    let index = index_of(name).or_else(|| {
        // See `access`.
        (flags & SQLITE_OPEN_SUPER_JOURNAL != 0).then(|| {
            add("", 0..0);
            FILES.with_borrow(Vec::len) - 1
        })
    });
    let base = sqlite3_file { pMethods: if index.is_some() { &METHODS } else { ptr::null() } };
    unsafe {
        handle.cast::<Handle>().write(Handle { base, index: index.unwrap_or(0) });
        if let Some(given) = given.as_mut() {
            *given = flags;
        }
    }
    if index.is_some() { SQLITE_OK } else { SQLITE_CANTOPEN }
}

extern "C" fn delete(_: *mut sqlite3_vfs, name: *const c_char, _: c_int) -> c_int {
    if let Some(index) = index_of(name) {
        FILES.with_borrow_mut(|files| files[index].truncate(0));
    }
    SQLITE_OK
}

/// An unknown name is the super-journal of a transaction over several databases, which cannot be seen from here.
/// If it counts as there, the transaction is rolled back, and that always gives a state that was committed.
extern "C" fn access(_: *mut sqlite3_vfs, name: *const c_char, _: c_int, result: *mut c_int) -> c_int {
    let is_there = index_of(name).is_none_or(|index| FILES.with_borrow(|files| files[index].len > 0));
    unsafe { *result = is_there.into() };
    SQLITE_OK
}

extern "C" fn full_name(_: *mut sqlite3_vfs, name: *const c_char, len: c_int, result: *mut c_char) -> c_int {
    unsafe { sqlite3_snprintf(len, result, c"%s".as_ptr(), name) };
    SQLITE_OK
}

#[link(wasm_import_module = "wasi_snapshot_preview1")]
unsafe extern "C" {
    fn random_get(buffer: *mut c_char, len: c_int) -> c_int;
}

/// The seed of `random()` and `randomblob()`.
extern "C" fn randomness(_: *mut sqlite3_vfs, len: c_int, result: *mut c_char) -> c_int {
    let errno = unsafe { random_get(result, len) };
    // SQLite ignores a failure, and would go on with a known seed.
    assert_eq!(errno, 0, "random_get failed");
    len
}

extern "C" fn sleep(_: *mut sqlite3_vfs, microseconds: c_int) -> c_int {
    microseconds
}

/// SQLite asks only for a query that uses 'now', so the results of all others stay in the cache.
extern "C" fn now(_: *mut sqlite3_vfs, julian_day: *mut f64) -> c_int {
    const JULIAN_DAY_OF_1970: f64 = 2_440_587.5;
    let Ok(elapsed) = std::time::UNIX_EPOCH.elapsed() else { return SQLITE_ERROR };
    // SQLite rounds down to a millisecond, so a day's first one could otherwise fall on the day before.
    unsafe { *julian_day = JULIAN_DAY_OF_1970 + (elapsed.as_millis() as f64 + 0.5) / 86_400_000.0 };
    SQLITE_OK
}

extern "C" fn read(handle: *mut sqlite3_file, buffer: *mut c_void, len: c_int, offset: i64) -> c_int {
    let buffer = unsafe { slice::from_raw_parts_mut(buffer.cast(), len as usize) };
    with_file(handle, |file| match file.read(buffer, offset as u64) {
        Err(_) => SQLITE_IOERR_READ,
        Ok(()) if offset as u64 + len as u64 > file.len => SQLITE_IOERR_SHORT_READ,
        Ok(()) => SQLITE_OK,
    })
}

extern "C" fn write(handle: *mut sqlite3_file, bytes: *const c_void, len: c_int, offset: i64) -> c_int {
    let bytes = unsafe { slice::from_raw_parts(bytes.cast(), len as usize) };
    with_file(handle, |file| file.write(bytes, offset as u64)).map_or(SQLITE_IOERR_WRITE, |()| SQLITE_OK)
}

extern "C" fn truncate(handle: *mut sqlite3_file, len: i64) -> c_int {
    with_file(handle, |file| file.truncate(len as u64));
    SQLITE_OK
}

extern "C" fn size(handle: *mut sqlite3_file, result: *mut i64) -> c_int {
    unsafe { *result = with_file(handle, |file| file.len as i64) };
    SQLITE_OK
}

/// No writer is seen from here, so the journal of an open transaction is hot, and is rolled back.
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
