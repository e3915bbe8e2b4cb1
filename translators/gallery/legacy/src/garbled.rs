/// The signs that may stand inside a word, and those that may also stand before or after one.
const INSIDE: &str = "’‘´–—…·•×\u{a0}\u{ad}";
const BEFORE: &str = "“”„‚«»‹›¡¿°€£¥§©®±¼½¾†";
const AFTER: &str = "“”«»‹›°€£™©®¹²³½†";

/// How many words of a text nobody would write, such as `K”ln`, `JosŽ` or `Ã©`. A wrong encoding makes them.
pub fn garbled_words(text: &str) -> usize {
    let words = text.split(|one: char| one.is_ascii() && !one.is_ascii_alphabetic());
    words.filter(|word| !word.is_ascii() && is_garbled(word)).count()
}

fn is_garbled(word: &str) -> bool {
    // Box drawing begins at U+2500.
    if word.contains(|one: char| one.is_control() || ('\u{2500}'..'\u{2600}').contains(&one)) {
        return true;
    }
    if !word.contains(is_letter) {
        return false;
    }
    let word = word.trim_start_matches(|one| BEFORE.contains(one) || INSIDE.contains(one));
    let word = word.trim_end_matches(|one| AFTER.contains(one) || INSIDE.contains(one));
    // Many programs put only ASCII into capitals, and write `JOSé`.
    if word.chars().all(|one| one.is_ascii_uppercase() || ('À'..='ÿ').contains(&one) || one == '’') {
        return false;
    }
    let mut before = [' ', ' '];
    word.chars().any(|one| {
        let [first, second] = before;
        before = [second, one];
        let is_raised = second.is_lowercase() && one.is_uppercase();
        let is_lowered = first.is_uppercase() && second.is_uppercase() && one.is_lowercase() && one != 'ß';
        let has_wrong_case = (is_raised || is_lowered) && !(second.is_ascii() && one.is_ascii());
        // Greek, Cyrillic and the other alphabets begin at U+0370.
        let leaves_latin = second.is_ascii_alphabetic() && one >= '\u{370}';
        if !is_letter(one) {
            return !INSIDE.contains(one);
        }
        leaves_latin || has_wrong_case && !"µºª".contains([second, one])
    })
}

/// Unicode also counts the florin sign and accents without a letter.
fn is_letter(one: char) -> bool {
    one.is_alphabetic() && !"ƒˆˇ".contains(one)
}
