//! Cuts a YAML text into the pieces that belong to each node. The pieces in their order are the text.
//!
//! The parser's spans leave out anchors and indicators, and some take in comments. So this follows the parsed nodes
//! through the text once more.

use std::rc::Rc;

use saphyr_parser::ScalarStyle;

use super::comments::{adopt, split_lead};
use crate::document::{Kind, Node};

/// A value, from just after the `:` or `-` before it.
pub struct Place<'a> {
    pub node: &'a Node,
    /// Blanks, comments, anchor and tag before the value.
    pub head: &'a str,
    pub anchor: Option<&'a str>,
    pub tag: Option<&'a str>,
    pub shape: Shape<'a>,
    /// The rest of the last line, outside brackets.
    pub tail: &'a str,
}

impl Place<'_> {
    /// A tag that says more than the type of a JSON value.
    pub fn own_tag(&self) -> Option<&str> {
        self.tag.filter(|tag| {
            !["!", "!!str", "!!int", "!!float", "!!bool", "!!null", "!!seq", "!!map"].contains(tag)
        })
    }
}

pub enum Shape<'a> {
    /// A scalar or an alias, as it is written.
    Leaf(&'a str),
    /// The column of its keys or dashes, and its entries.
    Block(usize, Vec<Entry<'a>>),
    /// Its entries, and the text before the closing bracket.
    Flow(Vec<Entry<'a>>, &'a str),
}

/// A pair of a mapping, an item of a sequence, or a document.
pub struct Entry<'a> {
    /// From the end of the entry before: line ends, comment lines and indentation.
    pub lead: &'a str,
    /// The key and its colon, or the dash.
    pub label: &'a str,
    pub key: Option<&'a Node>,
    pub value: Place<'a>,
    /// In brackets: the comma, and a comment in the same line. Of the last entry of a block: deeper comment lines.
    pub after: &'a str,
}

pub const BLANKS: [char; 2] = [' ', '\t'];
pub const LINE_ENDS: [char; 2] = ['\r', '\n'];

/// The documents, and the text after the last. None where the text is not as the nodes say.
pub fn documents<'a>(text: &'a str, roots: &'a [Rc<Node>]) -> Option<(Vec<Entry<'a>>, &'a str)> {
    let mut cursor = Cursor { text, at: 0 };
    let mut entries = Vec::new();
    for root in roots {
        let from = cursor.at;
        cursor.skip_to_document();
        let mut lead = cursor.since(from);
        let mut value = cursor.place(root, false)?;
        adopt(if value.head.is_empty() { &mut lead } else { &mut value.head }, &mut value.shape, true);
        entries.push(Entry { lead, label: "", key: None, value, after: "" });
    }
    Some((entries, cursor.rest()))
}

struct Cursor<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Cursor<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn since(&self, from: usize) -> &'a str {
        &self.text[from..self.at]
    }

    fn take(&mut self, word: &str) -> bool {
        let is_there = self.rest().starts_with(word);
        self.at += if is_there { word.len() } else { 0 };
        is_there
    }

    fn take_until(&mut self, is_end: impl Fn(char) -> bool) -> &'a str {
        let from = self.at;
        self.at += self.rest().find(is_end).unwrap_or(self.rest().len());
        self.since(from)
    }

    fn take_line(&mut self) -> &'a str {
        self.take_until(|letter| LINE_ENDS.contains(&letter))
    }

    /// Over white space and comments.
    fn skip(&mut self) {
        loop {
            self.take_until(|letter| !letter.is_ascii_whitespace());
            if !self.rest().starts_with('#') {
                return;
            }
            self.take_line();
        }
    }

    fn is_at_word(&self, word: &str) -> bool {
        let rest = self.rest().strip_prefix(word);
        rest.is_some_and(|rest| rest.chars().next().is_none_or(|letter| letter.is_ascii_whitespace()))
    }

    fn skip_to_document(&mut self) {
        self.skip();
        while self.rest().starts_with('%') || self.is_at_word("...") {
            self.take_line();
            self.skip();
        }
        if self.is_at_word("---") {
            self.take("---");
        }
    }

    fn column(&self) -> usize {
        self.text[..self.at].chars().rev().take_while(|letter| !LINE_ENDS.contains(letter)).count()
    }

    fn place(&mut self, node: &'a Node, is_in_flow: bool) -> Option<Place<'a>> {
        let from = self.at;
        let is_empty =
            matches!(&node.kind, Kind::Scalar { text, style: ScalarStyle::Plain, .. } if text.is_empty());
        let (mut anchor, mut tag) = (None, None);
        loop {
            let before = self.at;
            self.skip();
            // The next line of an empty value is another entry's.
            let has_left = is_empty && self.since(before).contains(LINE_ENDS);
            let is_the_keys = matches!(node.kind, Kind::Mapping(_)) && self.is_key_in_line();
            if has_left || !self.rest().starts_with(['&', '!']) || is_the_keys {
                self.at = if is_empty { before } else { self.at };
                break;
            }
            let word = self
                .take_until(|letter| letter.is_ascii_whitespace() || is_in_flow && ",]}".contains(letter));
            if word.starts_with('&') { anchor = Some(word) } else { tag = Some(word) }
        }
        let head = self.since(from);
        let shape = match &node.kind {
            Kind::Sequence(items) => {
                self.collection(items.iter().map(|item| (None, &**item)), '[', is_in_flow)?
            }
            Kind::Mapping(pairs) => {
                self.collection(pairs.iter().map(|(key, value)| (Some(&**key), &**value)), '{', is_in_flow)?
            }
            _ => Shape::Leaf(self.leaf(node)?),
        };
        let tail = if is_in_flow || matches!(shape, Shape::Block(..)) { "" } else { self.take_line() };
        Some(Place { node, head, anchor, tag, shape, tail })
    }

    /// In `&a key: value` the anchor is the key's, and not the mapping's.
    fn is_key_in_line(&self) -> bool {
        let words = self.rest().split_inclusive([' ', '\t', '\r', '\n']);
        let mut others =
            words.filter(|word| word.ends_with(LINE_ENDS) || !word.starts_with([' ', '\t', '&', '!']));
        others.next().is_some_and(|word| !word.starts_with(['\r', '\n', '&', '!', '#', '{']))
    }

    fn leaf(&mut self, node: &Node) -> Option<&'a str> {
        let from = self.at;
        match &node.kind {
            Kind::Scalar { text, style: ScalarStyle::Plain, .. } => self.pass_letters(text)?,
            Kind::Scalar { text, style: ScalarStyle::Literal | ScalarStyle::Folded, .. } => {
                self.take_line();
                self.pass_letters(text)?;
                self.take_line();
            }
            Kind::Scalar { style, .. } => {
                let quote = if *style == ScalarStyle::SingleQuoted { "'" } else { "\"" };
                self.take(quote).then_some(())?;
                loop {
                    if quote == "'" && self.take("''") {
                        continue;
                    }
                    if self.take(quote) {
                        break;
                    }
                    if quote == "\"" {
                        self.take("\\");
                    }
                    self.at += self.rest().chars().next()?.len_utf8();
                }
            }
            _ => {
                self.take_until(|letter| letter.is_ascii_whitespace() || ",]}".contains(letter));
            }
        }
        Some(self.since(from))
    }

    /// A scalar without escapes differs from its source in white space only.
    fn pass_letters(&mut self, scalar: &str) -> Option<()> {
        for word in scalar.split_ascii_whitespace() {
            self.take_until(|letter| !letter.is_ascii_whitespace());
            self.take(word).then_some(())?;
        }
        Some(())
    }

    fn collection(
        &mut self,
        children: impl Iterator<Item = (Option<&'a Node>, &'a Node)>,
        bracket: char,
        is_in_flow: bool,
    ) -> Option<Shape<'a>> {
        let start = self.at;
        let is_flow = self.rest().starts_with(bracket);
        let column = if is_flow || is_in_flow { 0 } else { self.column() };
        self.at += usize::from(is_flow);
        let mut entries = Vec::new();
        for (key, value) in children {
            let from = self.at;
            self.skip();
            let (lead, from) = (self.since(from), self.at);
            match key {
                Some(key) => self.pass_key(key)?,
                None => (is_flow || self.take("-")).then_some(())?,
            }
            let label = self.since(from);
            let mut value = self.place(value, is_flow || is_in_flow)?;
            adopt(&mut value.head, &mut value.shape, false);
            entries.push(Entry { lead, label, key, value, after: if is_flow { self.after() } else { "" } });
        }
        if !is_flow {
            // `[a: b]` has a mapping without brackets.
            return Some(if is_in_flow {
                Shape::Leaf(self.since(start))
            } else {
                entries.last_mut()?.after = self.deeper_comments(column);
                Shape::Block(column, entries)
            });
        }
        let from = self.at;
        self.skip();
        let closing = self.since(from);
        (self.take("]") || self.take("}")).then_some(Shape::Flow(entries, closing))
    }

    fn deeper_comments(&mut self, column: usize) -> &'a str {
        let from = self.at;
        self.skip();
        self.at = from + split_lead(self.since(from), column)[0].len();
        self.since(from)
    }

    fn pass_key(&mut self, key: &'a Node) -> Option<()> {
        if self.is_at_word("?") {
            self.take("?");
        }
        self.place(key, true)?;
        let end = self.at;
        self.skip();
        if !self.take(":") {
            self.at = end;
        }
        Some(())
    }

    fn after(&mut self) -> &'a str {
        let from = self.at;
        self.skip();
        if !self.take(",") {
            self.at = from;
        }
        if self.rest().trim_start_matches(BLANKS).starts_with('#') {
            self.take_line();
        }
        self.since(from)
    }
}
