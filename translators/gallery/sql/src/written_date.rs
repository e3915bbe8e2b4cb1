//! Dates as people and logs write them: `15.01.2025`, `Jan 15, 2025 3:04 PM`, `15/Jan/2025:10:00:00 +0100`.

/// In English and German. Three letters or more of a name are enough.
const MONTHS: [&str; 12] = [
    "january januar",
    "february februar",
    "march märz mrz",
    "april",
    "may mai",
    "june juni",
    "july juli",
    "august",
    "september",
    "october oktober",
    "november",
    "december dezember",
];
const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday \
    montag dienstag mittwoch donnerstag freitag samstag sonntag";
const SHORT_GERMAN_WEEKDAYS: [&str; 7] = ["mo", "di", "mi", "do", "fr", "sa", "so"];
const FILLERS: [&str; 7] = ["st", "nd", "rd", "th", "of", "at", "t"];
pub const BYTES_MAX: usize = 64;

#[derive(Clone, Copy, PartialEq)]
pub enum Order {
    DayFirst,
    MonthFirst,
    YearFirst,
}

pub const ORDERS: [(&str, Order); 3] =
    [("dmy", Order::DayFirst), ("mdy", Order::MonthFirst), ("ymd", Order::YearFirst)];

#[derive(Clone, PartialEq)]
pub enum Reading {
    /// In the form of ISO 8601 that SQLite reads.
    Date(String),
    Ambiguous,
    NoDate,
}

/// The date that `text` is in all of these orders in which it is one.
pub fn read(text: &str, orders: &[Order]) -> Reading {
    let mut dates = orders.iter().filter_map(|order| to_iso(text, *order));
    match dates.next() {
        None => Reading::NoDate,
        Some(first) if dates.all(|other| other == first) => Reading::Date(first),
        Some(_) => Reading::Ambiguous,
    }
}

/// Longer texts are not read, so that a column of prose costs no time. Padding does not count.
fn is_too_long(text: &str) -> bool {
    text.trim().len() > BYTES_MAX
}

/// Whether the text would be a date, if it were not too long.
pub fn is_overlong_date(text: &str) -> bool {
    is_too_long(text) && ORDERS.iter().any(|(_, order)| parse(text, *order).is_some())
}

/// `order` counts only where the text leaves it open.
pub fn to_iso(text: &str, order: Order) -> Option<String> {
    if is_too_long(text) {
        return None;
    }
    parse(text, order)
}

fn parse(text: &str, order: Order) -> Option<String> {
    let text = text.trim().to_lowercase();
    let Some(colon) = text.find(':') else { return day(&text, order) };
    let mut start = text[..colon].trim_end_matches(is_digit).len();
    // A web server's log has a colon between the year and the hour.
    if colon - start == 4 {
        start = colon + 1;
    }
    let (date, time) = text.split_at(start);
    match time.rsplit_once(' ') {
        _ if date.is_empty() => time_of_day(time),
        // date(1) writes the year last.
        Some((time, year)) if year.len() == 4 && year.chars().all(is_digit) => {
            Some(format!("{} {}", day(&format!("{date} {year}"), order)?, time_of_day(time)?))
        }
        _ => Some(format!("{} {}", day(date, order)?, time_of_day(time)?)),
    }
}

fn day(text: &str, order: Order) -> Option<String> {
    let numbers: Vec<&str> = text.split(|letter| !is_digit(letter)).filter(|part| !part.is_empty()).collect();
    let words: Vec<&str> = text
        .split(|letter: char| !letter.is_alphabetic() || "年月日".contains(letter))
        .filter(|word| !word.is_empty() && !FILLERS.contains(word) && !abbreviates(word, WEEKDAYS))
        .filter(|word| !SHORT_GERMAN_WEEKDAYS.contains(word))
        .collect();
    if let [word] = words[..] {
        let month = (MONTHS.iter().position(|names| abbreviates(word, names))? + 1).to_string();
        return match numbers[..] {
            [year, day] if year.len() == 4 => checked_day(year, &month, day),
            [day, year] => checked_day(year, &month, day),
            _ => None,
        };
    }
    match (&numbers[..], order) {
        _ if !words.is_empty() => None,
        ([all], _) if all.len() == 8 => checked_day(&all[..4], &all[4..6], &all[6..]),
        ([year, month, day], _) if year.len() == 4 => checked_day(year, month, day),
        ([year, month, day], Order::YearFirst) => checked_day(year, month, day),
        ([day, month, year], Order::DayFirst) => checked_day(year, month, day),
        ([month, day, year], Order::MonthFirst) => checked_day(year, month, day),
        _ => None,
    }
}

fn checked_day(year: &str, month: &str, day: &str) -> Option<String> {
    // Two digits mean 1969 to 2068, as in POSIX.
    let year = match (year.len(), year.parse::<u32>().ok()?) {
        (4, year) => year,
        (2, year @ 69..) => 1900 + year,
        (2, year) => 2000 + year,
        _ => return None,
    };
    let month = up_to(12, month)?;
    let day = up_to(days_in(year, month), day)?;
    (month > 0 && day > 0).then(|| format!("{year:04}-{month:02}-{day:02}"))
}

pub fn days_in(year: u32, month: u32) -> u32 {
    match month {
        2 if year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

fn time_of_day(text: &str) -> Option<String> {
    let end = text.find(|letter| !is_digit(letter) && !":.,".contains(letter)).unwrap_or(text.len());
    let (clock, fraction) = text[..end].split_once(['.', ',']).unwrap_or((&text[..end], ""));
    let (hour, rest) = clock.split_once(':')?;
    let (minute, second) = rest.split_once(':').unwrap_or((rest, "0"));
    let suffix = text[end..].replace(|letter: char| letter == '.' || letter.is_whitespace(), "");
    let (hour, zone) = match suffix.split_at_checked(2) {
        Some(("am", zone)) => (up_to(12, hour)? % 12, zone),
        Some(("pm", zone)) => (up_to(12, hour)? % 12 + 12, zone),
        _ => (up_to(24, hour)?, suffix.as_str()),
    };
    let point = if fraction.is_empty() { "" } else { "." };
    Some(format!(
        "{hour:02}:{:02}:{:02}{point}{fraction}{}",
        up_to(59, minute)?,
        up_to(59, second)?,
        offset(zone)?
    ))
}

/// Names such as CST stand for several zones, and are not read.
fn offset(zone: &str) -> Option<String> {
    let zone = ["z", "utc", "gmt"].iter().find_map(|name| zone.strip_prefix(name)).unwrap_or(zone);
    if zone.is_empty() {
        return Some(String::new());
    }
    let digits = zone.strip_prefix(['+', '-'])?;
    let (hours, minutes) = match digits.split_once(':') {
        Some(parts) => parts,
        None if digits.len() == 4 => digits.split_at_checked(2)?,
        None => (digits, "0"),
    };
    Some(format!("{}{:02}:{:02}", &zone[..1], up_to(14, hours)?, up_to(59, minutes)?))
}

fn up_to(max: u32, digits: &str) -> Option<u32> {
    digits.parse().ok().filter(|number| digits.len() <= 2 && *number <= max)
}

fn abbreviates(word: &str, names: &str) -> bool {
    word.len() >= 3 && names.split(' ').any(|name| name.starts_with(word))
}

fn is_digit(letter: char) -> bool {
    letter.is_ascii_digit()
}
