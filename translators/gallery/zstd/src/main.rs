//! Compresses like `zstd`: one frame with a checksum. The same input gives the same bytes, however it is cut into reads.

use std::io::Write;
use std::process::ExitCode;

use filter::{BUFFER_BYTES, Failure, fill};
use zstd_safe::zstd_sys::ZSTD_EndDirective::{ZSTD_e_continue, ZSTD_e_end};
use zstd_safe::{CCtx, CParameter, InBuffer, OutBuffer, get_error_name};

/// As the command's without `--ultra`.
const LEVEL_MAX: u64 = 19;

fn main() -> ExitCode {
    filter::run(&["level"], |parameters, input, output| {
        let level = parameters.integer("level")?.unwrap_or(3);
        if !(1..=LEVEL_MAX).contains(&level) {
            return Err(Failure::parameters(format!(
                "Parameter level is from 1 to {LEVEL_MAX}, not {level}"
            )));
        }
        let failed = |code| Failure::input(format!("Compressing failed: {}", get_error_name(code)));
        let mut context = CCtx::create();
        context.set_parameter(CParameter::CompressionLevel(level as i32)).map_err(failed)?;
        context.set_parameter(CParameter::ChecksumFlag(true)).map_err(failed)?;
        let (mut plain, mut packed) = (vec![0; BUFFER_BYTES], vec![0; BUFFER_BYTES]);
        loop {
            let count = fill(input, &mut plain)?;
            let is_last = count < plain.len();
            let mut source = InBuffer::around(&plain[..count]);
            loop {
                let mut target = OutBuffer::around(&mut packed[..]);
                let directive = if is_last { ZSTD_e_end } else { ZSTD_e_continue };
                let pending =
                    context.compress_stream2(&mut target, &mut source, directive).map_err(failed)?;
                output.write_all(target.as_slice())?;
                if is_last && pending == 0 {
                    return Ok(());
                }
                if !is_last && source.pos() == count {
                    break;
                }
            }
        }
    })
}
