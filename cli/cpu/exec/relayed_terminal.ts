import { Buffer } from "node:buffer";
import { c, F_SETFL, OPEN, POLLIN } from "../../../os/libc/mod.ts";
import { openTerminal, type Terminal } from "../../../faces/sandbox/mod.ts";
import { writeOutput } from "../../base/output.ts";

const POLLOUT = 4;
/** Of ioctl_tty(2). */
const TCGETS = 0x5401;
const TCSETS = 0x5402;
const TIOCGWINSZ = 0x5413;

/** A terminal of the program's own, which is copied to and from the user's. The user's stays out of the program's reach. */
export class RelayedTerminal {
  readonly #terminal: Terminal = openTerminal(usersSize());
  readonly #usersModes = new Uint8Array(64);
  #shown: Promise<void> | undefined;

  constructor() {
    if (c.ioctl(0, TCGETS, this.#usersModes) === 0) c.ioctl(this.slave, TCSETS, this.#usersModes);
  }

  get slave(): number {
    return this.#terminal.slave;
  }

  /** Call it when the program has the slave. */
  start(): void {
    c.close(this.slave);
    c.fcntl(this.#terminal.master, F_SETFL, OPEN.NONBLOCK);
    // Raw as by cfmakeraw(3), on `struct termios`: input, output, control and local flags, the line, then VTIME and VMIN.
    const raw = this.#usersModes.slice();
    const flags = new Uint32Array(raw.buffer);
    flags.set([flags[0] & ~0o2753, flags[1] & ~1, flags[2], flags[3] & ~0o100113]);
    raw.set([0, 1], 17 + 5);
    c.ioctl(0, TCSETS, raw);
    Deno.addSignalListener("SIGWINCH", () => this.#terminal.resize(usersSize()));
    this.#shown = this.#show();
    this.#type().catch(() => {});
  }

  /** Shows the rest of the output, and restores the user's terminal. */
  async end(): Promise<void> {
    await this.#shown?.catch(() => {});
    c.ioctl(0, TCSETS, this.#usersModes);
  }

  async #show(): Promise<void> {
    for (const bytes = Buffer.alloc(65536);;) {
      const events = await this.#wait(POLLIN);
      const count = c.read(this.#terminal.master, bytes, bytes.length);
      if (count > 0) writeOutput(bytes.subarray(0, count));
      else if (events & ~POLLIN) return;
    }
  }

  async #type(): Promise<void> {
    for (const bytes = Buffer.alloc(4096);;) {
      const count = await Deno.stdin.read(bytes);
      if (count === null) return;
      for (let at = 0; at < count;) {
        if (await this.#wait(POLLOUT) & ~POLLOUT) return;
        at += Math.max(0, c.write(this.#terminal.master, bytes.subarray(at), count - at));
      }
    }
  }

  async #wait(events: number): Promise<number> {
    const pollfd = new Int32Array(new ArrayBuffer(8));
    pollfd.set([this.#terminal.master, events]);
    await c.pollInThread(pollfd, 1, -1);
    return pollfd[1] >>> 16;
  }
}

function usersSize(): { rows: number; columns: number } {
  const size = new Uint16Array(4);
  c.ioctl(0, TIOCGWINSZ, size);
  return { rows: size[0], columns: size[1] };
}
