//! What `zip` and `tar` share: decompressors, the encoding of names, and the limit on expansion.

mod decoders;
mod names;

use filter::{Failure, Parameters};

pub use decoders::{bzip2, lzma, xz, zstd};
pub use names::Names;

/// Data of this size is unpacked in a moment, however well it was compressed.
const HARMLESS_BYTES: u64 = 256 << 20;
/// Deflate cannot exceed 1032.
const RATIO_DEFAULT: u64 = 2000;

/// Refuses data that expands more than the parameter `ratio` allows, before it is unpacked.
pub fn check_expansion(parameters: &Parameters, packed: u64, unpacked: u64) -> Result<(), Failure> {
    let ratio = parameters.integer("ratio")?.unwrap_or(RATIO_DEFAULT);
    if unpacked <= HARMLESS_BYTES || ratio == 0 || unpacked / packed.max(1) <= ratio {
        return Ok(());
    }
    Err(Failure::input(format!(
        "{packed} bytes expand to {unpacked} or more, as in a decompression bomb; the limit is {ratio} times. \
         If you trust the archive, add ratio=0"
    )))
}

/// Names the format of a file that was given to the wrong translator, as `: it is …`.
pub fn other_format(start: &[u8]) -> &'static str {
    match start {
        [] => ": it is empty",
        [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => ": it is a zip archive, so use the translator zip",
        [0x1f, 0x8b, ..]
        | [0xfd, b'7', b'z', b'X', b'Z', ..]
        | [0x28, 0xb5, 0x2f, 0xfd, ..]
        | [b'B', b'Z', b'h', ..] => {
            ": it is a compressed stream. For a .tar.gz and the like, use the translator tar"
        }
        _ if start.get(257..262) == Some(b"ustar") => ": it is a tar archive, so use the translator tar",
        [b'7', b'z', 0xbc, 0xaf, ..] => ": it is a 7z archive",
        [b'R', b'a', b'r', b'!', ..] => ": it is a RAR archive",
        _ if [&b"Salted__"[..], b"age-encryption", b"-----BEGIN PGP", b"-----BEGIN AGE", b"\x8c\x0d\x04"]
            .iter()
            .any(|magic| start.starts_with(magic)) =>
        {
            ": it is encrypted, so decrypt it first"
        }
        _ => "",
    }
}
