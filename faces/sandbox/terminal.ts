import { Buffer } from "node:buffer";
import { c, OPEN } from "../../os/libc/mod.ts";
import { checked } from "../../lib/supervisor/confine/for_sandbox.ts";

/** Of ioctl_tty(2); the same on both architectures. */
const TCGETS = 0x5401;
const TCSETS = 0x5402;
const TIOCSWINSZ = 0x5414;
const TIOCSPTLCK = 0x40045431;
const TIOCGPTN = 0x80045430;
/** An input flag of termios(3). Without it, backspace erases only the last byte of a character. */
const IUTF8 = 0o40000;

export interface TerminalSize {
  readonly rows: number;
  readonly columns: number;
}

/** A pseudoterminal. Both descriptors block, are closed on exec, and are the caller's to close. */
export interface Terminal {
  /** A read fails with EIO once every descriptor of the slave is closed. */
  readonly master: number;
  readonly slave: number;
  /** The foreground programs get SIGWINCH. */
  resize(size: TerminalSize): void;
}

export function openTerminal(size: TerminalSize): Terminal {
  using opened = new DisposableStack();
  const open = (path: string) => {
    const fd = c.open(Buffer.from(`${path}\0`), OPEN.RDWR | OPEN.NOCTTY | OPEN.CLOEXEC, 0);
    return opened.adopt(checked(fd, `Open ${path}`), c.close);
  };
  const master = open("/dev/ptmx");
  const number = new Int32Array(1);
  checked(c.ioctl(master, TIOCSPTLCK, number), "Unlock a terminal");
  checked(c.ioctl(master, TIOCGPTN, number), "Name a terminal");
  const slave = open(`/dev/pts/${number[0]}`);
  const modes = new Uint32Array(16);
  checked(c.ioctl(slave, TCGETS, modes), "Read a terminal's modes");
  modes[0] |= IUTF8;
  checked(c.ioctl(slave, TCSETS, modes), "Set a terminal's modes");
  const resize = ({ rows, columns }: TerminalSize) =>
    void c.ioctl(master, TIOCSWINSZ, Uint16Array.of(rows, columns, 0, 0));
  resize(size);
  opened.move();
  return { master, slave, resize };
}
