//! Writes the pieces of a YAML text again, with new values.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use data::{Map, Value};
use saphyr_parser::ScalarStyle;

use super::fresh::{Fresh, Site, inline, label, site_of};
use super::layout::{BLANKS, Entry, LINE_ENDS, Place, Shape};
use super::pairing::{pair, pair_items};
use crate::document::{Kind, Node};

/// `documents` is the layout of `text`, and `old` its values.
pub fn stream(
    text: &str,
    (documents, rest): &(Vec<Entry>, &str),
    old: &[Value],
    new: &[Value],
    uses_blocks: bool,
) -> String {
    let line_end = ["\r\n", "\r"].into_iter().find(|end| text.contains(end)).unwrap_or("\n");
    let mut writer = Writer { fresh: Fresh { line_end, uses_blocks }, anchors: HashMap::new() };
    let mut yaml = String::new();
    // A text without a document has comments at most, which stay on top.
    if documents.is_empty() && !rest.trim().is_empty() {
        yaml = format!("{}{line_end}", rest.trim_end());
    }
    for (i, (value, paired)) in new.iter().zip(pair_items(&old[..documents.len()], new)).enumerate() {
        writer.anchors.clear();
        let lead = paired.map_or("", |old| documents[old].lead);
        if i > 0 && !lead.starts_with(LINE_ENDS) {
            yaml += line_end;
        }
        if i > 0 && !lead.ends_with("---") {
            yaml += &format!("---{line_end}");
        }
        yaml += if i == 0 && paired != Some(0) { lead.trim_start() } else { lead };
        let body = match paired {
            Some(old) => writer.place(&documents[old].value, value, Site::Root),
            None => writer.fresh.value(value, Site::Root, ""),
        };
        yaml += if lead.ends_with("---") { &body } else { body.trim_start() };
    }
    yaml + if documents.is_empty() { line_end } else { rest }
}

/// An entry of the new collection.
struct Row<'a> {
    old: Option<usize>,
    key: Option<&'a str>,
    /// None for a `<<` that stays.
    value: Option<&'a Value>,
}

struct Writer {
    fresh: Fresh,
    /// The new values of the anchored nodes that have been written.
    anchors: HashMap<*const Node, Value>,
}

impl Writer {
    fn place(&mut self, place: &Place, new: &Value, site: Site) -> String {
        let text = self.continued(place, new, site).unwrap_or_else(|| self.replaced(place, new, site));
        if place.anchor.is_some() {
            self.anchors.insert(place.node, new.clone());
        }
        text
    }

    /// The place with its own syntax; None where that cannot hold the new value.
    fn continued(&mut self, place: &Place, new: &Value, site: Site) -> Option<String> {
        let Place { node, head, tail, .. } = place;
        let body = match (&place.shape, &node.kind) {
            (Shape::Leaf(text), _) if self.value_now(node).as_ref() == Some(new) => text.to_string(),
            (Shape::Leaf(text), Kind::Scalar { style, .. }) => {
                if text.is_empty() || place.has_tag || new.is_array() || new.is_object() {
                    return None;
                }
                return Some(format!("{head}{}", self.scalar(text, *style, tail, new, site)));
            }
            (Shape::Leaf(_), _) => return None,
            (Shape::Block(column, entries), _) => {
                let rows = self.rows(node, entries, new).filter(|rows| !rows.is_empty())?;
                self.block(entries, &rows, *column)
            }
            (Shape::Flow(entries, closing), _) => {
                let rows = self.rows(node, entries, new)?;
                if entries.is_empty() && !rows.is_empty() {
                    return None;
                }
                let (open, close) = if new.is_array() { ('[', ']') } else { ('{', '}') };
                format!("{open}{}{close}", self.flow(entries, &rows, closing, site))
            }
        };
        Some(format!("{head}{body}{tail}"))
    }

    /// A new value in the place, which keeps its anchor and the comments beside its key.
    fn replaced(&self, place: &Place, new: &Value, site: Site) -> String {
        let comment = match place.shape {
            Shape::Leaf(text) if text.starts_with(['|', '>']) => header_comment(text),
            _ if place.tail.contains('#') => place.tail,
            _ if site == Site::InFlow => "",
            _ => comments_in(place.head),
        };
        let Some(anchor) = place.anchor else { return self.fresh.value(new, site, comment) };
        // In `- &a b: c` the anchor would be the key's, so the entries begin in the next line.
        let site = if let Site::AfterDash(column) = site { Site::AfterKey(column) } else { site };
        format!(" {anchor}{}", self.fresh.value(new, site, comment))
    }

    fn scalar(&self, old: &str, style: ScalarStyle, tail: &str, new: &Value, site: Site) -> String {
        let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
        let comment = if is_block { header_comment(old) } else { tail };
        let first_line = old.split(LINE_ENDS).skip(1).find(|line| is_block && !line.trim().is_empty());
        let column = first_line.map_or(site.inner_column(), |line| line.len() - line.trim_start().len());
        let is_quoted = matches!(style, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted);
        let block = self.fresh.block(new, site, column, comment).filter(|_| !is_quoted);
        block.unwrap_or_else(|| inline(new, site, style) + comment)
    }

    /// What a node would read as if it were written unchanged. None if it has an alias whose anchor is gone.
    fn value_now(&self, node: &Node) -> Option<Value> {
        match &node.kind {
            Kind::Alias(target) => self.anchors.get(&Rc::as_ptr(target)).cloned(),
            Kind::Sequence(items) => items.iter().map(|item| self.value_now(item)).collect(),
            _ => node.to_json().ok(),
        }
    }

    /// None where the new value is of another kind.
    fn rows<'v>(&self, node: &Node, entries: &[Entry], new: &'v Value) -> Option<Vec<Row<'v>>> {
        match (&node.kind, new) {
            (Kind::Sequence(_), Value::Array(items)) => {
                let pairs = pair_items(node.to_json().ok()?.as_array()?, items);
                Some(
                    items
                        .iter()
                        .zip(pairs)
                        .map(|(item, old)| Row { old, key: None, value: Some(item) })
                        .collect(),
                )
            }
            (Kind::Mapping(_), Value::Object(fields)) => self.field_rows(entries, fields),
            _ => None,
        }
    }

    fn field_rows<'v>(&self, entries: &[Entry], fields: &'v Map<String, Value>) -> Option<Vec<Row<'v>>> {
        let names = entries.iter().map(|entry| Some(entry.key?.name().ok()?.to_string()));
        let names: Vec<String> = names.collect::<Option<_>>()?;
        let is_merge = |i: usize| entries[i].key.is_some_and(Node::is_merge_key);
        // A `<<` stays while the mapping has all its keys.
        let (mut merges, mut merged) = (Vec::new(), Map::new());
        for i in (0..entries.len()).filter(|&i| is_merge(i)) {
            let sources = match self.value_now(entries[i].value.node) {
                Some(Value::Array(sources)) => sources,
                source => vec![source.unwrap_or_default()],
            };
            let fits = |source: &Value| {
                source.as_object().is_some_and(|it| it.keys().all(|key| fields.contains_key(key)))
            };
            if sources.iter().all(fits) {
                merges.push(Row { old: Some(i), key: None, value: None });
                for (key, value) in sources.iter().filter_map(Value::as_object).flatten() {
                    merged.entry(key).or_insert_with(|| value.clone());
                }
            }
        }
        let own: HashSet<&String> = names.iter().collect();
        let written: Vec<_> = fields
            .iter()
            .filter(|(key, value)| own.contains(key) || merged.get(*key) != Some(value))
            .collect();
        let keys: Vec<String> = written.iter().map(|(key, _)| key.to_string()).collect();
        // Another key with the same value is a rename.
        let pairs = pair(&names, &keys, |old, new| {
            (!is_merge(old) && entries[old].value.node.to_json().ok()? == *written[new].1).then_some(0)
        });
        let rows = written.iter().zip(pairs).map(|((key, value), old)| Row {
            old,
            key: Some(key),
            value: Some(value),
        });
        let mut rows: Vec<Row> = rows.collect();
        // JSON shows an overriding key at the place of the merged one, so its order says nothing here.
        if (0..entries.len()).any(is_merge) {
            rows.append(&mut merges);
            rows.sort_by_key(|row| row.old.unwrap_or(usize::MAX));
        }
        Some(rows)
    }

    fn row(&mut self, entries: &[Entry], row: &Row, column: Option<usize>) -> String {
        let Some(entry) = row.old.map(|old| &entries[old]) else {
            return self.fresh.entry(row.key, row.value.unwrap_or(&Value::Null), column);
        };
        let site = site_of(entry.key.is_some(), column);
        let merge =
            row.value.is_none().then(|| self.value_now(entry.value.node)).flatten().unwrap_or_default();
        let value = self.place(&entry.value, row.value.unwrap_or(&merge), site);
        // `{a, b}` has keys without colons.
        let lacks_colon = !entry.label.ends_with(':') && value.starts_with(' ') && column.is_none();
        match row.key {
            Some(key) if lacks_colon || entry.key.and_then(|old| old.name().ok()) != Some(key) => {
                label(key, site) + &value
            }
            _ if entry.label.is_empty() => value.trim_start().into(),
            _ => format!("{}{value}", entry.label),
        }
    }

    fn block(&mut self, entries: &[Entry], rows: &[Row], column: usize) -> String {
        let line = self.fresh.new_line(column);
        let kept: HashSet<usize> = rows.iter().filter_map(|row| row.old).collect();
        // The comment lines above removed entries go to the next entry that stays.
        let (mut leads, mut orphans) = (Vec::new(), String::new());
        for (i, entry) in entries.iter().enumerate() {
            let lead = if i == 0 { &line } else { entry.lead };
            if kept.contains(&i) {
                leads.push(std::mem::take(&mut orphans) + lead);
            } else {
                leads.push(String::new());
                orphans += lead.trim_end();
            }
        }
        let mut text = String::new();
        for (i, row) in rows.iter().enumerate() {
            let lead = row.old.map_or(&line, |old| &leads[old]);
            text += if i == 0 { lead.trim_start() } else { lead };
            text += &self.row(entries, row, Some(column));
        }
        text + &orphans
    }

    fn flow(&mut self, entries: &[Entry], rows: &[Row], closing: &str, site: Site) -> String {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return closing.into() };
        let indentation = |lead: &str| Some(lead.len() - lead.rfind(LINE_ENDS)? - 1);
        let column = entries.iter().find_map(|entry| indentation(entry.lead));
        let line = self.fresh.new_line(column.unwrap_or(site.inner_column()));
        let between = if indentation(last.lead).is_some() { &line } else { " " };
        let has_comma = |after: &str| after.lines().any(|line| line.trim_start().starts_with(','));
        let (mut text, mut is_in_comment) = (String::new(), false);
        for (i, row) in rows.iter().enumerate() {
            let lead = match row.old {
                _ if i == 0 => first.lead,
                Some(old @ 1..) => entries[old].lead,
                _ => between,
            };
            text += if is_in_comment && !lead.contains(LINE_ENDS) { &line } else { lead };
            text += &self.row(entries, row, None);
            let after = row.old.map_or("", |old| entries[old].after);
            text += &match (has_comma(after), i + 1 < rows.len() || has_comma(last.after)) {
                (false, true) => format!(",{after}"),
                (true, false) => after.replacen(',', "", 1),
                _ => after.into(),
            };
            is_in_comment = after.contains('#');
        }
        text + if is_in_comment && !closing.contains(LINE_ENDS) { &line } else { closing }
    }
}

/// What follows the indicators in the first line of a block scalar.
fn header_comment(block: &str) -> &str {
    let header = block.split(LINE_ENDS).next().unwrap_or_default();
    header.find(BLANKS).map_or("", |at| &header[at..])
}

/// From the white space before the first comment to the end of the last.
fn comments_in(head: &str) -> &str {
    head.find('#').map_or("", |at| head[head[..at].trim_end().len()..].trim_end())
}
