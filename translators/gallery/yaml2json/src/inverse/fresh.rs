//! YAML for values that the source does not have yet.

use std::collections::HashMap;

use data::Value;
use saphyr_parser::ScalarStyle;

use super::spelling::{OldType, old_type, spelled_like};
use crate::scalar::plain;

/// Indentation of a new level.
const STEP: usize = 2;

/// Where a value stands. The numbers are the columns of the key or dash before it.
#[derive(Clone, Copy, PartialEq)]
pub enum Site {
    Root,
    AfterKey(usize),
    AfterDash(usize),
    InFlow,
}

impl Site {
    /// The column of the value's own lines.
    pub fn inner_column(self) -> usize {
        match self {
            Self::AfterKey(column) | Self::AfterDash(column) => column + STEP,
            Self::Root | Self::InFlow => 0,
        }
    }
}

pub struct Fresh {
    pub line_end: &'static str,
    /// Whether a string of several lines may be a literal block.
    pub uses_blocks: bool,
    /// By key: a value that new ones are spelled like.
    pub models: HashMap<String, String>,
}

impl Fresh {
    pub fn new_line(&self, column: usize) -> String {
        format!("{}{:column$}", self.line_end, "")
    }

    /// The text after a colon or dash. `comment` ends its first line.
    pub fn value(&self, value: &Value, site: Site, comment: &str) -> String {
        let column = site.inner_column();
        let entries: Vec<String> = match value {
            _ if site == Site::InFlow => Vec::new(),
            Value::Array(items) => items.iter().map(|item| self.entry(None, item, Some(column))).collect(),
            Value::Object(fields) => {
                fields.iter().map(|(key, value)| self.entry(Some(key), value, Some(column))).collect()
            }
            _ => Vec::new(),
        };
        if entries.is_empty() {
            let block = self.block(value, site, column, comment);
            return format!(
                " {}",
                block.unwrap_or_else(|| self.inline(value, site, ScalarStyle::Plain) + comment)
            );
        }
        let line = self.new_line(column);
        let is_compact = matches!(site, Site::AfterDash(_)) && comment.is_empty();
        format!("{comment}{}{}", if is_compact { " " } else { &line }, entries.join(&line))
    }

    /// A pair or an item at a column or, without one, in brackets.
    pub fn entry(&self, key: Option<&str>, value: &Value, column: Option<usize>) -> String {
        let site = site_of(key.is_some(), column);
        let model = key.and_then(|key| self.models.get(key));
        match key {
            Some(key)
                if let Some(text) = model.and_then(|old| spelled_like(old, value, column.is_none())) =>
            {
                format!("{} {text}", label(key, site))
            }
            Some(key) => label(key, site) + &self.value(value, site, ""),
            None if site == Site::InFlow => self.inline(value, site, ScalarStyle::Plain),
            None => format!("-{}", self.value(value, site, "")),
        }
    }

    /// A value on one line. A string gets the style, where that can hold it.
    pub fn inline(&self, value: &Value, site: Site, style: ScalarStyle) -> String {
        match value {
            Value::String(text) => string(text, site, style),
            Value::Array(items) => format!(
                "[{}]",
                items.iter().map(|item| self.entry(None, item, None)).collect::<Vec<_>>().join(", ")
            ),
            Value::Object(fields) => {
                let pairs = fields.iter().map(|(key, value)| self.entry(Some(key), value, None));
                format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
            }
            _ => value.to_string(),
        }
    }

    /// A string of several lines as a literal block, where that can hold it.
    pub fn block(&self, value: &Value, site: Site, column: usize, comment: &str) -> Option<String> {
        let text = value.as_str().filter(|text| self.uses_blocks && text.contains('\n'))?;
        let lines = text.strip_suffix('\n').unwrap_or(text);
        let fits = matches!(site, Site::AfterKey(_) | Site::AfterDash(_))
            && !text.starts_with([' ', '\t', '\n'])
            && !lines.ends_with([' ', '\t', '\n'])
            && !text.contains(|letter| needs_escape(letter) && letter != '\n' && letter != '\t');
        let header = if text.ends_with('\n') { "|" } else { "|-" };
        let lines =
            lines.split('\n').map(|line| self.new_line(if line.is_empty() { 0 } else { column }) + line);
        fits.then(|| format!("{header}{comment}{}", lines.collect::<String>()))
    }
}

/// Of a value in a collection at that column or, without one, in brackets.
pub fn site_of(has_key: bool, column: Option<usize>) -> Site {
    column.map_or(Site::InFlow, if has_key { Site::AfterKey } else { Site::AfterDash })
}

pub fn label(key: &str, site: Site) -> String {
    string(key, site, ScalarStyle::Plain) + ":"
}

fn string(text: &str, site: Site, style: ScalarStyle) -> String {
    if !text.contains(needs_escape) {
        match style {
            ScalarStyle::SingleQuoted => return format!("'{}'", text.replace('\'', "''")),
            ScalarStyle::DoubleQuoted => {}
            _ if can_be_plain(text, site) => return text.into(),
            _ => {}
        }
    }
    let json = Value::from(text).to_string();
    let escaped =
        |letter| if needs_escape(letter) { format!("\\u{:04x}", letter as u32) } else { letter.into() };
    json.chars().map(escaped).collect()
}

pub fn needs_escape(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// Also for the many readers of YAML 1.1, to whom `no` is false, `12:30` a number and `2024-01-01` a date.
fn can_be_plain(text: &str, site: Site) -> bool {
    let is_numeric = text.starts_with(|letter: char| letter.is_ascii_digit())
        && text.matches('.').count() < 2
        && text.chars().all(|letter| letter.is_ascii_digit() || "-+:._ TZb".contains(letter));
    (text.starts_with(|letter: char| letter.is_alphanumeric() || "/_$(".contains(letter))
        || text.starts_with("./"))
        && plain(text).is_string()
        && !(old_type(text) != OldType::Text
            || is_numeric
            || text.ends_with([' ', ':'])
            || text.contains(": ")
            || text.contains(" #"))
        && !(site == Site::InFlow && text.contains([',', '[', ']', '{', '}', ':', '?']))
}
