//! YAML as JSON text. Nodes would take some 40 times the memory of their YAML, so only those that an anchor or a merge needs are built.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use data::Value;
use filter::Failure;
use saphyr_parser::{Event, Span};

use crate::document::{DEPTH_MAX, Loader, merged, repeated};

/// The documents as jq prints them: indented by two blanks, or one a line.
pub fn json_text(yaml: &str, compact: bool, strips: bool) -> Result<String, Failure> {
    let mut writer = Writer { loader: Loader::new(yaml, strips), compact };
    let mut text = String::new();
    while let Some((event, span)) = writer.loader.next_root()? {
        writer.value(event, span, 0, &mut text)?;
        text.push('\n');
    }
    Ok(if text.is_empty() { "null\n".into() } else { text })
}

struct Writer<'a> {
    loader: Loader<'a>,
    compact: bool,
}

struct Field {
    /// Its place in the object.
    index: usize,
    text: String,
    is_own: bool,
}

impl<'a> Writer<'a> {
    fn value(
        &mut self,
        event: Event<'a>,
        span: Span,
        depth: usize,
        text: &mut String,
    ) -> Result<(), Failure> {
        match &event {
            Event::SequenceStart(0, tag) if depth < DEPTH_MAX => {
                self.loader.check_tag(tag.as_deref(), span)?;
                self.array(depth, text)
            }
            Event::MappingStart(0, tag) if depth < DEPTH_MAX => {
                self.loader.check_tag(tag.as_deref(), span)?;
                self.object(depth, text)
            }
            _ => {
                let value = self.loader.node(event, span, depth)?.to_json()?;
                text.push_str(&self.built(&value, depth));
                Ok(())
            }
        }
    }

    fn array(&mut self, depth: usize, text: &mut String) -> Result<(), Failure> {
        text.push('[');
        let mut count = 0;
        loop {
            let (event, span) = self.loader.next()?;
            if event == Event::SequenceEnd {
                self.close(']', count, depth, text);
                return Ok(());
            }
            self.begin_item(count, depth, text);
            self.value(event, span, depth + 1, text)?;
            count += 1;
        }
    }

    /// A mapping's own keys win over merged ones, and an earlier merged mapping over a later one.
    fn object(&mut self, depth: usize, text: &mut String) -> Result<(), Failure> {
        let mut fields: HashMap<String, Field> = HashMap::new();
        loop {
            let (event, span) = self.loader.next()?;
            if event == Event::MappingEnd {
                break;
            }
            let key = self.loader.node(event, span, depth + 1)?;
            let (event, span) = self.loader.next()?;
            if key.is_merge_key() {
                for (name, value) in merged(&key, &*self.loader.node(event, span, depth + 1)?)? {
                    let field =
                        Field { index: fields.len(), text: self.built(&value, depth + 1), is_own: false };
                    fields.entry(name).or_insert(field);
                }
                continue;
            }
            let mut field = Field { index: fields.len(), text: String::new(), is_own: true };
            self.value(event, span, depth + 1, &mut field.text)?;
            match fields.entry(key.name()?.into()) {
                Entry::Occupied(earlier) if earlier.get().is_own => {
                    return Err(repeated(&key, earlier.key()));
                }
                Entry::Occupied(mut earlier) => {
                    *earlier.get_mut() = Field { index: earlier.get().index, ..field }
                }
                Entry::Vacant(place) => drop(place.insert(field)),
            }
        }
        let mut fields: Vec<_> = fields.into_iter().collect();
        fields.sort_unstable_by_key(|(_, field)| field.index);
        text.push('{');
        let count = fields.len();
        for (name, field) in fields {
            self.begin_item(field.index, depth, text);
            text.push_str(&Value::String(name).to_string());
            text.push_str(if self.compact { ":" } else { ": " });
            text.push_str(&field.text);
        }
        self.close('}', count, depth, text);
        Ok(())
    }

    fn built(&self, value: &Value, depth: usize) -> String {
        if self.compact || !(value.is_array() || value.is_object()) {
            return value.to_string();
        }
        // A line end within a string is escaped.
        format!("{value:#}").replace('\n', &format!("\n{}", "  ".repeat(depth)))
    }

    fn begin_item(&self, index: usize, depth: usize, text: &mut String) {
        if index > 0 {
            text.push(',');
        }
        self.new_line(depth + 1, text);
    }

    fn close(&self, bracket: char, count: usize, depth: usize, text: &mut String) {
        if count > 0 {
            self.new_line(depth, text);
        }
        text.push(bracket);
    }

    fn new_line(&self, depth: usize, text: &mut String) {
        if !self.compact {
            text.push('\n');
            text.extend(std::iter::repeat_n("  ", depth));
        }
    }
}
