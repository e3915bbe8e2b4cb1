//! Reads an edited view in JSON. Tools such as jq print all numbers anew, 1.10 as 1.1, and some sort keys. That is no edit.

use data::{Value, json_values, repeats_key};
use filter::Failure;

use crate::pairing::{pair_fields, pair_items};

/// The values of `text`. A number that was only printed anew has its digits from `old`.
pub fn edited_values(text: &str, old: &[Value]) -> Result<Vec<Value>, Failure> {
    let mut new = json_values(text)?;
    if repeats_key(text, &new) {
        return Err(Failure::input("The edited text has a key twice in one object: remove one of the two"));
    }
    let mut numbers = Numbers { is_by_hand: new.iter().any(has_spare_zero), rounded: None };
    numbers.restore_items(old, &mut new);
    let is_sorted = new != old && new.iter().all(has_sorted_keys);
    old.iter().zip(&mut new).for_each(|(old, new)| restore_order(old, new, is_sorted));
    match numbers.rounded {
        Some(number) if new == old => Err(Failure::input(format!(
            "The only change is that {number} was rounded, as some tools do to long numbers: if you mean it, edit the source itself"
        ))),
        _ => Ok(new),
    }
}

struct Numbers {
    /// The text still has a number like 2.50, so its writer leaves zeros alone.
    is_by_hand: bool,
    rounded: Option<String>,
}

impl Numbers {
    fn restore_items(&mut self, old: &[Value], new: &mut [Value]) {
        for (paired, item) in pair_items(old, new).into_iter().zip(new) {
            paired.inspect(|at| self.restore(&old[*at], item));
        }
    }

    fn restore(&mut self, old: &Value, new: &mut Value) {
        match (old, new) {
            (old, new) if old == new => {}
            (Value::Array(old), Value::Array(new)) => self.restore_items(old, new),
            (Value::Object(old), Value::Object(new)) => {
                let values: Vec<&Value> = old.values().collect();
                for (paired, value) in pair_fields(old, new).into_iter().zip(new.values_mut()) {
                    paired.inspect(|at| self.restore(values[*at], value));
                }
            }
            (Value::Number(old), Value::Number(new))
                if let Some(float) = old.as_f64()
                    && new.as_f64() == Some(float) =>
            {
                let (before, after) = (old.as_str(), new.as_str());
                let is_rounded = digits(before) != digits(after);
                let is_reprinted = if is_rounded {
                    [format!("{float:e}"), format!("{float:.16e}")]
                        .iter()
                        .any(|print| digits(print) == digits(after))
                } else {
                    [before, after].concat().contains(['e', 'E'])
                        || (!self.is_by_hand && after.len() < before.len())
                };
                if is_reprinted {
                    self.rounded = self.rounded.take().or(is_rounded.then(|| before.into()));
                    *new = old.clone();
                }
            }
            // YAML 1.1 takes 2e-7 for a text.
            (Value::Number(old), Value::Number(new))
                if old.as_str().contains('.') && !new.as_str().contains('.') =>
            {
                *new = new.as_str().replacen('e', ".0e", 1).parse().unwrap_or(new.clone());
            }
            _ => {}
        }
    }
}

/// `is_sorted` says that a tool has sorted all keys. JavaScript puts those first that are numbers.
fn restore_order(old: &Value, new: &mut Value, is_sorted: bool) {
    match (old, new) {
        (Value::Array(old), Value::Array(new)) => {
            for (paired, item) in pair_items(old, new).into_iter().zip(new) {
                paired.inspect(|at| restore_order(&old[*at], item, is_sorted));
            }
        }
        (Value::Object(old), Value::Object(new)) => {
            let number = |key: &String| key.parse().unwrap_or(u32::MAX);
            let has_numbers_first =
                new.keys().is_sorted_by_key(number) && !old.keys().is_sorted_by_key(number);
            if has_numbers_first
                || (is_sorted && !old.keys().filter(|key| new.contains_key(*key)).is_sorted())
            {
                let kept = old
                    .keys()
                    .filter(|key| new.contains_key(*key))
                    .map(|key| (key.clone(), Value::Null))
                    .collect();
                let fields = std::mem::replace(new, kept);
                new.extend(fields);
            }
            for (key, value) in new {
                old.get(key).inspect(|old| restore_order(old, value, is_sorted));
            }
        }
        _ => {}
    }
}

fn has_sorted_keys(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().all(has_sorted_keys),
        Value::Object(fields) => fields.keys().is_sorted() && fields.values().all(has_sorted_keys),
        _ => true,
    }
}

/// The significant ones.
fn digits(number: &str) -> String {
    number.split(['e', 'E']).next().unwrap_or("").replace(['-', '.'], "").trim_matches('0').into()
}

fn has_spare_zero(value: &Value) -> bool {
    match value {
        // jq keeps all digits of a longer one.
        Value::Number(number) if number.as_str().len() <= f64::DIGITS as usize => {
            let fraction = number.as_str().split_once('.').map_or("", |(_, fraction)| fraction);
            fraction.len() > 1 && fraction.ends_with('0') && !fraction.contains(['e', 'E'])
        }
        Value::Array(items) => items.iter().any(has_spare_zero),
        Value::Object(fields) => fields.values().any(has_spare_zero),
        _ => false,
    }
}
