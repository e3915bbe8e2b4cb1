//! Notes on standard error about one file.

/// Prints each kind of note once, for the first line that it applies to.
pub struct Notes {
    label: String,
    said: Vec<&'static str>,
}

impl Notes {
    pub fn new(label: String) -> Self {
        Self { label, said: Vec::new() }
    }

    pub fn say(&self, note: &str) {
        eprintln!("{}{note}", self.label);
    }

    /// `predicate` continues the sentence "Line 3 …".
    #[cold]
    pub fn line(&mut self, line: u64, predicate: &'static str) {
        if !self.said.iter().any(|said| std::ptr::eq(*said, predicate)) {
            self.said.push(predicate);
            self.say(&format!("Line {line} {predicate}"));
        }
    }
}
