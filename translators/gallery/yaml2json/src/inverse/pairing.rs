//! Which old entry each new one continues, so that it keeps that entry's comments and style.

use std::collections::{HashMap, VecDeque};

use data::Value;

/// How many old entries an edited one is compared with.
const CANDIDATES_MAX: usize = 32;

/// For each new entry, the index of an old one. Entries with equal `ids` pair first, wherever they moved. Any other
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
    let ids = |items: &[Value]| items.iter().map(Value::to_string).collect::<Vec<_>>();
    pair(&ids(old), &ids(new), |i, j| Some(equal_parts(&old[i], &new[j])))
}

fn equal_parts(old: &Value, new: &Value) -> usize {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            old.iter().filter_map(|(key, value)| Some(equal_parts(value, new.get(key)?))).sum()
        }
        (Value::Array(old), Value::Array(new)) => old.iter().zip(new).map(|(a, b)| equal_parts(a, b)).sum(),
        _ => usize::from(old == new),
    }
}
