//! Small neighbouring members share one run. A block's key is the list of its members' keys.

use std::io::{self, Write};

use crate::member::Stored;

pub const SEPARATOR: &str = ",";
const MEMBER_BYTES_MAX: u64 = 64 << 10;
/// With one more member, the node still keeps the block's output in memory.
const FULL_BYTES: u64 = 192 << 10;
const MEMBERS_MAX: usize = 128;

#[derive(Default)]
pub struct Block {
    takes_members: bool,
    keys: Vec<String>,
    bytes: u64,
    /// The listing since the block began. It has to follow the block's own line.
    pub lines: Vec<u8>,
}

impl Block {
    pub fn new(takes_members: bool) -> Self {
        Self { takes_members, ..Self::default() }
    }

    /// The member's offset in the block, if it is small, and stored or deflated.
    pub fn add(&mut self, stored: &Stored) -> Option<u64> {
        let is_small = stored.size.max(stored.packed) <= MEMBER_BYTES_MAX;
        (self.takes_members && is_small && matches!(stored.method, 0 | 8)).then(|| {
            self.keys.push(stored.key());
            self.bytes += stored.size;
            self.bytes - stored.size
        })
    }

    pub fn is_full(&self) -> bool {
        self.keys.len() >= MEMBERS_MAX || self.bytes.max(self.lines.len() as u64) >= FULL_BYTES
    }

    pub fn flush(&mut self, output: &mut impl Write) -> io::Result<()> {
        if !self.keys.is_empty() {
            tree::write_block(output, &self.keys.join(SEPARATOR))?;
        }
        output.write_all(&self.lines)?;
        *self = Self::new(self.takes_members);
        Ok(())
    }
}
