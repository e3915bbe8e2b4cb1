//! Finds the lines of a key or table. The comments right above a line belong to it.

use std::ops::Range;

use toml::de::DeValue;

use super::{Node, Writer};

#[derive(PartialEq)]
pub enum Form {
    /// It follows `=`.
    Value,
    /// `[name]`, or one `[[name]]`.
    Header,
    /// All `[[name]]` of an array.
    Headers,
    /// A table that is only named on the way to others, as `a` in `a.b = 1` and in `[a.b]`.
    Implied,
}

impl Writer<'_> {
    pub fn form(&self, node: &Node) -> Form {
        match (node.get_ref(), self.text[node.span()].chars().next()) {
            (DeValue::Table(_), Some('{')) => Form::Value,
            (DeValue::Table(_), Some('[')) => Form::Header,
            (DeValue::Table(_), _) => Form::Implied,
            (DeValue::Array(items), _)
                if items.first().is_some_and(|first| self.form(first) == Form::Header) =>
            {
                Form::Headers
            }
            _ => Form::Value,
        }
    }

    /// Of the node and all below it, in the order of the text. Without `deep`, only the lines `key = value` up to a header.
    pub fn lines(&self, node: &Node, deep: bool) -> Vec<Range<usize>> {
        let mut lines = match self.form(node) {
            Form::Value => return vec![self.own_lines(node)],
            Form::Header | Form::Headers if !deep => return Vec::new(),
            Form::Header => vec![self.own_lines(node)],
            _ => Vec::new(),
        };
        lines.extend(children(node).flat_map(|(_, child)| self.lines(child, deep)));
        lines.sort_by_key(|line| line.start);
        lines
    }

    /// Of a value or header.
    pub fn own_lines(&self, node: &Node) -> Range<usize> {
        let Range { start, end } = node.span();
        let start = self.text[..start].rfind('\n').map_or(0, |at| at + 1);
        // The last line of a long string may look like a comment.
        let is_comment = |line: &&str| {
            line.trim_start().starts_with('#') && !line.contains("\"\"\"") && !line.contains("'''")
        };
        let above: usize =
            self.text[..start].split_inclusive('\n').rev().take_while(is_comment).map(str::len).sum();
        // The comment at the top is the file's.
        let is_title = above == start && !self.text[start..].starts_with("[[");
        (if is_title { start } else { start - above })
            ..self.text[end..].find('\n').map_or(end, |at| end + at + 1)
    }
}

/// With their keys, if they have any.
pub fn children<'a>(node: &'a Node<'a>) -> impl Iterator<Item = (Option<&'a str>, &'a Node<'a>)> {
    let fields =
        node.get_ref().as_table().into_iter().flatten().map(|(key, value)| (Some(&**key.get_ref()), value));
    fields.chain(node.get_ref().as_array().into_iter().flatten().map(|item| (None, item)))
}
