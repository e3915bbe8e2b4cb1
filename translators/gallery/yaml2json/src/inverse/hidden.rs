//! The parts of a YAML text that its view does not show, for values that are moved or copied to another place.

use std::collections::{HashMap, HashSet};

use saphyr_parser::ScalarStyle;

use super::layout::{Entry, Shape};
use super::spelling::{OldType, old_type};
use crate::additions::Additions;
use crate::document::{Kind, Node};

/// For each key, a value whose spelling matters, as `mode: 0644` or `become: yes`. New values of that key follow it.
pub fn models(documents: &[Entry]) -> HashMap<String, String> {
    let model = |entry: &Entry| {
        let Kind::Scalar { text, style: ScalarStyle::Plain, value } = &entry.value.node.kind else {
            return None;
        };
        let matters = if value.is_string() {
            old_type(text) != OldType::Text
        } else {
            value.is_u64() && text.len() > 1 && text.starts_with('0')
        };
        let key = entry.key?.name().ok()?;
        (matters && entry.value.tag.is_none()).then(|| (key.into(), text.clone()))
    };
    all_entries(documents).into_iter().filter_map(model).collect()
}

/// The reason to refuse a save that writes a value of the source again, without its tag, alias or comment.
pub fn loss(documents: &[Entry], kept: &HashSet<*const Node>, additions: &Additions) -> Option<String> {
    all_entries(documents).into_iter().find_map(|entry| {
        let Entry { lead, key, value, after, .. } = entry;
let is_kept = kept.contains(&std::ptr::from_ref(value.node));
let lost = match value.own_tag() {
            Some(tag) => format!("tag {tag}"),
            None if is_kept => return None,
            None if matches!(value.node.kind, Kind::Alias(_)) => "alias".into(),
            None if [lead, value.head, value.tail, after].iter().any(|text| text.contains('#')) => {
                "comment".into()
            }
None if matches!(&value.node.kind, Kind::Scalar { text, value, .. } if value.is_f64() && text.ends_with('0')) => "last zero".into(),
None => return None,
        };
// A tagged value that is gone is looked for under any key.
let name = key.filter(|_| is_kept || value.tag.is_none()).and_then(|key| key.name().ok());
let line = key.unwrap_or(value.node).span.start.line();
        additions
            .has(name, &value.node.to_json().ok()?)
            .then(|| format!("Line {line} would be moved or copied without its {lost}: edit the YAML itself"))
    })
}

fn all_entries<'a>(entries: &'a [Entry<'a>]) -> Vec<&'a Entry<'a>> {
    let mut all = Vec::new();
    for entry in entries {
        all.push(entry);
        if let Shape::Block(_, inner) | Shape::Flow(inner, _) = &entry.value.shape {
            all.extend(all_entries(inner));
        }
    }
    all
}
