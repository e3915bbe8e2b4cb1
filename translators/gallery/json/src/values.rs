//! One level of a JSON value whose syntax has been checked.

use std::fmt::{self, Formatter};

use filter::Failure;
use serde_core::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

type Members<'a> = Vec<(String, &'a RawValue)>;

/// The members of an object, or the elements of an array by their indexes.
pub fn children(value: &str) -> Result<Option<Members<'_>>, Failure> {
    if !value.starts_with(['{', '[']) {
        return Ok(None);
    }
    serde_json::Deserializer::from_str(value).deserialize_any(Children).map(Some).map_err(Failure::input)
}

/// A string without its quotes, or another value as it is written, and a line end.
pub fn contents(value: &str) -> Result<String, Failure> {
    let text = if value.starts_with('"') {
        serde_json::from_str::<Text>(value).map_err(Failure::input)?.0
    } else {
        value.into()
    };
    Ok(text + "\n")
}

struct Children;

impl<'a> Visitor<'a> for Children {
    type Value = Members<'a>;

    fn expecting(&self, formatter: &mut Formatter) -> fmt::Result {
        formatter.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some((Text(key), value)) = map.next_entry()? {
            members.push((key, value));
        }
        Ok(members)
    }

    fn visit_seq<A: SeqAccess<'a>>(self, mut elements: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some(value) = elements.next_element()? {
            members.push((members.len().to_string(), value));
        }
        Ok(members)
    }
}

/// A string that may have half of a surrogate pair, which `String` refuses. That half becomes U+FFFD.
struct Text(String);

impl<'a> Deserialize<'a> for Text {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(Text(String::new()))
    }
}

impl Visitor<'_> for Text {
    type Value = Self;

    fn expecting(&self, formatter: &mut Formatter) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Self, E> {
        // A surrogate comes as three invalid bytes, of which the first is ED.
        let mark = |invalid: &[u8]| if invalid.starts_with(&[0xed]) { "\u{fffd}" } else { "" };
        Ok(Text(bytes.utf8_chunks().flat_map(|chunk| [chunk.valid(), mark(chunk.invalid())]).collect()))
    }
}
