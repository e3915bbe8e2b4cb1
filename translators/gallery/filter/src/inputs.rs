//! The files of a recipe, which arrive one after the other on standard input.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::ops::Range;

/// Reads one file at a time. The node sets `LUX9_INPUTS` to their byte ranges, as `0-8,9-15`, if there are several.
pub struct Inputs<R> {
    stream: R,
    ranges: Vec<Range<u64>>,
    index: usize,
    offset: u64,
    /// Bytes of this file that were taken from the stream, and put back.
    returned: VecDeque<u8>,
}

impl<R: Read> Inputs<R> {
    pub fn new(stream: R) -> Self {
        let ranges = std::env::var("LUX9_INPUTS").ok().and_then(|text| text.split(',').map(range).collect());
        let whole = 0..u64::MAX;
        Self {
            stream,
            ranges: ranges.unwrap_or_else(|| vec![whole]),
            index: 0,
            offset: 0,
            returned: VecDeque::new(),
        }
    }

    /// Goes on to the next file. False after the last.
    pub fn advance(&mut self) -> io::Result<bool> {
        let Some(next) = self.ranges.get(self.index + 1) else { return Ok(false) };
        let mut between = self.stream.by_ref().take(next.start.saturating_sub(self.offset));
        self.offset += io::copy(&mut between, &mut io::sink())?;
        self.index += 1;
        self.returned.clear();
        Ok(true)
    }

    /// The start of a message about this file. Empty if it is the only one.
    pub fn label(&self) -> String {
        match self.ranges.len() {
            1 => String::new(),
            count => format!("Input {} of {count}: ", self.index + 1),
        }
    }

    /// Makes the next reads give these bytes again.
    pub fn put_back(&mut self, bytes: Vec<u8>) {
        self.returned = bytes.into();
    }

    /// How many bytes of the stream were read.
    pub fn offset(&self) -> u64 {
        self.offset
    }
}

impl<R: Read> Read for Inputs<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !self.returned.is_empty() {
            return self.returned.read(buffer);
        }
        let left = self.ranges[self.index].end.saturating_sub(self.offset);
        let count = self.stream.by_ref().take(left).read(buffer)?;
        self.offset += count as u64;
        Ok(count)
    }
}

fn range(text: &str) -> Option<Range<u64>> {
    let (start, end) = text.split_once('-')?;
    Some(start.parse().ok()?..end.parse().ok()?)
}
