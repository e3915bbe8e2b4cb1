//! Which old entry each new one continues, so that it keeps that entry's comments and style.

use std::collections::{HashMap, VecDeque};

use data::{Map, Value};

/// How many old entries an edited one is compared with.
const CANDIDATES_MAX: usize = 32;
/// Bounds the search for entries that were both moved and edited.
const COMPARISONS_MAX: usize = 100_000;
/// The likeness of collections that have half of their values in common. No two scalars have more.
const HALF: usize = 500;

/// For each new entry, the index of an old one. Entries with equal `ids` pair first, wherever they moved. Then come
/// those that are more than half alike. Any other
/// takes the free old entry after its predecessor that has the highest `likeness(old, new)`, if one has any.
pub fn pair(
    old_ids: &[String],
    new_ids: &[String],
    likeness: impl Fn(usize, usize) -> Option<usize>,
) -> Vec<Option<usize>> {
    let mut pairs = vec![None; new_ids.len()];
    // The common end first: of several equal items, an edited one must not take a later one's place.
    let common = old_ids.iter().rev().zip(new_ids.iter().rev()).take_while(|(old, new)| old == new).count();
    let (old_end, new_end) = (old_ids.len() - common, new_ids.len() - common);
    for i in 0..common {
        pairs[new_end + i] = Some(old_end + i);
    }
    let stays = |i: usize| old_end == new_end && old_ids[i] == new_ids[i];
    let mut free: HashMap<&str, VecDeque<usize>> = HashMap::new();
    for i in (0..old_end).filter(|&i| !stays(i)) {
        free.entry(&old_ids[i]).or_default().push_back(i);
    }
    for i in 0..new_end {
        pairs[i] = if stays(i) { Some(i) } else { free.get_mut(&*new_ids[i]).and_then(VecDeque::pop_front) };
    }
    let mut is_taken = vec![false; old_ids.len()];
    pairs.iter().flatten().for_each(|&old| is_taken[old] = true);
    let free_old: Vec<usize> = (0..old_end).filter(|&old| !is_taken[old]).collect();
    let free_new: Vec<usize> = (0..new_end).filter(|&new| pairs[new].is_none()).collect();
    if free_old.len().saturating_mul(free_new.len()) <= COMPARISONS_MAX {
        let all = free_old.iter().flat_map(|&old| free_new.iter().map(move |&new| (old, new)));
        let mut alike: Vec<_> = all
            .filter_map(|(old, new)| Some((likeness(old, new).filter(|it| *it > HALF)?, old, new)))
            .collect();
        alike.sort_by_key(|&(likeness, old, new)| (usize::MAX - likeness, old.abs_diff(new)));
        for (_, old, new) in alike {
            if pairs[new].is_none() && !std::mem::replace(&mut is_taken[old], true) {
                pairs[new] = Some(old);
            }
        }
    }
    // If nothing else has moved, the others were edited in their places.
    if old_end == new_end
        && pairs
            .iter()
            .enumerate()
            .all(|(new, old)| old.map_or_else(|| likeness(new, new).is_some(), |old| old == new))
    {
        return (0..pairs.len()).map(Some).collect();
    }
    let mut next = 0;
    for new in 0..pairs.len() {
        if pairs[new].is_none() {
            let candidates = (next..old_ids.len()).take(CANDIDATES_MAX).take_while(|&old| !is_taken[old]);
            let best = candidates.filter_map(|old| Some((usize::MAX - likeness(old, new)?, old))).min();
            // An inserted entry leaves the old one to a follower that is more like it.
            pairs[new] = best.map(|(_, old)| old).filter(|&old| {
                let mut followers =
                    (new + 1..pairs.len()).take(CANDIDATES_MAX).take_while(|&i| pairs[i].is_none());
                !followers.any(|other| likeness(old, other) > likeness(old, new))
            });
        }
        if let Some(old) = pairs[new] {
            is_taken[old] = true;
            next = old + 1;
        }
    }
    pairs
}

/// Pairs the items of two arrays.
pub fn pair_items(old: &[Value], new: &[Value]) -> Vec<Option<usize>> {
    let ids = |items: &[Value]| items.iter().map(identity).collect::<Vec<_>>();
    pair(&ids(old), &ids(new), |i, j| Some(likeness(&old[i], &new[j])))
}

/// Pairs the fields of two objects.
pub fn pair_fields(old: &Map<String, Value>, new: &Map<String, Value>) -> Vec<Option<usize>> {
    let [(old_keys, old), (new_keys, new)]: [(Vec<String>, Vec<&Value>); 2] =
        [old, new].map(|fields| fields.iter().map(|(key, value)| (key.clone(), value)).unzip());
    pair(&old_keys, &new_keys, |i, j| renaming(old[i], new[j]))
}

/// The likeness of values under different keys, if the new key is likely the old one renamed.
pub fn renaming(old: &Value, new: &Value) -> Option<usize> {
    match old {
        // A tool puts a renamed key last. Many keys are true, but few have the same text or number.
        Value::String(_) | Value::Number(_) if identity(old) == identity(new) => Some(HALF + 1),
        _ => Some(likeness(old, new)).filter(|likeness| *likeness >= HALF),
    }
}

/// The same for values that differ only in how their numbers are printed, or in the order of keys.
pub fn identity(value: &Value) -> String {
    match value {
        Value::Number(number) if number.is_f64() => number.as_f64().unwrap_or_default().to_string(),
        Value::Array(items) => {
            format!("[{}]", items.iter().map(|item| identity(item) + ",").collect::<String>())
        }
        Value::Object(fields) => {
            let mut pairs: Vec<String> =
                fields.iter().map(|(key, value)| format!("{key:?}{},", identity(value))).collect();
            pairs.sort();
            format!("{{{}}}", pairs.concat())
        }
        _ => value.to_string(),
    }
}

fn likeness(old: &Value, new: &Value) -> usize {
    if old.as_array().is_some_and(|it| !it.is_empty()) || old.as_object().is_some_and(|it| !it.is_empty()) {
        return (equal_share(old, new) * 2.0 * HALF as f64) as usize;
    }
    let (old, new) = (identity(old), identity(new));
    let start = old.bytes().zip(new.bytes()).take_while(|(a, b)| a == b).count();
    let end =
        old.bytes().skip(start).rev().zip(new.bytes().skip(start).rev()).take_while(|(a, b)| a == b).count();
    ((start + end) as f64 / old.len().max(new.len()) as f64 * HALF as f64) as usize
}

/// From 0 to 1.
fn equal_share(old: &Value, new: &Value) -> f64 {
    match (old, new) {
        _ if old == new => 1.0,
        (Value::Object(old), Value::Object(new)) => {
            // The first field counts twice, as it mostly names the item.
            let fields = old.iter().take(1).chain(old);
            fields.filter_map(|(key, value)| Some(equal_share(value, new.get(key)?))).sum::<f64>()
                / (old.len() + 1) as f64
        }
        (Value::Array(old), Value::Array(new)) => {
            old.iter().zip(new).map(|(a, b)| equal_share(a, b)).sum::<f64>() / old.len().max(1) as f64
        }
        _ => f64::from(old.is_number() && old.as_f64() == new.as_f64()),
    }
}
