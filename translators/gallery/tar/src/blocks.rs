//! Groups the members of a compressed archive into blocks, each of which is unpacked by one run.

use std::io::{self, Write};

use tree::{Member, write_block};

use crate::stream::Stream;

const BLOCK_BYTES_MIN: u64 = 1 << 20;
/// Half of the node's cache, so that a block stays there while its members are read.
const BLOCK_BYTES_MAX: u64 = 512 << 20;
/// Each restart point adds 43 kB to the listing, so a large archive gets larger blocks.
const POINTS_WANTED: u64 = 256;

#[derive(Default)]
pub struct Blocks {
    start: u64,
    end: u64,
    point: String,
    /// The listing's lines wait here, since the key before them holds the block's end.
    lines: Vec<u8>,
}

impl Blocks {
    /// Lists a member. One with `at` has its data there, at the stream's position.
    pub fn add(&mut self, stream: &mut Stream, member: Member, output: &mut impl Write) -> io::Result<()> {
        let (Some(at), Some(size), false) = (member.at, member.size, stream.is_plain()) else {
            return if self.lines.is_empty() { member.write(output) } else { member.write(&mut self.lines) };
        };
        if at + size - self.start > block_bytes(stream, self.start) {
            self.flush(output)?;
        }
        if self.lines.is_empty() {
            (self.start, self.point) = (at, stream.restart_point(at));
        }
        // A truncated member is not listed.
        stream.skip_to(at + size)?;
        self.end = at + size;
        Member { at: Some(at - self.start), ..member }.write(&mut self.lines)
    }

    pub fn flush(&mut self, output: &mut impl Write) -> io::Result<()> {
        if !self.lines.is_empty() {
            write_block(output, &format!("{} {} {}", self.start, self.end, self.point))?;
        }
        output.write_all(&std::mem::take(&mut self.lines))
    }
}

/// The length of a block that begins at an offset.
pub fn block_bytes(stream: &Stream, start: u64) -> u64 {
    // Without restart points each block is unpacked from the archive's start. Doubling keeps the sum linear.
    let wanted = if stream.can_restart() { stream.file_bytes / POINTS_WANTED } else { start };
    wanted.clamp(BLOCK_BYTES_MIN, BLOCK_BYTES_MAX)
}
