//! The input of an inverse, as docs/reference/views.md describes it. Each module that has one includes this file.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;

use filter::Failure;

/// The old source and the edited view: two ranges of standard input.
pub struct Edit {
    source: Range<u64>,
    view: Range<u64>,
}

impl Edit {
    /// None unless this run is an inverse.
    pub fn asked() -> Result<Option<Self>, Failure> {
        if std::env::var_os("LUX9_INVERSE").is_none() {
            return Ok(None);
        }
        let ranges = std::env::var("LUX9_INPUTS").unwrap_or_default();
        // SAFETY: a module has one thread. Without this, `filter` would split the source at these offsets again.
        unsafe { std::env::remove_var("LUX9_INPUTS") };
        let numbers: Option<Vec<u64>> = ranges.split([',', '-']).map(|number| number.parse().ok()).collect();
        match numbers.as_deref() {
            Some(&[a, b, c, d]) => Ok(Some(Self { source: a..b, view: c..d })),
            _ => Err(Failure::parameters("An inverse needs two ranges in LUX9_INPUTS")),
        }
    }

    pub fn source<'a>(&self, input: &'a File) -> Part<'a> {
        Part { input, left: self.source.clone() }
    }

    pub fn view<'a>(&self, input: &'a File) -> Part<'a> {
        Part { input, left: self.view.clone() }
    }
}

/// Reads one range. Several can be read in turns.
pub struct Part<'a> {
    input: &'a File,
    left: Range<u64>,
}

impl Read for Part<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.input.seek(SeekFrom::Start(self.left.start))?;
        let count = self.input.take(self.left.end.saturating_sub(self.left.start)).read(buffer)?;
        self.left.start += count as u64;
        Ok(count)
    }
}
