//! What a number format says about the meaning of a number: a date, a time, a code such as 00501, or a word.

/// How a cell shows its number.
#[derive(Clone, Default)]
pub enum Style {
    #[default]
    Number,
    Date,
    /// A time of day without its date.
    Time,
    Duration,
    /// Digits that name something, as with `00000`, `###-####` or `0# ## ##`.
    Code(Vec<Piece>),
    /// Text in place of the number, as with `"yes";;"no"`.
    Words(String),
}

#[derive(Clone, Copy, PartialEq)]
pub enum Piece {
    /// `0`, `#` or `?`.
    Digit(char),
    Literal(char),
    /// Any other letter of the code, in lower case.
    Symbol(char),
}

/// The sections of a code such as `[Red]0.00;(0.00);"nil"`.
#[derive(Clone, Default)]
pub struct Format {
    sections: Vec<Section>,
    /// The section for text, if it adds words, as `"ID-"@` does.
    text: Option<Vec<Piece>>,
}

#[derive(Clone, Default)]
struct Section {
    /// An operator and a number, as in `[>=100]`.
    condition: Option<(String, f64)>,
    style: Style,
}

impl Format {
    /// Those from 27 to 36 and from 50 to 58 are the dates of East Asia, and those from 71 to 81 are Thai.
    pub fn built_in(id: u32) -> Self {
        let style = match id {
            46 | 79 => Style::Duration,
            18..=21 | 32 | 33 | 45 | 47 | 75 | 76 | 78 | 80 => Style::Time,
            14..=22 | 27..=36 | 50..=58 | 71..=81 => Style::Date,
            _ => Style::Number,
        };
        Self { sections: vec![Section { condition: None, style }], text: None }
    }

    pub fn of_code(code: &str) -> Self {
        let (mut sections, mut pieces, mut text) = (Vec::new(), Vec::new(), None);
        let (mut condition, mut is_duration) = (None, false);
        let mut letters = code.chars().chain([';']);
        while let Some(letter) = letters.next() {
            match letter {
                ';' => {
                    let pieces = std::mem::take(&mut pieces);
                    if pieces.contains(&Piece::Symbol('@')) {
                        text = literals(&pieces).contains(char::is_alphanumeric).then_some(pieces);
                    } else {
                        let style = if is_duration { Style::Duration } else { style_of(pieces) };
                        sections.push(Section { condition: condition.take(), style });
                    }
                    is_duration = false;
                }
                '\\' => pieces.extend(letters.next().map(Piece::Literal)),
                '_' | '*' => drop(letters.next()),
                '"' => {
                    pieces.extend(letters.by_ref().take_while(|letter| *letter != '"').map(Piece::Literal))
                }
                '[' => {
                    let inside: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                    is_duration |=
                        matches!(&*inside.to_ascii_lowercase(), "h" | "hh" | "m" | "mm" | "s" | "ss");
                    condition = condition_of(&inside).or(condition);
                }
                '0' | '#' | '?' => pieces.push(Piece::Digit(letter)),
                '-' | '+' | '(' | ')' | ' ' | '1'..='9' => pieces.push(Piece::Literal(letter)),
                _ => pieces.push(Piece::Symbol(letter.to_ascii_lowercase())),
            }
        }
        Self { sections, text }
    }

    pub fn shown_text(&self, text: String) -> String {
        let Some(pieces) = self.text.as_ref().filter(|_| !text.is_empty()) else { return text };
        let (before, after) =
            pieces.split_at(pieces.iter().position(|piece| *piece == Piece::Symbol('@')).unwrap_or(0));
        literals(before) + &text + &literals(after)
    }

    /// Without conditions, the sections are for positive numbers, negative numbers and zero.
    pub fn style(&self, value: f64) -> &Style {
        let count = self.sections.len();
        let fits = |(index, section): &(usize, &Section)| match &section.condition {
            Some((operator, limit)) => {
                operator.contains('<') && value < *limit
                    || operator.contains('>') && value > *limit
                    || operator.contains('=') && value == *limit
            }
            None if index + 1 == count => true,
            None if *index == 0 => value > 0.0 || value == 0.0 && count == 2,
            None => value < 0.0,
        };
        match (self.sections.first(), self.sections.iter().enumerate().find(fits)) {
            // A timesheet's `[h]:mm;;` hides its zeros, which are durations still.
            (Some(Section { condition: None, style: style @ (Style::Duration | Style::Time) }), _) => style,
            (_, Some((_, section))) => &section.style,
            _ => &Style::Number,
        }
    }
}

fn condition_of(text: &str) -> Option<(String, f64)> {
    let limit = text.trim_start_matches(['<', '>', '=']);
    let operator = text.strip_suffix(limit).filter(|operator| !operator.is_empty())?;
    Some((operator.into(), limit.trim().parse().ok()?))
}

fn style_of(pieces: Vec<Piece>) -> Style {
    let has = |symbols: &str| symbols.chars().any(|symbol| pieces.contains(&Piece::Symbol(symbol)));
    let is_clock = has("hs");
    // Without hours or seconds, m is the month.
    if has("dy") || has("m") && !is_clock {
        return Style::Date;
    } else if is_clock {
        return Style::Time;
    } else if pieces.iter().any(|piece| matches!(piece, Piece::Symbol(_))) {
        return Style::Number;
    }
    let is_digit = |piece: &Piece| matches!(piece, Piece::Digit(_));
    let (Some(first), Some(last)) = (pieces.iter().position(is_digit), pieces.iter().rposition(is_digit))
    else {
        let words = literals(&pieces);
        // The dash of an account is a zero.
        return if words.contains(char::is_alphanumeric) {
            Style::Words(words.trim().into())
        } else {
            Style::Number
        };
    };
    let is_padded = pieces[first..last].contains(&Piece::Digit('0'));
    let inner = literals(&pieces[first..last]);
    let has_separator = inner.contains(|letter| !" \u{a0},.'".contains(letter));
    // Blanks in an amount part its thousands.
    let mut groups =
        pieces[first..=last].split(|piece| matches!(piece, Piece::Literal(' ' | '\u{a0}'))).skip(1);
    let has_odd_group = groups.any(|group| ![0, 3].contains(&group.len()) && group.iter().all(is_digit));
    if is_padded || has_separator || has_odd_group || literals(&pieces[..first]).contains(char::is_numeric) {
        Style::Code(pieces)
    } else {
        Style::Number
    }
}

fn literals(pieces: &[Piece]) -> String {
    pieces
        .iter()
        .filter_map(|piece| if let Piece::Literal(letter) = piece { Some(letter) } else { None })
        .collect()
}

/// Fills the places of a code from the right. The first place takes all digits that are left.
pub fn code_text(pieces: &[Piece], number: u64) -> String {
    let mut digits = if number == 0 { String::new() } else { number.to_string() };
    let first = pieces.iter().position(|piece| matches!(piece, Piece::Digit(_)));
    let mut reversed = Vec::new();
    for (index, piece) in pieces.iter().enumerate().rev() {
        match *piece {
            Piece::Digit(place) => reversed.extend(digits.pop().or((place == '0').then_some('0'))),
            Piece::Literal(letter) | Piece::Symbol(letter) => reversed.push(letter),
        }
        if Some(index) == first {
            reversed.extend(digits.chars().rev());
        }
    }
    reversed.iter().rev().collect::<String>().trim().into()
}
