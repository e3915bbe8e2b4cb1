//! An axis with ticks at round numbers, at round times, or at categories.

use std::ops::Range;

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime};
use jiff::fmt::strtime;
use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};

const DAY: f64 = 86_400.0;
/// Times are civil ones, since a `Timestamp` ends before 9999-12-31, which tables use for "no end".
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
/// In seconds, up to two weeks.
const TIME_STEPS: [f64; 16] = [
    1.0,
    5.0,
    15.0,
    30.0,
    60.0,
    300.0,
    900.0,
    1800.0,
    3600.0,
    10_800.0,
    21_600.0,
    43_200.0,
    DAY,
    2.0 * DAY,
    7.0 * DAY,
    14.0 * DAY,
];

pub enum Scale {
    Numbers,
    /// Seconds since 1970.
    Time,
    /// At 0, 1, 2 and so on.
    Categories(Vec<String>),
}

pub struct Axis {
    pub range: Range<f64>,
    pub ticks: Vec<(f64, String)>,
}

impl Axis {
    /// Covers the values, with about `count` ticks at most.
    pub fn new(scale: &Scale, values: impl Iterator<Item = f64>, count: usize) -> Self {
        // Years get no ticks at halves, and days none at hours.
        let unit = if matches!(scale, Scale::Time) { DAY } else { 1.0 };
        let mut are_whole = true;
        let values = values.inspect(|value| are_whole &= value % unit == 0.0);
        let (low, high) =
            values.fold((f64::MAX, f64::MIN), |(low, high), value| (low.min(value), high.max(value)));
        let count = count.max(2);
        match scale {
            Scale::Numbers => Self::of_numbers(low, high, count, are_whole),
            Scale::Time if low == high => Self::of_times(low - DAY, high + DAY, count, are_whole),
            Scale::Time => Self::of_times(low, high, count, are_whole),
            Scale::Categories(names) => {
                let ticks = names.iter().enumerate().step_by(names.len().div_ceil(count));
                Self {
                    range: -0.5..names.len() as f64 - 0.5,
                    ticks: ticks.map(|(at, name)| (at as f64, name.clone())).collect(),
                }
            }
        }
    }

    fn of_numbers(low: f64, high: f64, count: usize, are_whole: bool) -> Self {
        // Values that are equal, or nearly, still need a range.
        let is_flat = high - low <= (high.abs() * 1e-12).max(1e-150);
        let room = if is_flat { (high.abs() * 0.1).max(1.0) } else { 0.0 };
        let (low, high) = (low - room, high + room);
        let step = round_step((high - low) / count as f64).max(if are_whole { 1.0 } else { 0.0 });
        let (first, last) = ((low / step).floor(), (high / step).ceil());
        let decimals = (-step.log10().floor()).max(0.0) as usize;
        let largest = first.abs().max(last.abs()) * step;
        let digits = (largest.log10().floor() - step.log10().floor()) as usize;
        let label = |value: f64| match value {
            0.0 => "0".into(),
            _ if (1e-5..1e12).contains(&largest) => format!("{value:.decimals$}"),
            _ => format!("{value:.digits$e}"),
        };
        let ticks = (0..=(last - first) as usize).map(|index| (first + index as f64) * step);
        Self { range: first * step..last * step, ticks: ticks.map(|value| (value, label(value))).collect() }
    }

    fn of_times(low: f64, high: f64, count: usize, are_days: bool) -> Self {
        let least = ((high - low) / count as f64).max(if are_days { DAY } else { 0.0 });
        let time = |seconds: f64| EPOCH.saturating_add(SignedDuration::from_secs(seconds as i64));
        let year = |seconds: f64| i32::from(time(seconds).year());
        let (places, format): (Vec<f64>, _) = if let Some(&step) =
            TIME_STEPS.iter().find(|step| **step >= least)
        {
            let format = match step {
                DAY.. => "%Y-%m-%d",
                60.0.. if (low / DAY).floor() != (high / DAY).floor() => "%m-%d %H:%M",
                60.0.. => "%H:%M",
                _ => "%H:%M:%S",
            };
            (
                ((low / step).ceil() as i64..=(high / step).floor() as i64)
                    .map(|index| index as f64 * step)
                    .collect(),
                format,
            )
        } else {
            let months = least / (30.5 * DAY);
            let step = [1, 2, 3, 6].into_iter().find(|step| f64::from(*step) >= months);
            let step = step.unwrap_or_else(|| 12 * round_step((months / 12.0).max(1.0)) as i32);
            let all = (year(low) * 12..(year(high) + 1) * 12).filter(|month| month % step == 0);
            let starts =
                all.filter_map(|month| Date::new((month / 12) as i16, (month % 12 + 1) as i8, 1).ok());
            let places = starts.map(|day| seconds(day.into())).filter(|place| (low..=high).contains(place));
            (places.collect(), if step < 12 { "%Y-%m" } else { "%Y" })
        };
        // The day of room around a single date may lie outside the years 0 to 9999.
        let years = seconds(Date::ZERO.into())..seconds(DateTime::MAX);
        let places = places.into_iter().filter(|place| years.contains(place));
        let ticks = places.map(|place| (place, time(place).strftime(format).to_string()));
        Self { range: low..high, ticks: ticks.collect() }
    }
}

/// The least of 1, 2, 5, 10, 20 and so on that is not below the given one.
fn round_step(least: f64) -> f64 {
    let power = 10f64.powf(least.log10().floor());
    power * [1.0, 2.0, 5.0].into_iter().find(|factor| factor * power >= least).unwrap_or(10.0)
}

/// Of an ISO 8601 date with or without a time. A time with an offset is shown in UTC.
pub fn seconds_of(text: &str) -> Option<f64> {
    let text = text.trim().replacen(' ', "T", 1);
    // jiff would take 01-02-03 for the year 1.
    text.get(..4)
        .filter(|year| year.bytes().all(|byte| byte.is_ascii_digit()) && text[4..].starts_with('-'))?;
    let text = cut_to_milliseconds(text);
    let local = || {
        let parse = |rest| DateTime::strptime("%Y -%m -%d T%H :%M :%S%.f", format!("{text}{rest}")).ok();
        [":00", "", "T00:00:00"].iter().find_map(parse)
    };
    zoned_seconds(&text).or_else(|| local().map(seconds))
}

/// jiff refuses a fraction of more than nine digits.
fn cut_to_milliseconds(text: String) -> String {
    let Some((whole, rest)) = text.split_once('.') else { return text };
    let (fraction, zone) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
    format!("{whole}.{fraction:.3}{zone}")
}

/// RFC 3339 allows `t` and `z`, and ISO 8601 the minus sign.
fn zoned_seconds(text: &str) -> Option<f64> {
    let text = text.to_ascii_uppercase().replace('Z', "+00:00").replace('−', "-");
    let time = strtime::parse("%Y-%m-%dT%H:%M:%S%.f%:z", text).ok()?;
    Some(seconds(time.to_datetime().ok()?) - f64::from(time.offset()?.seconds()))
}

fn seconds(time: DateTime) -> f64 {
    time.duration_since(EPOCH).as_millis() as f64 / 1000.0
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, (from, to): (i32, i32)) -> i32 {
        let share = (value - self.range.start) / (self.range.end - self.range.start);
        from + (share * f64::from(to - from)).round() as i32
    }

    fn key_points<Hint: KeyPointHint>(&self, hint: Hint) -> Vec<f64> {
        self.ticks.iter().filter(|_| !hint.weight().allow_light_points()).map(|tick| tick.0).collect()
    }

    fn range(&self) -> Range<f64> {
        self.range.clone()
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, value: &f64) -> String {
        self.ticks.iter().find(|tick| tick.0 == *value).map(|tick| tick.1.clone()).unwrap_or_default()
    }
}
