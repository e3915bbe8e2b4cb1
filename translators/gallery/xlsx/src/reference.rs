//! Names of cells, as `AB12`.

/// Row and column, from 0.
pub type Place = (u32, u32);

pub struct Area {
    pub start: Place,
    pub end: Place,
}

impl Area {
    pub fn parse(text: &str) -> Option<Self> {
        let (start, end) = text.split_once(':')?;
        Some(Self { start: place_of(start)?, end: place_of(end)? })
    }
}

pub fn place_of(name: &str) -> Option<Place> {
    let (column, row) = halves(name.trim());
    row_of(row).zip(column_of(column))
}

pub fn cell_name((row, column): Place) -> String {
    format!("{}{}", column_name(column), u64::from(row) + 1)
}

/// A formula as it is after a copy to another cell: references without `$` move along.
pub fn moved_formula(formula: &str, from: Place, to: Place) -> String {
    let is_end = |letter: char| !letter.is_alphanumeric() && !"$_.\\".contains(letter);
    let (mut moved, mut closing) = (String::new(), None);
    for piece in formula.split_inclusive(is_end) {
        let word = piece.trim_end_matches(is_end);
        let end = &piece[word.len()..];
        let is_in_range = end == ":" || moved.ends_with(':');
        let is_reference =
            closing.is_none() && !["(", "!", "["].contains(&end) && (is_in_range || place_of(word).is_some());
        moved += is_reference.then(|| moved_reference(word, from, to)).flatten().as_deref().unwrap_or(word);
        moved += end;
        closing = match (closing, end) {
            (None, "\"" | "'") => Some(end),
            (None, "[") => Some("]"),
            _ => closing.filter(|mark| *mark != end),
        };
    }
    moved
}

fn moved_reference(name: &str, from: Place, to: Place) -> Option<String> {
    let (column, row) = halves(name);
    let stays = |half: &str| half.is_empty() || half.starts_with('$');
    let column = if stays(column) {
        column.into()
    } else {
        column_name((column_of(column)? + to.1).checked_sub(from.1)?)
    };
    let row = if stays(row) {
        row.into()
    } else {
        (row_of(row)?.checked_add(to.0)?.checked_sub(from.0)? + 1).to_string()
    };
    Some(column + &row)
}

fn halves(name: &str) -> (&str, &str) {
    name.split_at(name.rfind(|letter: char| letter.is_ascii_alphabetic()).map_or(0, |at| at + 1))
}

fn row_of(digits: &str) -> Option<u32> {
    digits.trim_start_matches('$').parse::<u32>().ok()?.checked_sub(1)
}

fn column_of(letters: &str) -> Option<u32> {
    let letters = Some(letters.trim_start_matches('$')).filter(|letters| letters.len() <= 3)?;
    letters
        .chars()
        .try_fold(0, |sum, letter| Some(sum * 26 + letter.to_digit(36)?.checked_sub(10)? + 1))?
        .checked_sub(1)
}

fn column_name(column: u32) -> String {
    let rests = std::iter::successors(Some(column), |rest| (rest / 26).checked_sub(1));
    let letters: Vec<char> = rests.map(|rest| char::from(b'A' + (rest % 26) as u8)).collect();
    letters.iter().rev().collect()
}
