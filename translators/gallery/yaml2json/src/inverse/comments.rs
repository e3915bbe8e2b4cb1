//! Which entry a comment belongs to.
//!
//! ```yaml
//! - a
//!   # of a, as it is deeper
//!
//! # of no entry, as an empty line follows
//!
//! # of b
//! - b
//! ```

use super::layout::{BLANKS, LINE_ENDS, Shape};

/// They mean something at the top of a file.
const FILE_MARKS: [&str; 8] =
    ["#!", "#cloud-config", "yaml-language-server", "yamllint", "SPDX-", "Copyright", "vim:", "-*-"];

/// Cuts the text before an entry into the previous entry's part, the loose part and its own. Each begins with a line end.
pub fn split_lead(lead: &str, column: usize) -> [&str; 3] {
    let (mut previous, mut loose, mut at) = (0, 0, 0);
    for line in lead.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        let end = at + line.trim_end_matches(LINE_ENDS).len();
        if line.trim().is_empty() {
            loose = end;
        } else if previous == loose && lead[loose..at].trim().is_empty() && line.find('#') > Some(column) {
            (previous, loose) = (end, end);
        }
        at += line.len();
    }
    [&lead[..previous], &lead[previous..loose], &lead[loose..]]
}

/// Gives the comment lines at the end of `before` to the first entry of the block that follows.
pub fn adopt<'a>(before: &mut &'a str, shape: &mut Shape<'a>, is_root: bool) {
    let Shape::Block(column, entries) = shape else { return };
    // Above the first key of a file, a comment is the file's title, unless the next key has one too.
    if is_root
        && entries[0].key.is_some()
        && !entries.get(1).is_some_and(|next| split_lead(next.lead, *column)[2].contains('#'))
    {
        return;
    }
    let lines = before.trim_end_matches(BLANKS);
    let is_own = |line: &&str| {
        let comment = line.trim_start_matches(' ');
        comment.starts_with('#')
            && line.len() - comment.len() == *column
            && if is_root {
                !FILE_MARKS.iter().any(|mark| line.contains(mark))
            } else {
                line.as_ptr() != lines.as_ptr()
            }
    };
    let own: usize = lines.split_inclusive('\n').rev().take_while(is_own).map(str::len).sum();
    if own > 0 {
        (*before, entries[0].lead) = before.split_at(lines.len() - own + *column);
    }
}

/// What follows the indicators in the first line of a block scalar.
pub fn header_comment(block: &str) -> &str {
    let header = block.split(LINE_ENDS).next().unwrap_or_default();
    header.find(BLANKS).map_or("", |at| &header[at..])
}

/// From the white space before the first comment to the end of the last.
pub fn comments_in(head: &str) -> &str {
    head.find('#').map_or("", |at| head[head[..at].trim_end().len()..].trim_end())
}
