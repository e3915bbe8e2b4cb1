//! Decompresses like `zstd -d --long=30`: all frames, each checked against its checksum.

use std::io::Write;
use std::process::ExitCode;

use filter::{BUFFER_BYTES, Failure, container, fill};
use zstd_safe::{DCtx, DParameter, InBuffer, OutBuffer, get_error_name};

/// The largest window that the library takes with addresses of 32 bits: 1 GiB.
const WINDOW_LOG_MAX: u32 = 30;

fn main() -> ExitCode {
    filter::run(&[], |_, input, output| {
        let (mut packed, mut plain) = (vec![0; BUFFER_BYTES], vec![0; BUFFER_BYTES]);
        let mut count = fill(input, &mut packed)?;
        check_start(&packed[..count])?;
        let mut context = DCtx::create();
        context.set_parameter(DParameter::WindowLogMax(WINDOW_LOG_MAX)).map_err(explain)?;
        let mut is_in_frame = true;
        while count > 0 {
            let mut source = InBuffer::around(&packed[..count]);
            loop {
                let mut target = OutBuffer::around(&mut plain[..]);
                is_in_frame = context.decompress_stream(&mut target, &mut source).map_err(explain)? != 0;
                output.write_all(target.as_slice())?;
                let may_have_more = is_in_frame && target.pos() == BUFFER_BYTES;
                if source.pos() == count && !may_have_more {
                    break;
                }
            }
            count = fill(input, &mut packed)?;
        }
        if is_in_frame {
            Err(Failure::input("The zstd data ends before its last frame does"))
        } else {
            Ok(())
        }
    })
}

fn check_start(bytes: &[u8]) -> Result<(), Failure> {
    match bytes {
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Ok(()),
        [] => Err(Failure::input("The input is empty, and zstd data begins with the bytes 28 b5 2f fd")),
        _ => Err(Failure::input(format!(
            "The input does not begin with the bytes 28 b5 2f fd: it is not zstd data{}",
            container(bytes).map(|what| format!(", but {what}")).unwrap_or_default()
        ))),
    }
}

fn explain(code: usize) -> Failure {
    use zstd_safe::zstd_sys::ZSTD_ErrorCode::*;
    let is = |kind| zstd_safe::is_error_kind(code, kind);
    Failure::input(if is(ZSTD_error_prefix_unknown) {
        "Something that is not zstd data follows the last frame".into()
    } else if is(ZSTD_error_dictionary_wrong) {
        "The zstd data needs a dictionary: unpack it with zstd -d -D FILE".into()
    } else if is(ZSTD_error_frameParameter_windowTooLarge) {
        "The zstd data needs a window of more than 1 GiB: unpack it with zstd -d --long=31".into()
    } else {
        format!("The zstd data is corrupt: {}", get_error_name(code))
    })
}
