import { c } from "../../../os/libc/mod.ts";

/** Of ioctl_tty(2) and asm-generic/termbits.h; the same on both architectures. */
const TCGETS = 0x5401;
const TCSETSW = 0x5403;
const TERMIOS_BYTES = 36;
const VTIME_AT = 17 + 5;
const VMIN_AT = 17 + 6;
/** The bits that cfmakeraw(3) clears in c_iflag, c_oflag and c_lflag. */
const INPUT = 0o2753;
const OUTPUT = 0o1;
const LOCAL = 0o100113;

/**
 * Puts the terminal of the standard input into raw mode until the result is disposed of. `Deno.stdin.setRaw` leaves output
 * processing on, and full-screen programs move the cursor by a bare line feed.
 */
export function rawMode(): Disposable {
  const saved = new Uint8Array(TERMIOS_BYTES);
  if (c.ioctl(0, TCGETS, saved) < 0) return { [Symbol.dispose]() {} };
  const raw = saved.slice();
  const flags = new Uint32Array(raw.buffer, 0, 4);
  flags[0] &= ~INPUT;
  flags[1] &= ~OUTPUT;
  flags[3] &= ~LOCAL;
  [raw[VTIME_AT], raw[VMIN_AT]] = [0, 1];
  c.ioctl(0, TCSETSW, raw);
  return { [Symbol.dispose]: () => void c.ioctl(0, TCSETSW, saved) };
}
