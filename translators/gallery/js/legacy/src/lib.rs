//! The crate legacy for js.c, so that scripts read a file as the other modules do.

use std::slice::from_raw_parts;

/// Returns the encoding's name, a line feed and the text, in memory from malloc. `sample` decides the encoding.
///
/// # Safety
/// Each pointer must be valid for its size.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn decode_legacy(
    sample: *const u8,
    sample_size: usize,
    bytes: *const u8,
    size: &mut usize,
) -> *mut u8 {
    let mut evidence = legacy::Evidence::default();
    evidence.add(unsafe { from_raw_parts(sample, sample_size) });
    let found = evidence.decide();
    let mut text = format!("{}\n", found.encoding.name()).into_bytes();
    found.decode(unsafe { from_raw_parts(bytes, *size) }, &mut text);
    *size = text.len();
    text.leak().as_mut_ptr()
}
