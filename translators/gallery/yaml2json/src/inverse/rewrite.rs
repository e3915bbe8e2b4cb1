//! Writes the pieces of a YAML text again, with new values.

use std::collections::{HashMap, HashSet};
use std::mem::discriminant;
use std::rc::Rc;

use data::{Map, Value};
use saphyr_parser::ScalarStyle;

use super::comments::{comments_in, header_comment, split_lead};
use super::fresh::{Fresh, Site, label, site_of};
use super::hidden::{loss, models};
use super::layout::{Entry, LINE_ENDS, Place, Shape};
use super::spelling::{is_mode, spelled_like};
use crate::additions::Additions;
use crate::document::{Kind, Node};
use crate::pairing::{pair, pair_items, renaming};

/// `documents` is the layout of `text`, and `old` its values. An error is the reason for a refusal.
pub fn stream(
    text: &str,
    (documents, rest): &(Vec<Entry>, &str),
    old: &[Value],
    new: &[Value],
    uses_blocks: bool,
) -> Result<String, String> {
    let line_end = ["\r\n", "\r"].into_iter().find(|end| text.contains(end)).unwrap_or("\n");
    let mut writer = Writer {
        fresh: Fresh { line_end, uses_blocks, models: models(documents) },
        anchors: HashMap::new(),
        kept: HashSet::new(),
        additions: Additions::default(),
        refusal: None,
    };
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
            None => {
                writer.additions.add(None, value);
                writer.fresh.value(value, Site::Root, "")
            }
        };
        yaml += if lead.ends_with("---") { &body } else { body.trim_start() };
    }
    let refusal = writer.refusal.or_else(|| loss(documents, &writer.kept, &writer.additions));
    refusal.map_or(Ok(yaml + if documents.is_empty() { line_end } else { rest }), Err)
}

/// If the alias followed its anchor, the view would not read back, and an editor's next save would write the old value out.
const DETACHED: &str = "has an alias that would no longer follow its anchor: make the same change in all places that show the value, or edit the YAML itself";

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
    /// The nodes whose places have been written.
    kept: HashSet<*const Node>,
    additions: Additions,
    refusal: Option<String>,
}

impl Writer {
    fn refuse(&mut self, node: &Node, predicate: &str) {
        self.refusal.get_or_insert_with(|| format!("Line {} {predicate}", node.span.start.line()));
    }

    fn place(&mut self, place: &Place, new: &Value, site: Site) -> String {
        self.kept.insert(place.node);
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
            (Shape::Leaf(text), Kind::Scalar { style, value, .. }) => {
                let loses_tag = place.tag.is_some() && discriminant(value) != discriminant(new);
                if text.is_empty() || loses_tag || new.is_array() || new.is_object() {
                    return None;
                }
                if is_mode(text) && new.is_number() && new.to_string().contains(['8', '9']) {
                    self.refuse(node, &format!("has {text}, which many programs read as octal, and {new} is not octal: edit the YAML itself"));
                }
                return Some(format!("{head}{}", self.scalar(text, *style, tail, new, site)));
            }
            (Shape::Leaf(alias), Kind::Alias(_)) => return self.overridden(place, alias, new, site),
            (Shape::Leaf(_), _) => return None,
            (Shape::Block(column, entries), _) => {
                let rows = self.rows(node, entries, new).filter(|rows| !rows.is_empty())?;
                let above = head.split('\n').skip(1).collect::<Vec<_>>().into_iter().nth_back(1);
                if site != Site::Root
                    && rows[1..].iter().any(|row| row.old == Some(0))
                    && above.is_some_and(|line| line.contains('#'))
                {
                    self.refuse(node, "has a comment above it that is indented otherwise, and would not move along: edit the YAML itself");
                }
                self.block(entries, &rows, *column)
            }
            (Shape::Flow(entries, closing), _) => {
                let rows = self.rows(node, entries, new)?;
                if entries.is_empty() && !rows.is_empty() {
                    if closing.contains('#') {
                        self.refuse(
                            node,
                            "has comments in empty brackets, which would be lost: edit the YAML itself",
                        );
                    }
                    return None;
                }
                let (open, close) = if new.is_array() { ('[', ']') } else { ('{', '}') };
                format!("{open}{}{close}", self.flow(entries, &rows, closing, site))
            }
        };
        Some(format!("{head}{body}{tail}"))
    }

    /// An alias whose mapping was edited becomes a `<<`, so that its other keys still follow the anchor.
    fn overridden(&mut self, place: &Place, alias: &str, new: &Value, site: Site) -> Option<String> {
        let old = place.node.to_json().ok()?;
        let keeps_parts = match (&old, new) {
            (Value::Object(old), Value::Object(new)) => {
                old.iter().any(|(key, value)| new.get(key) == Some(value))
            }
            (Value::Array(old), Value::Array(new)) => old.iter().any(|item| new.contains(item)),
            _ => false,
        };
        (keeps_parts || old == *new).then_some(())?;
        let can_merge = site != Site::InFlow && self.value_now(place.node).as_ref() == Some(&old);
        let fields = old.as_object().zip(new.as_object());
        let Some((old, new)) =
            fields.filter(|(old, new)| can_merge && old.keys().all(|key| new.contains_key(key)))
        else {
            self.refuse(place.node, DETACHED);
            return None;
        };
        let line = self.fresh.new_line(site.inner_column());
        let mut text = format!("{}{}{line}<<: {alias}", comments_in(place.head), place.tail);
        for (key, value) in new.iter().filter(|(key, value)| old.get(*key) != Some(value)) {
            self.additions.add(Some(key), value);
            text = text + &line + &self.fresh.entry(Some(key), value, Some(site.inner_column()));
        }
        Some(text)
    }

    /// A new value in the place, which keeps its anchor, its tag and the comments beside its key.
    fn replaced(&mut self, place: &Place, new: &Value, site: Site) -> String {
        let comment = match place.shape {
            Shape::Leaf(text) if text.starts_with(['|', '>']) => header_comment(text),
            _ if place.tail.contains('#') => place.tail,
            _ if site == Site::InFlow => "",
            _ => comments_in(place.head),
        };
        if let Some(tag) = place.own_tag()
            && !place.node.to_json().is_ok_and(|old| discriminant(&old) == discriminant(new))
        {
            self.refuse(
                place.node,
                &format!("has the tag {tag}, so its value must keep its type: edit the YAML itself"),
            );
        }
        if new.is_array() || new.is_object() {
            self.additions.add(None, new);
        }
        let marks: Vec<&str> = place.anchor.into_iter().chain(place.own_tag()).collect();
        if marks.is_empty() {
            return self.fresh.value(new, site, comment);
        }
        // In `- &a b: c` the anchor would be the key's, so the entries begin in the next line.
        let site = if let Site::AfterDash(column) = site { Site::AfterKey(column) } else { site };
        format!(" {}{}", marks.join(" "), self.fresh.value(new, site, comment))
    }

    fn scalar(&self, old: &str, style: ScalarStyle, tail: &str, new: &Value, site: Site) -> String {
        if style == ScalarStyle::Plain
            && let Some(text) = spelled_like(old, new, site == Site::InFlow)
        {
            return text + tail;
        }
        let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
        let comment = if is_block { header_comment(old) } else { tail };
        let first_line = old.split(LINE_ENDS).skip(1).find(|line| is_block && !line.trim().is_empty());
        let column = first_line.map_or(site.inner_column(), |line| line.len() - line.trim_start().len());
        if style == ScalarStyle::Folded
            && let Some(text) = new.as_str()
            && text.lines().count() == 1
            && let Some(block) =
                self.fresh.block(&format!("{}\n", text.trim_end_matches('\n')).into(), site, column, comment)
        {
            return block.replacen('|', if text.ends_with('\n') { ">" } else { ">-" }, 1);
        }
        let is_quoted = matches!(style, ScalarStyle::SingleQuoted | ScalarStyle::DoubleQuoted);
        let block = self.fresh.block(new, site, column, comment).filter(|_| !is_quoted);
        block.unwrap_or_else(|| self.fresh.inline(new, site, style) + comment)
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
    fn rows<'v>(&mut self, node: &Node, entries: &[Entry], new: &'v Value) -> Option<Vec<Row<'v>>> {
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
            (Kind::Mapping(_), Value::Object(fields)) => self.field_rows(node, entries, fields),
            _ => None,
        }
    }

    fn field_rows<'v>(
        &mut self,
        node: &Node,
        entries: &[Entry],
        fields: &'v Map<String, Value>,
    ) -> Option<Vec<Row<'v>>> {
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
        if let Some(merge) = (0..entries.len()).find(|&i| is_merge(i)) {
            let old = node.to_json().ok()?;
            if written.iter().any(|(key, value)| !own.contains(key) && old.get(key) == Some(value)) {
                self.refuse(entries[merge].value.node, DETACHED);
            }
        }
        let pairs = pair(&names, &keys, |old, new| {
            renaming(&entries[old].value.node.to_json().ok()?, written[new].1).filter(|_| !is_merge(old))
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
            let value = row.value.unwrap_or(&Value::Null);
            self.additions.add(row.key, value);
            return self.fresh.entry(row.key, value, column);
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
        let first = line.clone() + entries[0].lead;
        let leads = [&*first].into_iter().chain(entries[1..].iter().map(|entry| entry.lead));
        let leads: Vec<[&str; 3]> = leads.map(|lead| split_lead(lead, column)).collect();
        // Empty lines, and comments of no entry, keep their places between the entries that stay.
        let (mut gaps, mut orphans) = (Vec::new(), String::new());
        for (i, [_, loose, _]) in leads.iter().enumerate() {
            if !orphans.contains('#') && !loose.is_empty() {
                orphans.clear();
            }
            orphans += loose;
            if kept.contains(&i) {
                gaps.push(std::mem::take(&mut orphans));
            }
        }
        let (mut text, mut gaps) = (String::new(), gaps.into_iter());
        for (i, row) in rows.iter().enumerate() {
            let lead = row.old.map_or(line.clone(), |old| gaps.next().unwrap_or_default() + leads[old][2]);
            text += if i == 0 { lead.trim_start() } else { &lead };
            text += &self.row(entries, row, Some(column));
            text += row.old.map_or("", |old| leads.get(old + 1).map_or(entries[old].after, |next| next[0]));
        }
        text + orphans.trim_end()
    }

    fn flow(&mut self, entries: &[Entry], rows: &[Row], closing: &str, site: Site) -> String {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return closing.into() };
        let indentation = |lead: &str| Some(lead.len() - lead.rfind(LINE_ENDS)? - 1);
        let column = entries.iter().find_map(|entry| indentation(entry.lead));
        let line = self.fresh.new_line(column.unwrap_or(site.inner_column()));
        let between = if indentation(last.lead).is_some() { &line } else { " " };
        let has_comma = |after: &str| after.lines().any(|line| line.trim_start().starts_with(','));
        // A comment beside the bracket stays there.
        let (beside, first_lead) = first.lead.split_at(first.lead.find(LINE_ENDS).unwrap_or(0));
        let (mut text, mut is_in_comment) = (beside.to_owned(), beside.contains('#'));
        for (i, row) in rows.iter().enumerate() {
            let lead = match row.old {
                Some(0) if first_lead.contains('#') => first_lead,
                Some(old @ 1..) if entries[old].lead.contains('#') => entries[old].lead,
                _ if i == 0 && first_lead.contains('#') => &line,
                _ if i == 0 => first_lead,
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
