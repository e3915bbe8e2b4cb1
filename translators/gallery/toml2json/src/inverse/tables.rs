//! Changes tables that are written as lines. Their keys keep the order of the file.

use std::ops::Range;

use data::{Map, Value};
use filter::Failure;

use super::lines::{Form, children};
use super::{Changes, Node, Writer, fresh, impossible, json_of};
use crate::pairing::{pair_fields, pair_items};

impl Writer<'_> {
    /// `path` leads to the table, and its first `headed` names to the nearest table with a header.
    pub fn table(
        &mut self,
        node: &Node,
        new: &Map<String, Value>,
        path: &[&str],
        headed: usize,
    ) -> Result<Changes, Failure> {
        let (Some(table), Value::Object(old)) = (node.get_ref().as_table(), json_of(node)) else {
            return Err(impossible());
        };
        let has_header = self.form(node) == Form::Header;
        let headed = if has_header { path.len() } else { headed };
        let mut left: Vec<_> = table.iter().map(Some).collect();
        let (mut changes, mut added) = (Changes::new(), Vec::new());
        // A new key goes below the key before it.
        let first =
            children(node).flat_map(|(_, child)| self.lines(child, false)).map(|line| line.start).min();
        let all = self.lines(node, true);
        let top = path.is_empty().then(|| all.first().map_or(self.text.len(), |line| line.start));
        let mut place = first.or(has_header.then(|| self.own_lines(node).end)).or(top);
        for ((name, value), paired) in new.iter().zip(pair_fields(&old, new)) {
            let path = [path, &[name]].concat();
            let kept = paired.and_then(|at| {
                left[at].take_if(|(key, child)| self.can_hold(child, value, key.get_ref() != name))
            });
            let Some((key, child)) = kept else {
                self.additions.add(Some(name), value);
                match place.filter(|_| path.len() > 1 || !value.is_object()) {
                    Some(at) => changes.push((at..at, fresh::pair(&path[headed..], value)? + self.line_end)),
                    None => added.push((name, value)),
                }
                continue;
            };
            if key.get_ref() != name {
                changes.push((key.span(), fresh::key(name)));
            }
            place = self.lines(child, false).last().map(|line| line.end).or(place);
            changes.extend(match (self.form(child), value) {
                _ if old[&**key.get_ref()] == *value => continue,
                (Form::Headers, Value::Array(items)) => self.items(child, items, &path)?,
                (Form::Header | Form::Implied, Value::Object(fields)) => {
                    self.table(child, fields, &path, headed)?
                }
                _ => vec![(child.span(), self.value(child, value)?)],
            });
        }
        for (key, child) in left.into_iter().flatten() {
            changes.extend(self.remove(Some(key.get_ref()), child));
        }
        let end = all.last().filter(|_| !path.is_empty()).map_or(self.text.len(), |line| line.end);
        let (tables, values): (Vec<_>, Vec<_>) = added.into_iter().partition(|(_, value)| value.is_object());
        if !values.is_empty() {
            changes.push((end..end, self.section(fresh::dotted(path), values)?));
        }
        for (name, value) in tables {
            let header = fresh::dotted(&[path, &[name]].concat());
            changes.push((end..end, self.section(header, value.as_object().into_iter().flatten())?));
        }
        Ok(changes)
    }

    /// A name can be changed where it is written once.
    fn can_hold(&self, node: &Node, new: &Value, is_renamed: bool) -> bool {
        let has_headers_below =
            || children(node).any(|(_, child)| self.lines(child, true) != self.lines(child, false));
        match (self.form(node), new) {
            (Form::Value, _) => true,
            (Form::Header, Value::Object(_)) => !is_renamed || !has_headers_below(),
            (Form::Implied, Value::Object(fields)) => !is_renamed && !fields.is_empty(),
            (Form::Headers, Value::Array(items)) => {
                !is_renamed && !items.is_empty() && items.iter().all(Value::is_object)
            }
            _ => false,
        }
    }

    /// The tables that stay take each other's places, in their new order.
    fn items(&mut self, node: &Node, new: &[Value], path: &[&str]) -> Result<Changes, Failure> {
        let old: Vec<&Node> = children(node).map(|(_, item)| item).collect();
        let pairs = pair_items(&old.iter().map(|item| json_of(item)).collect::<Vec<_>>(), new);
        let extent = |item: &&Node| self.lines(item, true).into_iter().reduce(|a, b| a.start..b.end);
        let extents: Vec<Range<usize>> = old.iter().filter_map(extent).collect();
        let (kept, removed): (Vec<usize>, Vec<usize>) =
            (0..old.len()).partition(|at| pairs.contains(&Some(*at)));
        let mut changes: Changes = removed.into_iter().flat_map(|at| self.remove(None, old[at])).collect();
        let (mut places, mut end) = (kept.into_iter(), None);
        for (item, paired) in new.iter().zip(pairs) {
            let fields = item.as_object().ok_or_else(impossible)?;
            if let Some(at) = paired
                && let Some(place) = places.next()
            {
                let inner = self.table(old[at], fields, path, 0)?;
                changes.push((extents[place].clone(), self.changed(extents[at].clone(), inner)?));
                end = Some(extents[place].end);
                continue;
            }
            self.additions.add(None, item);
            let text = self.section(format!("[{}]", fresh::dotted(path)), fields)?;
            let start = self.with_empty_line(extents[0].start);
            let at = end.unwrap_or(start);
            changes.push((at..at, text));
        }
        Ok(changes)
    }

    fn section<'v>(
        &self,
        name: String,
        fields: impl IntoIterator<Item = (&'v String, &'v Value)>,
    ) -> Result<String, Failure> {
        let header = format!("{0}[{name}]{0}", self.line_end);
        fields
            .into_iter()
            .try_fold(header, |text, (name, value)| Ok(text + &fresh::pair(&[name], value)? + self.line_end))
    }

    fn remove(&mut self, key: Option<&str>, node: &Node) -> Changes {
        let form = self.form(node);
        let mut changes = Changes::new();
        if matches!(form, Form::Value | Form::Header) {
            let lines = self.own_lines(node);
            self.note_removed(key, node, &self.text[lines.clone()]);
            let start = if form == Form::Header { self.with_empty_line(lines.start) } else { lines.start };
            changes.push((start..lines.end, String::new()));
        }
        if form != Form::Value {
            changes.extend(children(node).flat_map(|(key, child)| self.remove(key, child)));
        }
        changes
    }

    /// The start of the empty line above a header, if it has one.
    fn with_empty_line(&self, start: usize) -> usize {
        self.text[..start]
            .strip_suffix(self.line_end)
            .filter(|before| before.ends_with('\n'))
            .map_or(start, str::len)
    }

    pub fn note_removed(&mut self, key: Option<&str>, node: &Node, text: &str) {
        let value = json_of(node);
        let hides_type = node.get_ref().is_datetime()
            || (value.is_f64() && value.as_f64().is_some_and(|it| it.fract() == 0.0));
        if hides_type || text.matches('#').count() > value.to_string().matches('#').count() {
            self.removed.push((key.map(String::from), value));
        }
    }
}
