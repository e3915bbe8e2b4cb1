/** `struct termios2` and the requests of ioctl_tty(2). x86_64 and aarch64 both have those of <asm-generic/termbits.h>. */
import type { LineSettings } from "./line_settings.ts";

/** termios_test.ts compares them with the headers. */
// deno-fmt-ignore
export const TTY = {
  TCGETS2: 0x802c542a, TCSETS2: 0x402c542b, TCFLSH: 0x540b, TIOCOUTQ: 0x5411,
  TIOCMGET: 0x5415, TIOCMBIS: 0x5416, TIOCMBIC: 0x5417, TIOCSBRK: 0x5427, TIOCCBRK: 0x5428,
  TIOCM_DTR: 0x2, TIOCM_RTS: 0x4, TIOCM_CTS: 0x20, TIOCM_CAR: 0x40, TIOCM_RNG: 0x80, TIOCM_DSR: 0x100,
  IGNBRK: 0x1, IGNPAR: 0x4, INPCK: 0x10,
  CSIZE: 0x30, CSTOPB: 0x40, CREAD: 0x80, PARENB: 0x100, PARODD: 0x200, CLOCAL: 0x800, BOTHER: 0x1000,
  CRTSCTS: 0x80000000, VMIN: 6, TCOFLUSH: 1,
} as const;

export const TERMIOS_WORDS = 11;
/** Indices of 32-bit fields, and the offset of `c_cc`. */
const IFLAG = 0;
const CFLAG = 2;
const ISPEED = 9;
const OSPEED = 10;
const CC_BYTES = 17;

/** The rates that `B50` to `B38400` stand for, and from CBAUDEX on. The kernel would take BOTHER for them too, but stty shows that as 0. */
const LOW_BAUDS = [50, 75, 110, 134, 150, 200, 300, 600, 1200, 1800, 2400, 4800, 9600, 19200, 38400];
const HIGH_BAUDS = [57600, 115200, 230400, 460800, 500000, 576000, 921600, 1000000];

/** A raw line: no echo, no editing and no translation. Bytes with a wrong parity are dropped. */
export function termiosOf({ baud, bits, parity, stopBits, obeysCts }: LineSettings): Uint32Array {
  const termios = new Uint32Array(TERMIOS_WORDS);
  const rate = LOW_BAUDS.indexOf(baud) + 1 || TTY.BOTHER | HIGH_BAUDS.indexOf(baud) + 1;
  termios[IFLAG] = TTY.IGNBRK | TTY.IGNPAR | (parity === "n" ? 0 : TTY.INPCK);
  termios[CFLAG] = TTY.CREAD | TTY.CLOCAL | rate | (bits - 5) << 4 | (stopBits === 2 ? TTY.CSTOPB : 0) |
    (parity === "n" ? 0 : TTY.PARENB) | (parity === "o" ? TTY.PARODD : 0) | (obeysCts ? TTY.CRTSCTS : 0);
  termios[ISPEED] = termios[OSPEED] = baud;
  // With VMIN 0, a read without bytes would return 0, as after a hang-up.
  new Uint8Array(termios.buffer)[CC_BYTES + TTY.VMIN] = 1;
  return termios;
}

export function settingsIn(termios: Uint32Array): LineSettings {
  const flags = termios[CFLAG];
  return {
    baud: termios[OSPEED],
    bits: 5 + ((flags & TTY.CSIZE) >> 4),
    parity: !(flags & TTY.PARENB) ? "n" : flags & TTY.PARODD ? "o" : "e",
    stopBits: flags & TTY.CSTOPB ? 2 : 1,
    obeysCts: (flags & TTY.CRTSCTS) !== 0,
  };
}
