//! Shows a zip archive as a folder. The listing reads the central directory, and a member only its own bytes.
//! The format is PKWARE's APPNOTE.TXT.

mod block;
mod directory;
mod member;

use std::process::ExitCode;

use member::Stored;
use tree::Wanted;

fn main() -> ExitCode {
    tree::run(&["encoding", "ratio"], directory::list, |parameters, input, wanted, output| {
        for key in wanted.key.split(block::SEPARATOR) {
            let stored = Stored::of_key(&Wanted { path: String::new(), key: key.into() })?;
            archive::check_expansion(parameters, stored.packed, stored.size)?;
            stored.unpack(input, &wanted.path, output)?;
        }
        Ok(())
    })
}
