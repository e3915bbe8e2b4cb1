import { canRead, canWrite, NineError, type RequestContext } from "lux9";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { within } from "../../../lib/async/pause.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { type Fields, stateOf } from "../status_files.ts";
import { type LineSettings, wordsOf } from "../tty/line_settings.ts";
import { Port } from "../tty/port.ts";
import { TTY } from "../tty/termios.ts";
import type { Tty } from "../tty/tty.ts";
import type { DataFile } from "../with_data.ts";
import { runCommands } from "./commands.ts";
import { Reader } from "./reader.ts";

/** An open `data`. It belongs to the line as it was plugged in then. */
interface Handle {
  readonly tty: Tty;
  readonly reader?: Reader;
  readonly writer?: Writer;
}

/** The exclusive borrow of the line for writing. */
interface Writer {
  readonly user: string;
  readonly since: string;
  readonly writes: Serial;
  readonly ended: PromiseWithResolvers<void>;
}

const READERS_MAX = 64;
/** How long a second writer waits. A mount closes a file a moment after close(2) has returned. */
const WRITER_WAIT_MS = 2000;

/** A serial line with many readers and one writer. */
export class SerialLine implements DataFile<Handle> {
  readonly reads = "stream";
  readonly mode = 0o644;
  readonly port: Port;
  readonly #readers = new Set<Reader>();
  readonly #commands = new Serial();
  readonly #counts = { receivedBytes: 0, sentBytes: 0, lostBytes: 0 };
  #writer: Writer | undefined;

  constructor(path: string, settings: LineSettings, setTrouble: (error: string | undefined) => void) {
    this.port = new Port(path, settings, {
      onBytes: (bytes) => {
        this.#counts.receivedBytes += bytes.length;
        for (const reader of this.#readers) this.#counts.lostBytes += reader.add(bytes);
      },
      onChange: (failure) => {
        setTrouble(failure?.message);
        if (!failure) return;
        for (const reader of this.#readers) reader.fail(failure);
        this.#release(this.#writer);
      },
    });
  }

  async open(flags: number, { user, signal }: RequestContext): Promise<Handle> {
    const untilMs = performance.now() + WRITER_WAIT_MS;
    while (canWrite(flags) && this.#writer) {
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) throw borrowed(this.#writer);
      await within(leftMs, orAborted(this.#writer.ended.promise, signal));
    }
    const { tty } = this.port;
    if (canRead(flags) && this.#readers.size >= READERS_MAX) {
      throw new NineError("ENOBUFS", `The line has ${READERS_MAX} readers, which is the limit: close one`);
    }
    const reader = canRead(flags) ? new Reader() : undefined;
    if (reader) this.#readers.add(reader);
    if (!canWrite(flags)) return { tty, reader };
    const since = new Date().toISOString();
    this.#writer = { user: user.name, since, writes: new Serial(), ended: Promise.withResolvers() };
    return { tty, reader, writer: this.#writer };
  }

  close({ reader, writer }: Handle): void {
    if (reader) this.#readers.delete(reader);
    reader?.fail(new NineError("EBADF", "The file was closed"));
    this.#release(writer);
  }

  read(
    { reader }: Handle,
    _offset: number,
    into: Uint8Array,
    { signal }: RequestContext,
  ): Promise<Uint8Array> {
    return reader!.read(into.length, signal);
  }

  async write(
    { tty, writer }: Handle,
    _offset: number,
    data: Uint8Array,
    { signal }: RequestContext,
  ): Promise<number> {
    const bytes = data.slice();
    await orAborted(writer!.writes.run(() => tty.write(bytes, signal)), signal);
    this.#counts.sentBytes += bytes.length;
    return bytes.length;
  }

  /** Carries out a line of `ctl`. */
  command(text: string, { user, signal }: RequestContext): Promise<void> {
    if (this.#writer && this.#writer.user !== user.name) throw borrowed(this.#writer);
    // These two free a line that is stuck, and with it the commands that wait for it to drain.
    if (/^\s*(f|m0)\s*$/.test(text)) return runCommands(this.port, text, signal);
    return orAborted(this.#commands.run(() => runCommands(this.port, text, signal)), signal);
  }

  status(): Fields {
    const { failure, path } = this.port;
    const bits = failure ? undefined : this.port.tty.modemBits;
    const level = (bit: number) => bits === undefined ? undefined : Number((bits & bit) !== 0);
    const outputs = bits === undefined ? "" : ` d${level(TTY.TIOCM_DTR)} r${level(TTY.TIOCM_RTS)}`;
    return {
      ...stateOf(failure?.message),
      device: path,
      line: failure ? undefined : wordsOf(this.port.tty.settings) + outputs,
      cts: level(TTY.TIOCM_CTS),
      dsr: level(TTY.TIOCM_DSR),
      dcd: level(TTY.TIOCM_CAR),
      ring: level(TTY.TIOCM_RNG),
      readers: this.#readers.size,
      writer: this.#writer?.user,
      ...this.#counts,
    };
  }

  #release(writer: Writer | undefined): void {
    if (writer === this.#writer) this.#writer = undefined;
    writer?.ended.resolve();
  }
}

function borrowed({ user, since }: Writer): NineError {
  return new NineError(
    "EBUSY",
    `${user} has borrowed the line since ${since}, and has it until it closes data`,
  );
}
