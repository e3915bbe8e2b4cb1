//! Checks for wrong figures: MiniJinja puts every text above every number, and adds missing values up to 0.

use std::cmp::Ordering;
use std::sync::Once;

use data::types::Type;
use minijinja::machinery::{Instruction, Instructions};
use minijinja::value::Kwargs;
use minijinja::{Environment, Error, ErrorKind, State, Value, filters};

const ADVICE: &str = "types=true or the filter float makes numbers of text";

pub fn add_checks(environment: &mut Environment, is_strict: bool) {
    add_order_note(environment, "min", filters::min);
    add_order_note(environment, "max", filters::max);
    add_order_note(environment, "sort", filters::sort);
    if is_strict {
        add_comparison(environment, &["<", "lt", "lessthan"], Ordering::is_lt);
        add_comparison(environment, &["<=", "le"], Ordering::is_le);
        add_comparison(environment, &[">", "gt", "greaterthan"], Ordering::is_gt);
        add_comparison(environment, &[">=", "ge"], Ordering::is_ge);
        environment.add_filter("sum", sum);
    }
}

/// The engine has no hook for operators, so they become calls of the functions that `add_checks` adds.
pub fn check_operators(instructions: &mut Instructions) {
    for at in 0.. {
        let Some(instruction) = instructions.get_mut(at) else { return };
        let name = match instruction {
            Instruction::Lt => "<",
            Instruction::Lte => "<=",
            Instruction::Gt => ">",
            Instruction::Gte => ">=",
            _ => continue,
        };
        *instruction = Instruction::CallFunction(name, Some(2));
    }
}

/// The first of `names` is the operator. All are tests, as for `selectattr`.
fn add_comparison(environment: &mut Environment, names: &[&'static str], holds: fn(Ordering) -> bool) {
    environment.add_function(names[0], move |left: &Value, right: &Value| {
        if left.is_undefined() || right.is_undefined() {
            return Err(Error::from(ErrorKind::UndefinedError));
        }
        compare(left, right).map(holds)
    });
    for name in names {
        environment.add_test(*name, move |left: &Value, right: &Value| compare(left, right).map(holds));
    }
}

fn compare(left: &Value, right: &Value) -> Result<Ordering, Error> {
    for (one, other) in [(left, right), (right, left)] {
        if let Some(text) = one.as_str().filter(|_| other.is_number()) {
            let reason = format!("the text \"{text:.40}\" is compared with the number {other}; {ADVICE}");
            return Err(Error::new(ErrorKind::InvalidOperation, reason));
        }
    }
    note_order(left, right);
    Ok(left.cmp(right))
}

fn add_order_note(
    environment: &mut Environment,
    name: &'static str,
    filter: fn(&State, Value, Kwargs) -> Result<Value, Error>,
) {
    environment.add_filter(name, move |state: &State, list: Value, options: Kwargs| {
        let mut keys = keys_of(&list, options.peek("attribute").unwrap_or(None));
        keys.retain(|key| number_in(key).is_some());
        keys.sort();
        keys.windows(2).for_each(|pair| note_order(&pair[0], &pair[1]));
        filter(state, list, options)
    });
}

/// No error, since codes may be meant to have the order of text.
fn note_order(left: &Value, right: &Value) {
    static NOTE: Once = Once::new();
    if let (Some(first), Some(second)) = (number_in(left), number_in(right))
        && first.total_cmp(&second) != left.cmp(right)
    {
        NOTE.call_once(|| eprintln!("\"{left}\" and \"{right}\" were compared as text; {ADVICE}"));
    }
}

fn number_in(value: &Value) -> Option<f64> {
    ['.', ','].into_iter().find_map(|mark| Type::Number(mark, "").literal(value.as_str()?)?.parse().ok())
}

/// Some items may lack the value. If all do, its name is probably mistyped.
fn sum(
    state: &State,
    list: Value,
    attribute: Option<&str>,
    start: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let keys = keys_of(&list, attribute.or(options.peek("attribute")?));
    if !keys.is_empty() && keys.iter().all(Value::is_undefined) {
        return Err(Error::new(ErrorKind::UndefinedError, "no item has the attribute to add up"));
    }
    filters::sum(state, list, attribute, start, options)
}

/// The items, or their values at a path such as `prices.0`.
fn keys_of(list: &Value, attribute: Option<&str>) -> Vec<Value> {
    let step = |item: Value, part: &str| {
        part.parse().map_or_else(|_| item.get_attr(part), |at| item.get_item_by_index(at)).unwrap_or_default()
    };
    let key = |item| attribute.into_iter().flat_map(|path| path.split('.')).fold(item, step);
    list.try_iter().into_iter().flatten().map(key).collect()
}
