//! The seed of `random()` and `randomblob()`.

use std::ffi::{c_char, c_int};
use std::ptr;

use database::rusqlite::ffi::{sqlite3_vfs, sqlite3_vfs_find};

#[link(wasm_import_module = "wasi_snapshot_preview1")]
unsafe extern "C" {
    fn random_get(buffer: *mut c_char, len: c_int) -> c_int;
}

/// Call it before opening a connection.
pub fn register() {
    // SAFETY: there is a default system, which was leaked as a mutable one, and there is one thread.
    unsafe { (*sqlite3_vfs_find(ptr::null())).xRandomness = Some(seed) };
}

extern "C" fn seed(_: *mut sqlite3_vfs, len: c_int, buffer: *mut c_char) -> c_int {
    // SAFETY: SQLite passes a buffer of that length.
    let errno = unsafe { random_get(buffer, len) };
    // SQLite ignores a failure, and would go on with a known seed.
    assert_eq!(errno, 0, "random_get failed");
    len
}
