//! The values that a save writes from their JSON alone. One that was moved there would lose all that JSON does not show.

use std::collections::HashSet;

use data::Value;

use crate::pairing::identity;

#[derive(Default)]
pub struct Additions(HashSet<(Option<String>, String)>);

impl Additions {
    /// An item of an array has no key.
    pub fn add(&mut self, key: Option<&str>, value: &Value) {
        self.0.insert((key.map(String::from), identity(value)));
        self.0.insert((None, identity(value)));
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.add(None, item)),
            Value::Object(fields) => fields.iter().for_each(|(key, value)| self.add(Some(key), value)),
            _ => {}
        }
    }

    /// Without a key: in any place.
    pub fn has(&self, key: Option<&str>, value: &Value) -> bool {
        !self.0.is_empty() && self.0.contains(&(key.map(String::from), identity(value)))
    }
}
