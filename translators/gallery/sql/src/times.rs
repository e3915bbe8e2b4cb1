//! Finds columns of times of day, such as `9:05` or `1:00 PM`, whose order as text is not that of the clock.

use std::collections::BTreeMap;

use data::types::is_missing;

use crate::usage::Query;
use crate::written_date::{Order, to_iso};

/// A time, and a later one that comes before it as text. None unless all texts are times.
pub fn misordered_times<'a>(
    texts: impl Iterator<Item = &'a str>,
    query: &'a Query,
) -> Option<(&'a str, &'a str)> {
    let mut times = BTreeMap::new();
    for text in texts.filter(|text| !is_missing(text.trim())) {
        if !times.contains_key(text) {
            times.insert(text, time_of(text)?);
        }
    }
    let constants = || query.strings().filter_map(|text| Some((text, time_of(text)?)));
    if !times.is_empty() && constants().any(|(text, _)| query.ranks(text)) {
        times.extend(constants());
    }
    let mut neighbours = times.iter().zip(times.iter().skip(1));
    neighbours.find(|(first, second)| first.1 > second.1).map(|(late, early)| (*early.0, *late.0))
}

/// As HH:MM:SS. A score such as 2:1 is no time.
fn time_of(text: &str) -> Option<String> {
    let (hour, rest) = text.trim().split_once(':')?;
    let is_clock = hour.len() <= 2 && matches!(rest.as_bytes(), [b'0'..=b'9', b'0'..=b'9', ..]);
    is_clock.then(|| to_iso(text, Order::DayFirst))?
}
