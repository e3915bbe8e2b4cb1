//! Changes the values after `=`: scalars, and arrays and tables in brackets.

use std::ops::Range;

use data::Value;
use filter::Failure;

use super::lines::{Form, children};
use super::{Changes, Node, Writer, fresh, impossible, json_of};
use crate::pairing::{pair_fields, pair_items};

/// The text between two entries, without its comma.
struct Gap {
    /// The rest of the earlier entry's line, if a line ends here.
    tail: String,
    /// The later entry's comment lines and indentation.
    lead: String,
    has_comma: bool,
}

impl Writer<'_> {
    pub fn value(&mut self, node: &Node, new: &Value) -> Result<String, Failure> {
        let changes = self.changes(node, new)?;
        self.changed(node.span(), changes)
    }

    fn changes(&mut self, node: &Node, new: &Value) -> Result<Changes, Failure> {
        let (old, written) = (json_of(node), &self.text[node.span()]);
        let is_filled = children(node).next().is_some();
        let (entries, pairs): (Vec<(Option<&str>, &Value)>, _) = match (&old, new) {
            _ if old == *new => return Ok(Changes::new()),
            (Value::Array(old), Value::Array(new)) if is_filled || written.contains('\n') => {
                (new.iter().map(|item| (None, item)).collect(), pair_items(old, new))
            }
            (Value::Object(old), Value::Object(new)) if is_filled || written.contains('\n') => {
                (new.iter().map(|(key, value)| (Some(&**key), value)).collect(), pair_fields(old, new))
            }
            _ => {
                if new.is_array() || new.is_object() {
                    self.additions.add(None, new);
                }
                let text = fresh::like(node.get_ref(), written, new, self.line_end);
                return Ok(vec![(node.span(), text.map_or_else(|| fresh::inline(new), Ok)?)]);
            }
        };
        let inner: Vec<_> = children(node).collect();
        let stays = |(at, paired): (usize, &Option<usize>)| {
            paired.is_some_and(|old| inner[old].0 == entries[at].0 && (old == at || new.is_object()))
        };
        if inner.len() == pairs.len() && pairs.iter().enumerate().all(stays) {
            let all = pairs
                .iter()
                .flatten()
                .zip(entries)
                .map(|(old, (_, value))| self.changes(inner[*old].1, value));
            return Ok(all.collect::<Result<Vec<_>, _>>()?.concat());
        }
        if inner.iter().map(|(_, child)| *child).chain([node]).any(|one| self.form(one) != Form::Value) {
            return Err(impossible());
        }
        let inside = node.span().start + 1..node.span().end - 1;
        Ok(vec![(inside.clone(), self.rearranged(node, inside, &entries, &pairs)?)])
    }

    fn rearranged(
        &mut self,
        node: &Node,
        inside: Range<usize>,
        entries: &[(Option<&str>, &Value)],
        pairs: &[Option<usize>],
    ) -> Result<String, Failure> {
        let old: Vec<_> = children(node).collect();
        let keys: Vec<Range<usize>> =
            node.get_ref().as_table().into_iter().flatten().map(|(key, _)| key.span()).collect();
        let start = |at: usize| keys.get(at).map_or(old[at].1.span().start, |key| key.start);
        let ends = [inside.start].into_iter().chain(old.iter().map(|(_, child)| child.span().end));
        let gaps = ends.zip((0..old.len()).map(start).chain([inside.end]));
        let gaps: Vec<Gap> = gaps.map(|(from, to)| Gap::new(&self.text[from..to])).collect();
        let (first, last) = (&gaps[0], &gaps[old.len()]);
        let indentation = gaps[..old.len()].iter().find_map(|gap| Some(gap.lead.rsplit_once('\n')?.1));
        let line = format!("{}{}", self.line_end, indentation.unwrap_or("    "));
        let between = if gaps[old.len().saturating_sub(1)].lead.contains('\n') { &line } else { " " };
        let (mut text, mut tail) = (String::new(), &*first.tail);
        for (at, ((key, value), paired)) in entries.iter().zip(pairs).enumerate() {
            let lead = match paired.map(|old| (old, &*gaps[old].lead)) {
                Some((old, lead)) if lead.contains('\n') || (old > 0 && at > 0) => lead,
                _ if at > 0 => between,
                _ if first.lead.contains('\n') => &line,
                _ => &first.lead,
            };
            text.extend([tail, if tail.contains('#') && !lead.contains('\n') { &line } else { lead }]);
            text += &if let Some(at) = *paired {
                let mut changes = self.changes(old[at].1, value)?;
                changes
                    .extend(key.filter(|_| *key != old[at].0).map(|key| (keys[at].clone(), fresh::key(key))));
                self.changed(start(at)..old[at].1.span().end, changes)?
            } else {
                self.additions.add(*key, value);
                let model = old.first().filter(|_| key.is_none());
                let alike = model.and_then(|(_, it)| {
                    fresh::like(it.get_ref(), &self.text[it.span()], value, self.line_end)
                });
                alike.map_or_else(
                    || key.map_or_else(|| fresh::inline(value), |key| fresh::pair(&[key], value)),
                    Ok,
                )?
            };
            text += if at + 1 < entries.len() || last.has_comma { "," } else { "" };
            tail = paired.map_or("", |old| &gaps[old + 1].tail);
        }
        for (at, (key, child)) in old.iter().enumerate().filter(|(at, _)| !pairs.contains(&Some(*at))) {
            self.note_removed(
                *key,
                child,
                &[&gaps[at].lead, &self.text[child.span()], &gaps[at + 1].tail].concat(),
            );
        }
        Ok(text
            + tail
            + if tail.contains('#') && !last.lead.contains('\n') { self.line_end } else { &last.lead })
    }
}

impl Gap {
    fn new(text: &str) -> Self {
        let is_separator =
            |at: &usize| !text[..*at].rsplit('\n').next().is_some_and(|line| line.contains('#'));
        let comma = text.match_indices(',').map(|(at, _)| at).find(is_separator);
        let text = comma.map_or(text.into(), |at| [&text[..at], &text[at + 1..]].concat());
        let (tail, lead) = text.split_at(text.find(['\r', '\n']).unwrap_or(0));
        Self { tail: tail.into(), lead: lead.into(), has_comma: comma.is_some() }
    }
}
