use std::collections::BTreeSet;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, MACINTOSH, SHIFT_JIS, WINDOWS_1250, WINDOWS_1252};

use crate::garbled::garbled_words;
use crate::page::Page;

/// The detector's hint is a top-level domain. This one makes it expect windows-1252.
const WESTERN_HINT: &[u8] = b"uk";
/// How many separate samples of a text's words must give the same answer.
const SAMPLES: usize = 6;
/// A shorter word is a poor example in a message.
const EXAMPLE_LETTERS: usize = 4;
/// Words in windows-1252 that the detector takes for letters of another alphabet, as it does `£`.
const UNITS: [&str; 9] = ["m³", "cm³", "dm³", "mm³", "µg", "µl", "µm", "µs", "µF"];
const POUND: u8 = 0xa3;
/// Currencies that pass for words in windows-1252, where they are `œ`, `Û` and `Kè`.
const CURRENCIES: [(Page, &str); 3] = [(DOS, "£"), (MAC, "€"), (Page::Named(WINDOWS_1250), "Kč")];

const WINDOWS: Page = Page::Named(WINDOWS_1252);
const DOS: Page = Page::Dos(850);
const MAC: Page = Page::Named(MACINTOSH);

/// The encoding of bytes that are known not to be UTF-8, or a message for the user if it is in doubt.
/// `is_from_mac` says that the lines end with CR alone, as in Excel's "CSV (Macintosh)".
///
/// chardetng does not say how sure it is, and is the firmer the more rows repeat a word. So its answer counts only if the
/// distinct words confirm it. docs/design/translators.md compares the alternatives.
pub fn detect(bytes: &[u8], is_from_mac: bool) -> Result<&'static Encoding, String> {
    let words = distinct_words(bytes);
    let all = joined(words.iter());
    let units: BTreeSet<_> =
        bytes.split_inclusive(ends_word).filter(|word| is_unit(word)).map(bare).collect();
    let others = joined(words.iter().filter(|word| !units.contains(bare(word))));
    let is_western =
        !units.is_empty() && Page::Named(guess(&others, None)).read(&others) == WINDOWS.read(&others);
    let encoding = if is_western { WINDOWS_1252 } else { guess(bytes, None) };
    let found = Page::Named(encoding);
    let text = found.read(&all);

    // The hint rules out the other Latin alphabets, however clear the text is.
    let confirms = |first: usize| {
        let sample = joined(words.iter().skip(first).step_by(SAMPLES));
        let text = found.read(&sample);
        text != WINDOWS.read(&sample) && text == Page::Named(guess(&sample, None)).read(&sample)
    };
    let hinted = if is_western { found } else { Page::Named(guess(&all, Some(WESTERN_HINT))) };
    let is_disputed = hinted.read(&all) != text && !(0..SAMPLES).all(confirms);
    let is_garbled = garbled_words(&text) > 0;

    // The other encodings that the text may have.
    let mut pages = vec![];
    if is_disputed {
        pages.push(hinted);
    }
    if is_disputed || text == WINDOWS.read(&all) {
        pages.extend(western_rival(WINDOWS, &words, is_from_mac).or_else(|| currency_rival(&words)));
    } else if is_garbled && encoding.is_single_byte() {
        pages.extend(western_rival(found, &words, is_from_mac));
    }
    if (is_garbled || !encoding.is_single_byte())
        && is_half_width_katakana(&Page::Named(SHIFT_JIS).read(&all))
    {
        pages.push(Page::Named(SHIFT_JIS));
    }
    pages.retain(|page| page.read(&all) != text);
    if pages.is_empty() {
        return Ok(encoding);
    }
    pages.push(found);
    Err(doubt(&pages, &words))
}

/// An encoding that reads the words better than `usual`. The detector knows neither that of DOS nor that of the Mac.
fn western_rival(usual: Page, words: &[&[u8]], is_from_mac: bool) -> Option<Page> {
    let all = joined(words.iter());
    // The first of equals wins.
    let pages = if is_from_mac { [MAC, usual, DOS] } else { [usual, DOS, MAC] };
    let best = pages.into_iter().min_by_key(|page| garbled_words(&page.read(&all)));
    best.filter(|page| *page != usual)
}

/// The encoding in which one of the words is a currency.
fn currency_rival(words: &[&[u8]]) -> Option<Page> {
    let occurs = |(page, sign): &(Page, &str)| words.iter().any(|word| page.read(bare(word)) == *sign);
    CURRENCIES.into_iter().find(occurs).map(|(page, _)| page)
}

/// Banks write names in it, and the detector needs many to see that. Voicing marks follow only certain syllables.
fn is_half_width_katakana(text: &str) -> bool {
    let can_be_voiced = |before: &str| before.ends_with(|one| matches!(one, 'ｳ' | 'ｶ'..='ﾄ' | 'ﾊ'..='ﾎ'));
    text.chars().all(|one| one.is_ascii() || ('･'..='ﾟ').contains(&one))
        && text.contains(['ﾞ', 'ﾟ'])
        && text.split_inclusive(['ﾞ', 'ﾟ']).filter_map(|part| part.strip_suffix(['ﾞ', 'ﾟ'])).all(can_be_voiced)
}

/// Shows how each encoding reads the first of the words that tell most of them apart.
fn doubt(pages: &[Page], words: &[&[u8]]) -> String {
    let readings = |word: &[u8]| pages.iter().map(|page| page.read(word)).collect::<BTreeSet<_>>().len();
    let rank = |word: &[u8]| (readings(word), bare(word).len().min(EXAMPLE_LETTERS));
    let word = words.iter().rev().max_by_key(|word| rank(word)).expect("the readings differ");
    let example = |page: &Page| {
        let word = format!("{:.40}", page.read(word).trim());
        format!("encoding={} reads {word:?}", page.name().to_lowercase())
    };
    format!(
        "not UTF-8, and the encoding is in doubt: {}. Add the right parameter, or convert the text to UTF-8",
        pages.iter().map(example).collect::<Vec<_>>().join(", and ")
    )
}

fn guess(bytes: &[u8], hint: Option<&[u8]>) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, false);
    detector.guess(hint, Utf8Detection::Deny)
}

/// In windows-1250, `£` is also the initial `Ł`, and `m³.` the Polish abbreviation `mł.`.
fn is_unit(word: &[u8]) -> bool {
    match word {
        [POUND, next] => next.is_ascii_digit() || *next == b')',
        [.., b'.'] => false,
        _ => !word.is_ascii() && UNITS.contains(&WINDOWS.read(bare(word)).as_str()),
    }
}

/// The words beyond ASCII. Each keeps the byte that ends it, which may be the second half of a Japanese or Chinese letter.
fn distinct_words(bytes: &[u8]) -> Vec<&[u8]> {
    let mut seen = BTreeSet::new();
    bytes.split_inclusive(ends_word).filter(|word| !word.is_ascii() && seen.insert(bare(word))).collect()
}

fn ends_word(byte: &u8) -> bool {
    byte.is_ascii() && !byte.is_ascii_alphabetic()
}

/// A word without the byte that ends it.
fn bare(word: &[u8]) -> &[u8] {
    word.split(ends_word).next().unwrap_or(word)
}

fn joined<'a>(words: impl Iterator<Item = &'a &'a [u8]>) -> Vec<u8> {
    words.flat_map(|word| b" ".iter().chain(*word)).copied().collect()
}
