//! How a column is stored, so that it compares as numbers and its cells still come out as they were written.
//!
//! A value of SQLite is a number or a text, and never both. So numbers are stored as numbers, and get their text back in
//! the result. That fails for 1.1 beside 1.10, and for functions of texts. Such a column is stored as text that sorts as
//! numbers if the query allows it, and gets a note otherwise.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::HashMap;

use data::types::{Type, is_missing};
use data::{Cell, Form, Table};
use database::real_text;
use database::rusqlite::types::ValueRef;
use filter::Failure;

use crate::dates::{Dates, Spelling, ambiguity, is_iso};
use crate::units::{Amount, is_label, misordered_amount};
use crate::usage::{Bound, Constant, Query, Use};
use crate::written_date::{BYTES_MAX, Reading, is_overlong_date};

/// A column that consists mostly of overlong dates, or of times with a zone's name, shows that in its first cells.
pub const SAMPLED_CELLS: usize = 100;
/// Up to so many digits, a whole number fits 64 bits.
const DIGITS_MAX: usize = 18;
/// The names of the collations for dates, and for numbers beyond 64 bits.
pub const DATES: &str = "by_date";
pub const DIGITS: &str = "by_digits";

#[derive(Clone, Copy, PartialEq)]
pub enum Storage {
    Text,
    /// Text that sorts as the dates or times that it stands for.
    Dates(Spelling),
    /// Text that sorts as numbers, some of which do not fit 64 bits.
    Digits,
    Integer,
    Real,
    /// Numbers of that type as text. With the flag, only equal texts are equal.
    Spelled(Type, bool),
    /// Values of JSON that have several types keep them.
    Mixed,
}

pub struct Column<'a> {
    pub table: &'a str,
    pub name: String,
    pub storage: Storage,
    /// The files that have it, and its place in each.
    parts: Vec<(&'a Table, usize)>,
    /// By a number's bits: its cell, or None if it is written in several ways.
    spellings: HashMap<u64, Option<Cell<'a>>>,
    /// By their text, for `Storage::Spelled`.
    spelled: HashMap<&'a str, Cell<'a>>,
    /// Whether a placeholder such as `n/a` is NULL, so that it does not count as 0 in an average.
    skips_placeholders: bool,
    /// Whether amounts with a decimal comma are written with a point.
    writes_points: bool,
}

impl<'a> Column<'a> {
    pub fn new(
        table: &'a str,
        name: String,
        place: usize,
        parts: Vec<(&'a Table, usize)>,
        uses: &[Use],
        query: &Query,
    ) -> Result<Self, Failure> {
        let mut column = Self { parts, ..Self::unread(table, name) };
        column.storage = column.plain_storage();
        match column.storage {
            _ if uses.is_empty() => {}
            Storage::Integer | Storage::Real if column.is_ranked_as_labels(place, uses, query) => {
                column.storage = Storage::Text
            }
            Storage::Digits if uses.contains(&Use::Arithmetic) => column.check_text(uses, query)?,
            Storage::Digits => column.check_numbers(place, uses, query)?,
            Storage::Integer | Storage::Real => {
                column.check_numbers(place, uses, query)?;
                column.keep_spellings(uses, query);
                column.writes_points = !column.is_clear_as_written(query);
            }
            Storage::Mixed => column.check_text(uses, query)?,
            _ => {}
        }
        Ok(column)
    }

    /// A column that the query does not read. Its cells are not loaded.
    pub fn unread(table: &'a str, name: String) -> Self {
        Self {
            table,
            name,
            storage: Storage::Text,
            parts: Vec::new(),
            spellings: HashMap::new(),
            spelled: HashMap::new(),
            skips_placeholders: false,
            writes_points: false,
        }
    }

    pub fn is_read(&self) -> bool {
        !self.parts.is_empty()
    }

    /// Whether it has dates, and not only times of day.
    pub fn has_dates(&self) -> bool {
        matches!(self.storage, Storage::Dates(Spelling::Iso | Spelling::Written))
    }

    /// The name of its order, if expressions over it can have that order too.
    pub fn collation(&self) -> Option<&'static str> {
        match self.storage {
            Storage::Dates(_) => Some(DATES),
            Storage::Digits | Storage::Mixed => Some(DIGITS),
            _ => None,
        }
    }

    /// SQL for a constant as this column would store it, if SQLite would read it otherwise: `'$5'` is 5, and 007 is `'007'`.
    pub fn stored_constant(&self, constant: Constant) -> Option<String> {
        match (self.storage, constant) {
            (Storage::Integer | Storage::Real, Constant::String(text)) => {
                let literal =
                    self.types().chain([Type::Number('.', "")]).find_map(|kind| kind.literal(text))?;
                let is_boolean = matches!(&*literal, "true" | "false");
                Some(if is_boolean { u8::from(literal == "true").to_string() } else { literal.into() })
            }
            (Storage::Digits, Constant::Number(text)) => {
                data::json::is_number(text.as_bytes()).then(|| format!("'{text}'"))
            }
            (Storage::Text | Storage::Mixed, Constant::Number(text)) if is_digits(text) => {
                let is_code =
                    self.types().any(|kind| kind == Type::Code) && text.len() > 1 && text.starts_with('0');
                (is_code || number(text).is_none()).then(|| format!("'{text}'"))
            }
            _ => None,
        }
    }

    /// Makes a column of dates or times sort by time. Fails if the query needs that order, and a date has several readings.
    pub fn with_dates(
        mut self,
        dates: &mut Dates,
        place: usize,
        uses: &[Use],
        query: &Query,
    ) -> Result<Self, Failure> {
        // An outer query may sort it by its number, or by a name that was not traced.
        let is_final = query.is_flat() || !query.needs_order() || uses.is_empty();
        if self.storage != Storage::Text || is_final && uses.iter().all(|one| *one == Use::Shown) {
            return Ok(self);
        }
        let spelling = self.parts.iter().filter_map(|(table, at)| dates.learn(table, *at)).max();
        // Among themselves, days such as 2025-01-15 sort as text, which is faster.
        let sorts_as_text = spelling == Some(Spelling::Iso)
            && uses
                .iter()
                .all(|one| matches!(one, Use::Shown | Use::Sorted | Use::Grouped | Use::Dated | Use::Text))
            && self.cells().all(|cell| cell.text.len() == 10 && is_iso(cell.text));
        if let Some(spelling) = spelling.filter(|_| !sorts_as_text) {
            self.storage = Storage::Dates(spelling);
            self.skips_placeholders = (query.takes_extreme(&self.name) || self.is_ranked(place, query))
                && !query.strings().any(is_missing);
        }
        let is_ordered = |one: &Use| match one {
            Use::Sorted | Use::Bounded => true,
            Use::Matched => query.strings().any(is_iso),
            Use::Other => query.needs_order(),
            Use::Carried => query.needs_order() && !query.order_losses(&self.name).is_empty(),
            _ => false,
        };
        let needs_days =
            uses.iter().any(is_ordered) || uses.contains(&Use::Other) && query.strings().any(is_iso);
        let is_iso_column = self.storage == Storage::Dates(Spelling::Iso);
        let cells = self.cells().map(|cell| cell.text).filter(|text| !is_iso(text));
        if self.has_dates()
            && (needs_days || is_iso_column)
            && let Some(text) = cells
                .chain(query.string_constants(&self.name))
                .find(|text| dates.read(text) == Reading::Ambiguous)
        {
            return Err(Failure::input(ambiguity(text)));
        }
        if uses.iter().any(|one| *one != Use::Matched && is_ordered(one)) {
            self.check_unreadable_date(dates, place, query)?;
        }
        if self.storage == Storage::Text
            || uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared))
        {
            self.check_text(uses, query)?;
        }
        Ok(self)
    }

    /// A word sorts after every date, so it would pass for the latest. A query that names the word has dealt with it.
    fn check_unreadable_date(&self, dates: &Dates, place: usize, query: &Query) -> Result<(), Failure> {
        let texts = || self.cells().filter(|cell| self.stored(*cell) != ValueRef::Null).map(|cell| cell.text);
        let has_dates = matches!(self.storage, Storage::Dates(_))
            || 2 * texts().filter(|text| is_iso(text)).count()
                > texts().filter(|text| !is_missing(text)).count();
        let is_stray = |text: &&str| {
            !is_iso(text) && dates.read(text) == Reading::NoDate && query.strings().all(|own| own != *text)
        };
        // A text with digits, such as 15 janv. 2025, would be sorted somewhere among the dates.
        let has_digit = |text: &&str| text.contains(|letter: char| letter.is_ascii_digit());
        let strays = || texts().filter(is_stray);
        if has_dates && let Some(text) = strays().find(has_digit).or_else(|| strays().next()) {
            let message = format!(
                "{:?} in the column {:?} is not a date, and is sorted and compared as text: correct it, or leave it out with date(nullif(COLUMN, TEXT))",
                format!("{text:.64}"),
                self.name
            );
            let is_misranked =
                self.is_ranked(place, query) || has_digit(&text) && query.orders(&self.name, place);
            let is_filtered = query.has("date") && query.has("null");
            let refuses = query.takes_extreme(&self.name) || self.has_dates() && is_misranked && !is_filtered;
            return refuse_or_note(message, refuses);
        } else if texts()
            .filter(|text| !is_missing(text))
            .take(SAMPLED_CELLS)
            .any(|text| !is_iso(text) && is_overlong_date(text))
        {
            eprintln!(
                "The column {:?} has dates of more than {BYTES_MAX} bytes, which are sorted and compared as text: write them as YYYY-MM-DD",
                self.name
            );
        }
        Ok(())
    }

    /// A cell's text for the result.
    pub fn spelling(&self, cell: Cell<'a>) -> Cow<'a, str> {
        match cell.kind {
            Type::Number(',', currency)
                if self.writes_points
                    && let Some(number) = cell.literal() =>
            {
                if currency.is_empty() {
                    number
                } else {
                    format!("{number} {currency}").into()
                }
            }
            _ => cell.text.into(),
        }
    }

    /// Whether the next program reads any choice of these cells as the same numbers. It no longer sees the semicolons or the
    /// other rows which showed that 1,250 is 1.25, and it takes one decimal mark for the whole column.
    fn is_clear_as_written(&self, query: &Query) -> bool {
        let has_one_reading = |cell: Cell| match cell.kind {
            Type::Number(',', currency) if cell.form != Form::JsonNumber => Type::Number('.', currency)
                .literal(cell.text)
                .is_none_or(|other| Some(other) == cell.literal()),
            _ => false,
        };
        // Such numbers have no cell, and are written with a point.
        let has_new_numbers = query.has("update")
            || query.has("insert")
            || (self.spelled.is_empty() && self.spellings.values().any(Option::is_none));
        !has_new_numbers && self.cells().all(has_one_reading)
    }

    pub fn stored(&self, cell: Cell<'a>) -> ValueRef<'a> {
        let text = ValueRef::Text(cell.text.as_bytes());
        let is_figure = cell.text.starts_with(|first: char| first.is_ascii_digit());
        match self.storage {
            _ if cell.form == Form::Null => ValueRef::Null,
            Storage::Text => text,
            _ if self.skips_placeholders && !is_figure && is_missing(cell.text.trim()) => ValueRef::Null,
            Storage::Integer | Storage::Real | Storage::Spelled(..) if is_blank(cell.text) => ValueRef::Null,
            Storage::Spelled(..) | Storage::Dates(_) | Storage::Digits => text,
            storage => match cell.literal().and_then(|literal| number(&literal)) {
                Some(ValueRef::Integer(whole)) if storage == Storage::Real => ValueRef::Real(whole as f64),
                other => other.unwrap_or(text),
            },
        }
    }

    /// The cell that a value of the result came from, if it is written otherwise than SQLite would write it.
    pub fn cell_of(&self, value: ValueRef) -> Option<Cell<'a>> {
        match value {
            ValueRef::Text(_) if self.spelled.is_empty() => None,
            ValueRef::Text(_) => self.spelled.get(value.as_str().ok()?).copied(),
            _ => *self.spellings.get(&bits(value)?)?,
        }
    }

    pub fn cells(&self) -> impl Iterator<Item = Cell<'a>> + use<'a> {
        self.parts
            .clone()
            .into_iter()
            .flat_map(|(table, at)| table.column(at))
            .filter(|cell| !is_blank(cell.text))
    }

    fn types(&self) -> impl Iterator<Item = Type> {
        self.parts.iter().map(|(table, at)| table.types[*at])
    }

    fn plain_storage(&self) -> Storage {
        if self.types().any(|kind| kind == Type::Code) {
            return Storage::Text;
        }
        let (mut storage, mut is_too_long) = (Storage::Text, false);
        let (mut has_json_value, mut has_text) = (false, false);
        for cell in self.cells() {
            has_json_value |= matches!(cell.form, Form::JsonNumber | Form::JsonBoolean);
            let Some(literal) = cell.literal() else {
                has_text = true;
                continue;
            };
            is_too_long |= (literal.len() > DIGITS_MAX
                || literal.bytes().any(|byte| matches!(byte, b'e' | b'E')))
                && number(&literal).is_none();
            if storage != Storage::Real {
                storage = if matches!(number(&literal), Some(ValueRef::Real(_))) {
                    Storage::Real
                } else {
                    Storage::Integer
                };
            }
        }
        match (has_json_value, is_too_long) {
            (true, _) if has_text || is_too_long => Storage::Mixed,
            (_, true) if self.types().all(|kind| kind == Type::Number('.', "")) => Storage::Digits,
            (_, true) => Storage::Text,
            _ => storage,
        }
    }

    fn keep_spellings(&mut self, uses: &[Use], query: &Query) {
        self.note_differing_files(uses);
        let is_respelled = |cell: &Cell<'a>| match self.stored(*cell) {
            ValueRef::Integer(_) => !data::json::is_number(cell.text.as_bytes()) || cell.text == "-0",
            ValueRef::Real(number) => real_text(number) != cell.text,
            _ => false,
        };
        let is_plain = |cell: &Cell| match (self.storage, cell.kind) {
            (Storage::Integer, _) => is_digits(cell.text) && !cell.text.starts_with('0'),
            (_, Type::Number('.', _)) => is_plain_real(cell.text),
            _ => false,
        };
        let respelled = self.cells().filter(|cell| !is_plain(cell)).find(is_respelled);
        let Some(example) = respelled.or_else(|| self.cells().find(|cell| cell.form == Form::JsonString))
        else {
            return;
        };
        let is_computed = uses.iter().all(|one| *one == Use::Arithmetic);
        let twins = if is_computed { None } else { self.find_spellings() };
        // SQLite itself reads '1.50' as a number, but not '$1.50' or 'true'.
        let is_written = |text: &str| {
            self.types().any(|kind| {
                kind.literal(text).is_some_and(|literal| literal != text || text.parse::<f64>().is_err())
            })
        };
        // `rewrite` makes numbers of those that are compared with the column itself.
        let rewritten = query.string_constants(&self.name);
        let meets_written = uses.iter().any(|one| matches!(one, Use::Matched | Use::Bounded | Use::Other))
            && query.strings().any(|text| is_written(text) && !rewritten.contains(&text));
        // The version '1.10' is not 1.1, whereas '$5' is $5.00.
        let is_version = |text: &str| text.split_once('.').is_some_and(|(a, b)| is_digits(a) && is_digits(b));
        let is_matched = twins.is_some()
            && uses.contains(&Use::Matched)
            && self.types().all(|kind| kind == Type::Number('.', ""))
            && query.strings().any(|text| is_version(text) && self.cells().any(|cell| cell.text == text));
        let needs_text = meets_written || (respelled.is_some() && (is_matched || uses.contains(&Use::Text)));
        let kind = self
            .types()
            .next()
            .filter(|first| *first != Type::Text && self.types().all(|kind| kind == *first));
        let allows_text = uses.iter().all(|one| match one {
            Use::Text | Use::Matched | Use::Sorted | Use::Grouped => true,
            Use::Bounded => !is_matched,
            Use::Shown => query.is_flat(),
            Use::Compared => !is_matched && matches!(kind, Some(Type::Number('.', _))),
            Use::Carried | Use::Arithmetic | Use::Dated | Use::Other => false,
        });
        let name = &self.name;
        if let Some(kind) = kind.filter(|_| allows_text && (needs_text || twins.is_some())) {
            self.storage = Storage::Spelled(kind, is_matched);
            self.spelled = self.cells().map(|cell| (cell.text, cell)).collect();
            if is_matched
                || !uses
                    .iter()
                    .any(|one| matches!(one, Use::Compared | Use::Bounded | Use::Grouped | Use::Sorted))
            {
                return;
            }
        } else if needs_text || (respelled.is_some() && uses.contains(&Use::Carried)) {
            eprintln!(
                "The query sees the column {name:?} as numbers, so a cell like {:.40} may lose its form; types=false keeps all as text",
                example.text
            );
        }
        if let Some((first, second)) = twins {
            eprintln!(
                "The column {name:?} has {first:.40} and {second:.40}, which count as the same number; types=false keeps all as text"
            );
        }
    }

    /// Returns two cells that are the same number, if there are any.
    fn find_spellings(&mut self) -> Option<(&'a str, &'a str)> {
        let mut twins = None;
        for cell in self.cells() {
            let Some(bits) = bits(self.stored(cell)) else { continue };
            let known = self.spellings.entry(bits).or_insert(Some(cell));
            if let Some(other) = known.take_if(|other| other.text != cell.text) {
                twins.get_or_insert((other.text, cell.text));
            }
        }
        twins
    }

    /// Whether the query only sorts or compares numbers that name something. Stored as numbers, 12a would come after 100.
    fn is_ranked_as_labels(&self, place: usize, uses: &[Use], query: &Query) -> bool {
        query.orders(&self.name, place)
            && !query.takes_extreme(&self.name)
            && !query.bounds(&self.name, Bound::Number)
            && !uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared))
            && self
                .cells()
                .any(|cell| cell.literal().is_none() && is_label(cell.text) && !is_named(cell, query))
    }

    /// Whether a text in the column would pass for a great value.
    fn is_ranked(&self, place: usize, query: &Query) -> bool {
        query.takes_greatest(&self.name, place) || query.compares_by_order(&self.name)
    }

    /// Fails if a text, of the column or of the query, would be taken for a number. A placeholder becomes NULL instead.
    fn check_numbers(&mut self, place: usize, uses: &[Use], query: &Query) -> Result<(), Failure> {
        let is_needed = self.is_ranked(place, query) || uses.contains(&Use::Arithmetic);
        let is_unseen = uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared))
            && !uses.iter().any(|one| matches!(one, Use::Shown | Use::Text));
        self.skips_placeholders = (is_unseen
            || is_needed && !query.has("typeof") && !query.redefines(&self.name))
            && !query.strings().any(is_missing);
        let is_unfit = |text: &&str| {
            query.ranks(text)
                && text.contains(|letter: char| letter.is_ascii_digit())
                && !is_iso(text)
                && text.parse::<f64>().is_err()
                && self.types().chain([Type::Number('.', "")]).all(|kind| kind.literal(text).is_none())
        };
        if let Some(text) = query.string_constants(&self.name).into_iter().find(is_unfit) {
            return Err(Failure::input(format!(
                "'{text:.40}' in the query is not a number like those of the column {:?}: write a plain number, such as 1234.5",
                self.name
            )));
        }
        self.check_strays(place, uses, query)
    }

    fn check_strays(&self, place: usize, uses: &[Use], query: &Query) -> Result<(), Failure> {
        let is_ranked = self.is_ranked(place, query);
        if !is_ranked && !uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared | Use::Other)) {
            return Ok(());
        }
        let strays =
            || self.cells().filter(|cell| cell.literal().is_none() && self.stored(*cell) != ValueRef::Null);
        let Some(cell) = strays().find(|cell| !is_named(*cell, query)).or_else(|| strays().next()) else {
            return Ok(());
        };
        let message = format!(
            "In the column {0:?}, '{1:.40}' is greater than any number, and counts as its first digits or as 0; nullif({0:?}, '{1:.40}') leaves it out",
            self.name, cell.text
        );
        let is_misranked = is_ranked && !is_named(cell, query) && !query.has("typeof");
        refuse_or_note(message, is_misranked || self.is_computed_with(cell, uses, query))
    }

    fn note_differing_files(&self, uses: &[Use]) {
        let filled =
            self.parts.iter().filter(|(table, at)| table.column(*at).any(|cell| !cell.text.is_empty()));
        let mut kinds: Vec<&str> = filled
            .map(|(table, at)| match table.types[*at] {
                Type::Number(_, "") | Type::Boolean => "numbers",
                Type::Number(_, currency) => currency,
                Type::Text | Type::Code => "text",
            })
            .collect();
        kinds.dedup();
        // The note names two kinds, and a second currency or a text matters more than plain numbers.
        if kinds.len() > 2 {
            kinds.sort_by_key(|kind| *kind == "numbers");
            kinds.dedup();
        }
        if let [first, second, ..] = kinds[..]
            && (kinds.contains(&"text") || uses.iter().any(|one| *one != Use::Shown))
        {
            eprintln!("The column {:?} has {first} in one file and {second} in another", self.name);
        }
    }

    /// SQLite takes the digits at the start of a text, or 0, and says nothing.
    fn check_text(&self, uses: &[Use], query: &Query) -> Result<(), Failure> {
        let texts = || self.cells().filter(|cell| matches!(self.stored(*cell), ValueRef::Text(_)));
        let is_used_as_number = uses.iter().any(|one| matches!(one, Use::Arithmetic | Use::Compared));
        let example = if is_used_as_number {
            texts()
                .find(|cell| number(cell.text).is_none())
                .or_else(|| texts().find(|_| uses.contains(&Use::Compared)))
        } else if uses.iter().any(|one| matches!(one, Use::Sorted | Use::Bounded | Use::Carried | Use::Other))
        {
            texts().find(|cell| is_like_amount(cell.text))
        } else {
            None
        };
        let Some(cell) = example else { return Ok(()) };
        let refuses = number(cell.text).is_none() && self.is_computed_with(cell, uses, query);
        // A name such as `3COM` among other names does not make them amounts. Bare numbers weigh more: they may be keys.
        let is_plain_text = || {
            let count = texts().filter(|cell| !is_missing(cell.text.trim())).count();
            2 * texts().filter(|cell| is_like_amount(cell.text)).count() < count
                && 10 * texts().filter(|cell| number(cell.text).is_some()).count() < count
        };
        if !refuses && !is_used_as_number && is_plain_text() {
            return Ok(());
        }
        let message = format!(
            "The column {:?} is text, such as {:?}: it is compared as text, and counts as its first digits or as 0. replace() and cast() can make numbers of it",
            self.name,
            format!("{:.40}", cell.text)
        );
        refuse_or_note(message, refuses)
    }

    /// Whether the query would calculate with a text, or rank it among numbers. SQLite would make an answer up.
    fn is_computed_with(&self, cell: Cell, uses: &[Use], query: &Query) -> bool {
        (uses.contains(&Use::Arithmetic) || query.bounds(&self.name, Bound::Number))
            && !query.redefines(&self.name)
            && !is_named(cell, query)
            && !query.has("typeof")
    }

    /// Fails if the query ranks amounts with a unit, which as text put `900円` after `1,234円`.
    pub fn check_amount_order(self, place: usize, query: &Query) -> Result<Self, Failure> {
        let name = &self.name;
        let texts = || self.cells().filter(|cell| cell.literal().is_none()).map(|cell| cell.text);
        let amount = match self.storage {
            _ if !query.orders(name, place) => None,
            Storage::Text => {
                let bounds =
                    query.string_constants(name).into_iter().filter(|text| Amount::parse(text).is_some());
                misordered_amount(self.cells().map(|cell| cell.text).chain(bounds))
            }
            // Among numbers, one such amount is enough: it would rank above them all.
            _ => texts()
                .filter(|text| query.strings().all(|own| own != *text))
                .filter(|text| !is_label(text))
                .find_map(Amount::parse),
        };
        if let Some(amount) = amount {
            return Err(Failure::input(format!(
                "The column {name:?} has amounts such as {:?}, which are text and would not be ranked by their value: write {} for numbers, or cast({name:?} as text) for the order of texts",
                amount.text,
                amount.conversion(name)
            )));
        }
        Ok(self)
    }

    /// Fails if the query looks for empty fields in a way that finds none.
    pub fn check_empty_text(self, query: &Query) -> Result<Self, Failure> {
        let name = &self.name;
        let has =
            |form: Form| self.parts.iter().any(|(table, at)| table.column(*at).any(|cell| cell.form == form));
        if query.seeks_empty_text(name) && has(Form::Null) && has(Form::Field) {
            return Err(Failure::input(format!(
                "The empty fields of the column {name:?} are NULL, which does not equal '': write {name:?} is null"
            )));
        }
        Ok(self)
    }

    /// Fails if a code such as `08` has made the column text, and a comparison with a number would go wrong for that.
    pub fn check_number_bounds(self, query: &Query) -> Result<Self, Failure> {
        let name = &self.name;
        for bound in query.number_bounds(name).into_iter().filter(|_| self.storage == Storage::Text) {
            let is_misranked = |cell: &Cell| match (cell.text.parse::<f64>(), bound.parse::<f64>()) {
                (Ok(own), Ok(other)) => {
                    own.partial_cmp(&other).is_some_and(|order| order != cell.text.cmp(bound))
                }
                _ => false,
            };
            if let Some(cell) = self.cells().find(is_misranked) {
                return Err(Failure::input(format!(
                    "The column {name:?} is text, so '{:.40}' would not be compared with {bound} by its value: write cast({name:?} as real) for numbers, or '{bound}' for the order of texts",
                    cell.text
                )));
            }
        }
        Ok(self)
    }

    /// Fails if the query asks what lies before or after a date, and would get the answer from the spelling.
    pub fn check_date_bounds(self, dates: &Dates, query: &Query) -> Result<Self, Failure> {
        let name = &self.name;
        if let Some(date) = query.unquoted_date(name).filter(|_| self.has_dates()) {
            return Err(Failure::input(format!("Without quotes, {date} is a subtraction: write '{date}'")));
        }
        let is_written = self.storage == Storage::Dates(Spelling::Written);
        if is_written && query.has_iso_pattern(name) || self.has_dates() && query.subtracts_from_choice(name)
        {
            return Err(Failure::input(format!(
                "Inside an expression, the dates of the column {name:?} are plain text: write date({name:?}) there, or julianday({name:?}) to count days"
            )));
        }
        // The start of an ISO date, such as 2025-01, sorts in the right place.
        let is_date = |text: &str| {
            matches!(text.as_bytes(), [b'0'..=b'9', _, _, b'0'..=b'9', b'-', ..])
                || self.has_dates() && matches!(dates.read(text), Reading::Date(_))
        };
        let is_unfit = |cell: &Cell| {
            self.stored(*cell) != ValueRef::Null && !is_date(cell.text) && !is_named(*cell, query)
        };
        let unfit = query.bounds(name, Bound::Date).then(|| self.cells().find(is_unfit)).flatten();
        if let Some(cell) = unfit {
            return Err(Failure::input(format!(
                "The column {name:?} is compared with a date, but has '{0:.40}': convert it, as with date({name:?}), or leave it out with nullif({name:?}, '{0:.40}')",
                cell.text
            )));
        }
        Ok(self)
    }
}

/// A query that names a text has dealt with it.
fn is_named(cell: Cell, query: &Query) -> bool {
    query.strings().any(|own| own == cell.text)
}

pub fn refuse_or_note(message: String, refuses: bool) -> Result<(), Failure> {
    if refuses {
        return Err(Failure::input(message));
    }
    eprintln!("{message}");
    Ok(())
}

/// The order of `Storage::Spelled`. Texts come after numbers, as in SQLite.
pub fn compare_spelled(kind: Type, is_exact: bool, a: &str, b: &str) -> Ordering {
    // A constant of the query has a decimal point, whatever the cells have.
    let value = |text| {
        let literal = kind.literal(text).or_else(|| Type::Number('.', "").literal(text))?;
        let real = if kind == Type::Boolean && literal.starts_with(['t', 'f']) {
            f64::from(u8::from(literal == "true"))
        } else {
            literal.parse::<f64>().ok()?
        };
        Some((real, literal))
    };
    let is_whole = |text: &str| is_digits(text) && !text.starts_with('0');
    if is_whole(a) && is_whole(b) {
        return (a.len(), a).cmp(&(b.len(), b));
    }
    match (value(a), value(b)) {
        (Some((x, long_x)), Some((y, long_y))) => {
            let by_digits = || match digits_of(&long_x).zip(digits_of(&long_y)) {
                Some((first, second)) if x < 0.0 => second.cmp(&first),
                Some((first, second)) => first.cmp(&second),
                None => Ordering::Equal,
            };
            let order = x.partial_cmp(&y).unwrap_or(Ordering::Equal).then_with(by_digits);
            if is_exact { order.then_with(|| a.cmp(b)) } else { order }
        }
        (x, y) => (x.is_none(), a).cmp(&(y.is_none(), b)),
    }
}

/// Orders numbers of one sign that round to the same double. None for one with an exponent.
fn digits_of(literal: &str) -> Option<(usize, &str, &str)> {
    let unsigned = literal.trim_start_matches('-');
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, "0"));
    (is_digits(whole) && is_digits(fraction)).then(|| (whole.len(), whole, fraction.trim_end_matches('0')))
}

/// None beyond 64 bits: such a number stays text, and keeps its digits.
pub fn number(literal: &str) -> Option<ValueRef<'static>> {
    match literal {
        "true" | "false" => Some(ValueRef::Integer((literal == "true").into())),
        _ if literal.bytes().any(|byte| matches!(byte, b'.' | b'e' | b'E')) => {
            literal.parse().ok().filter(|real: &f64| real.is_finite()).map(ValueRef::Real)
        }
        _ => literal.parse().ok().map(ValueRef::Integer),
    }
}

/// Whether SQLite prints this number as it is written, which takes far longer to try.
fn is_plain_real(text: &str) -> bool {
    let Some((whole, fraction)) = text.strip_prefix('-').unwrap_or(text).split_once('.') else {
        return false;
    };
    text.len() <= 15
        && is_digits(whole)
        && is_digits(fraction)
        && !fraction.ends_with('0')
        && (!whole.starts_with('0') || (whole == "0" && !fraction.starts_with("000")))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Most cells show at their first byte that they are not.
#[inline]
fn is_blank(text: &str) -> bool {
    !text.as_bytes().first().is_some_and(u8::is_ascii_graphic) && text.trim().is_empty()
}

fn bits(value: ValueRef) -> Option<u64> {
    match value {
        ValueRef::Integer(whole) => Some(whole as u64),
        // SQLite drops the sign of -0.0.
        ValueRef::Real(real) => Some((real + 0.0).to_bits()),
        _ => None,
    }
}

/// One figure with a short unit at most, as `12 kg`, `Rs 50`, `5%` or `007`; no ISO date, and no name such as `a1`.
fn is_like_amount(text: &str) -> bool {
    if !text.bytes().any(|byte| byte.is_ascii_digit()) {
        return false;
    }
    let figure = text.trim_matches(|letter: char| !letter.is_ascii_digit());
    let before = text.split(|letter: char| letter.is_ascii_digit()).next().unwrap_or("");
    !figure.is_empty()
        && text.len() - figure.len() <= 8
        && before.len() <= 4
        && !before.trim_end_matches(['-', '_']).ends_with(|letter: char| letter.is_ascii_alphabetic())
        && !figure.contains(|letter: char| letter.is_alphabetic() || "-:".contains(letter))
}
