//! The order of dates and times in ISO 8601. As texts, they differ by their zone, a `T`, and zeros that are left out.

use std::cmp::Ordering;

use crate::dates::is_iso;
use crate::written_date::days_in;

const DAY_MINUTES: i32 = 24 * 60;
const MIDNIGHT: [u8; 19] = *b"0000-00-00 00:00:00";
/// Where the time of day begins in that form.
const CLOCK_AT: usize = 11;
/// Of a duration.
const HOUR_DIGITS_MAX: usize = 5;
const SECOND_NANOS: i64 = 1_000_000_000;
/// More than any duration, so that a negative one plus this has 18 digits and no sign.
const BIAS_NANOS: i64 = 500_000_000 * SECOND_NANOS;

/// A text that sorts by time: `2025-01-15 09:00:00.5` in UTC. It is in two parts, so that a comparison allocates nothing.
pub struct Instant<'a> {
    head: [u8; MIDNIGHT.len()],
    head_len: usize,
    tail: &'a [u8],
}

impl<'a> Instant<'a> {
    /// Reads a date, a date with a time, a time alone or a duration. Without a zone it is UTC, as for SQLite's functions.
    pub fn parse(text: &'a str) -> Option<Self> {
        let bytes = text.as_bytes();
        let mut head = MIDNIGHT;
        let has_day = is_iso(text);
        let clock = if has_day {
            head[..10].copy_from_slice(&bytes[..10]);
            match &bytes[10..] {
                [] => return Some(Self { head, head_len: head.len(), tail: &[] }),
                [b' ' | b'T', clock @ ..] => clock,
                _ => return None,
            }
        } else {
            bytes
        };
        let (sign, clock) = match clock {
            [b'-', unsigned @ ..] if !has_day => (-1, unsigned),
            _ => (1, clock),
        };
        let hour_digits =
            if has_day { 2 } else { clock.iter().take_while(|byte| byte.is_ascii_digit()).count() };
        if !(1..=HOUR_DIGITS_MAX).contains(&hour_digits) {
            return None;
        }
        let (hour, clock) = clock.split_at_checked(hour_digits)?;
        let [b':', _, _, rest @ ..] = clock else { return None };
        let (second, rest) = match rest {
            [b':', _, _, after @ ..] => (number(&rest[1..3])?, after),
            _ => (0, rest),
        };
        let (fraction, zone) = match rest {
            [b'.' | b',', after @ ..] => {
                after.split_at(after.iter().take_while(|byte| byte.is_ascii_digit()).count())
            }
            _ => rest.split_at(0),
        };
        let minutes = number(hour)? * 60 + number(&clock[1..3])? - offset_minutes(zone)?;
        let days = minutes.div_euclid(DAY_MINUTES);
        write(&mut head[11..13], minutes.rem_euclid(DAY_MINUTES) / 60);
        write(&mut head[14..16], minutes.rem_euclid(60));
        write(&mut head[17..], second);
        let tail = &fraction[..fraction.iter().rposition(|digit| *digit != b'0').map_or(0, |at| at + 1)];
        if has_day {
            add_days(&mut head, days)?;
            return Some(Self { head, head_len: head.len(), tail });
        }
        let fraction_nanos = number(&std::array::from_fn::<_, 9, _>(|at| *tail.get(at).unwrap_or(&b'0')))?;
        let nanos = sign * (i64::from(minutes * 60 + second) * SECOND_NANOS + i64::from(fraction_nanos));
        if days == 0 && nanos >= 0 {
            head.copy_within(CLOCK_AT.., 0);
            return Some(Self { head, head_len: head.len() - CLOCK_AT, tail });
        }
        // A duration, or a time that UTC puts on the day before or after, must not wrap around.
        head[0] = if nanos < 0 { b'-' } else { b'9' };
        write(&mut head[1..], nanos + BIAS_NANOS);
        Some(Self { head, head_len: head.len(), tail: &[] })
    }

    /// Any other text keeps its spelling, so the start of a date, such as `2025-01`, sorts in the right place.
    pub fn of(text: &'a str) -> Self {
        Self::parse(text).unwrap_or_else(|| {
            let head_len = text.len().min(CLOCK_AT);
            let mut head = MIDNIGHT;
            head[..head_len].copy_from_slice(&text.as_bytes()[..head_len]);
            if is_iso(text) && head[10] == b'T' {
                head[10] = b' ';
            }
            Self { head, head_len, tail: &text.as_bytes()[head_len..] }
        })
    }

    pub fn compare(&self, other: &Instant) -> Ordering {
        self.bytes().cmp(other.bytes())
    }

    pub fn bytes(&self) -> impl Iterator<Item = u8> {
        self.head[..self.head_len].iter().chain(self.tail).copied()
    }
}

fn offset_minutes(zone: &[u8]) -> Option<i32> {
    let (sign, digits) = match zone.trim_ascii_start() {
        [] | b"Z" | b"UTC" => return Some(0),
        [b'+', digits @ ..] => (1, digits),
        [b'-', digits @ ..] => (-1, digits),
        _ => return None,
    };
    let minutes = match digits {
        [_, _] => 0,
        [_, _, b':', _, _] | [_, _, _, _] => number(&digits[digits.len() - 2..])?,
        _ => return None,
    };
    Some(sign * (number(&digits[..2])? * 60 + minutes))
}

/// No zone is more than a day from UTC.
fn add_days(date: &mut [u8], days: i32) -> Option<()> {
    if days == 0 {
        return Some(());
    }
    let mut year = number(&date[..4])?;
    let mut month = number(&date[5..7])?;
    let mut day = number(&date[8..10])? + days.signum();
    if day < 1 {
        (year, month) = if month > 1 { (year, month - 1) } else { (year - 1, 12) };
        day = days_in(year as u32, month as u32) as i32;
    } else if day > days_in(year as u32, month as u32) as i32 {
        (year, month) = if month < 12 { (year, month + 1) } else { (year + 1, 1) };
        day = 1;
    }
    write(&mut date[..4], year);
    write(&mut date[5..7], month);
    write(&mut date[8..10], day);
    (0..=9999).contains(&year).then_some(())
}

fn number(digits: &[u8]) -> Option<i32> {
    digits.iter().try_fold(0, |sum, digit| digit.is_ascii_digit().then(|| sum * 10 + i32::from(digit - b'0')))
}

fn write(digits: &mut [u8], number: impl Into<i64>) {
    let mut number: i64 = number.into();
    for digit in digits.iter_mut().rev() {
        *digit = b'0' + number.rem_euclid(10) as u8;
        number /= 10;
    }
}
