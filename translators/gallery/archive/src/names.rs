//! Decodes the names of members where the archive does not say how they are encoded.

use std::borrow::Cow;
use std::cell::Cell;

use chardetng::{EncodingDetector, Iso2022JpDetection};
use encoding_rs::{
    BIG5, EUC_KR, GBK, IBM866, SHIFT_JIS, WINDOWS_874, WINDOWS_1250, WINDOWS_1252, WINDOWS_1253,
    WINDOWS_1254, WINDOWS_1255, WINDOWS_1256, WINDOWS_1257, WINDOWS_1258,
};
use filter::{Encoding, Failure, Parameters};
use legacy::Page;

/// The code pages of DOS that the detector does not know, each with the encoding of Windows that has the same letters.
/// 850 has those of 437 in the same places.
const DOS_PAGES: [(u16, &encoding_rs::Encoding); 8] = [
    (850, WINDOWS_1252),
    (852, WINDOWS_1250),
    (857, WINDOWS_1254),
    (775, WINDOWS_1257),
    // The detector knows Estonian in this one.
    (775, WINDOWS_1252),
    (862, WINDOWS_1255),
    (737, WINDOWS_1253),
    (720, WINDOWS_1256),
];

/// Those that it knows.
const KNOWN_PAGES: [&encoding_rs::Encoding; 7] =
    [IBM866, GBK, SHIFT_JIS, EUC_KR, BIG5, WINDOWS_874, WINDOWS_1258];

pub struct Names {
    /// By the parameter `encoding`.
    given: Option<Page>,
    /// Windows writes the names of a zip archive in the code page of DOS.
    may_be_dos: bool,
    /// The first names that were not UTF-8, one a line.
    evidence: Vec<u8>,
    /// Decided at the first `decode` that needs it, so that all names of a folder agree.
    detected: Cell<Option<Page>>,
}

impl Names {
    pub fn new(parameters: &Parameters, may_be_dos: bool) -> Result<Self, Failure> {
        let label = parameters.text("encoding").unwrap_or("auto").to_ascii_lowercase();
        let given = match Page::dos(&label).map(Encoding::Dos).map_or_else(|| Encoding::given(parameters), Ok)
        {
            Ok(Encoding::Auto) => None,
            Ok(Encoding::Dos(page)) => Some(page),
            Ok(Encoding::Named(encoding)) => Some(Page::Named(encoding)),
            _ => {
                return Err(Failure::parameters(format!(
                    "Parameter encoding is auto, or a name like cp437, shift_jis, gbk, euc-kr or cp866, not {label:?}"
                )));
            }
        };
        Ok(Self { given, may_be_dos, evidence: Vec::new(), detected: Cell::new(None) })
    }

    /// Whether the name's encoding has to be detected, and that has not happened yet.
    pub fn awaits_evidence(&self, name: &[u8]) -> bool {
        self.given.or(self.detected.get()).is_none() && str::from_utf8(name).is_err()
    }

    /// Takes a name as evidence. Call it for all names before the first `decode`.
    pub fn observe(&mut self, name: &[u8]) {
        if self.awaits_evidence(name) && self.evidence.len() < legacy::EVIDENCE_BYTES {
            self.evidence.extend_from_slice(name);
            self.evidence.push(b'\n');
        }
    }

    pub fn decode<'a>(&self, name: &'a [u8]) -> Cow<'a, str> {
        match str::from_utf8(name) {
            Ok(text) if self.given.is_none() || text.is_ascii() => text.into(),
            _ => self.page().read(name).into(),
        }
    }

    /// Tells the user what was detected.
    pub fn note(&self) {
        let Some(name) = self.detected.get().map(Page::name) else { return };
        eprintln!("Names that are not UTF-8 were read as {name}; encoding=NAME chooses another encoding");
    }

    fn page(&self) -> Page {
        self.given.or(self.detected.get()).unwrap_or_else(|| {
            let page = self.detect();
            self.detected.set(Some(page));
            page
        })
    }

    /// The detector scores the names under each code page that Windows writes into zip archives, and the best one wins.
    fn detect(&self) -> Page {
        if !self.may_be_dos {
            let found = legacy::detect(&self.evidence, false);
            return Page::Named(found.unwrap_or_else(|doubt| legacy::fail("Some names are", &doubt)));
        }
        let dos = DOS_PAGES.iter().map(|(number, twin)| {
            let text = Page::Dos(*number).read(&self.evidence);
            let (bytes, _, has_other_letters) = twin.encode(&text);
            // Under a wrong code page, some letters become signs.
            let has_signs =
                text.chars().any(|one| !one.is_ascii() && !one.is_alphabetic() && !"°§«»´".contains(one));
            (Page::Dos(*number), score(&bytes, twin).filter(|_| !has_other_letters && !has_signs))
        });
        let known =
            KNOWN_PAGES.iter().map(|encoding| (Page::Named(encoding), score(&self.evidence, encoding)));
        // The first of equal scores wins.
        dos.chain(known).rev().max_by_key(|(_, score)| *score).expect("there are pages").0
    }
}

/// None if the bytes cannot be text in that encoding. chardetng promises no stable scores, so its version is pinned.
fn score(bytes: &[u8], encoding: &'static encoding_rs::Encoding) -> Option<i64> {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    detector.find_score(encoding)
}
