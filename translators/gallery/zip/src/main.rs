//! Shows a zip archive as a folder. The listing reads the central directory, and a member only its own bytes.
//! The format is PKWARE's APPNOTE.TXT.

mod directory;
mod member;

use std::process::ExitCode;

use member::Stored;

fn main() -> ExitCode {
    tree::run(&["encoding", "ratio"], directory::list, |parameters, input, wanted, output| {
        let stored = Stored::of_key(wanted)?;
        archive::check_expansion(parameters, stored.packed, stored.size)?;
        stored.unpack(input, &wanted.path, output)
    })
}
