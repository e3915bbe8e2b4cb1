//! The allocator of libc, with cheaper growth of large blocks and a plain message when the memory is used up.

use std::alloc::{GlobalAlloc, Layout, System};
use std::hint::black_box;
use std::io::{self, Write};

/// A smaller block is copied quickly.
const LARGE_BYTES: usize = 1024 * 1024;

struct Allocator;

#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

// SAFETY: each call goes to `System` with the caller's arguments.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        or_exit(unsafe { System.alloc(layout) })
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        or_exit(unsafe { System.alloc_zeroed(layout) })
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe { System.dealloc(block, layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // dlmalloc extends the last block of the heap only into memory that it has already. Else it copies the block,
        // and a growing buffer takes twice its size. So this makes it get that memory first.
        if layout.size() >= LARGE_BYTES && size > layout.size() {
            let mut room = Vec::<u8>::new();
            room.reserve_exact(size - layout.size() + LARGE_BYTES / 16);
            drop(black_box(room));
        }
        or_exit(unsafe { System.realloc(block, layout, size) })
    }
}

fn or_exit(block: *mut u8) -> *mut u8 {
    if block.is_null() {
        exit_without_memory();
    }
    block
}

/// The node gives ENOMEM for the words "out of memory".
#[cold]
fn exit_without_memory() -> ! {
    // The exit code still tells of the failure if the message cannot be written.
    let _ =
        io::stderr().write_all(b"Out of memory: the input or its result is too large, so split the input\n");
    std::process::exit(1)
}
