import { type Duplex, type MaybePromise, NineError } from "../../9p/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import type { CtlFile } from "../../servers/ctl/mod.ts";

const BYTES_MAX = 256 * 1024;
const LINE_LENGTH_MAX = 4096;
/** The node reads a server's output no faster, so a flood slows only that server. */
const BYTES_A_SECOND = 1024 * 1024;
/** The cost of a line beyond its bytes, when the rate is measured. */
const LINE_COST_BYTES = 100;

type Stream = ReturnType<NonNullable<CtlFile["stream"]>>;

/** The newest lines of a server's output and of its supervisor, in memory. */
export class ServerLog {
  readonly #lines: Uint8Array[] = [];
  #bytes = 0;
  /** How many lines have been dropped from the start. */
  #dropped = 0;
  #next: PromiseWithResolvers<void> | undefined;
  #isClosed = false;
  /** The lines of all secrets that the server was given, the longest first. */
  #secrets: string[] = [];

  /** Keeps these values out of the log from now on. */
  hide(secrets: readonly string[]): void {
    const lines = secrets.flatMap((secret) => secret.split("\n")).map((line) => line.trim()).filter(Boolean);
    this.#secrets = [...new Set([...this.#secrets, ...lines])].sort((a, b) => b.length - a.length);
  }

  withoutSecrets(text: string): string {
    return this.#secrets.reduce((text, secret) => text.replaceAll(secret, "[secret]"), text);
  }

  /** `from` tells a server's own lines from the supervisor's, so that a server cannot forge those. */
  add(from: "lux9" | "server", text: string): void {
    const shown = escapeText(this.withoutSecrets(text).slice(0, LINE_LENGTH_MAX));
    const line = `${new Date().toISOString()} ${from === "server" ? "| " : ""}${shown}\n`;
    this.#lines.push(new TextEncoder().encode(line));
    this.#bytes += this.#lines.at(-1)!.byteLength;
    if (this.#bytes > BYTES_MAX) {
      let count = 0;
      while (this.#bytes > BYTES_MAX * 7 / 8) this.#bytes -= this.#lines[count++].byteLength;
      this.#lines.splice(0, count);
      this.#dropped += count;
    }
    this.#next?.resolve();
    this.#next = undefined;
  }

  /** Adds the lines of a process until its output ends, and returns the last one. */
  async take(output: Duplex): Promise<string | undefined> {
    const decoder = new TextDecoder();
    const piece = new Uint8Array(16 * 1024);
    let rest = "";
    let last = undefined as string | undefined;
    let dueMs = 0;
    for (let count; (count = await output.read(piece)) !== null;) {
      const lines = (rest + decoder.decode(piece.subarray(0, count), { stream: true })).split("\n");
      // The excess of a line is dropped. Enough stays to recognize a secret that begins in the visible part.
      rest = lines.pop()!.slice(0, 4 * LINE_LENGTH_MAX);
      for (const line of lines.filter(Boolean)) this.add("server", last = line);
      const nowMs = performance.now();
      dueMs = Math.max(dueMs, nowMs - 250) + (count + lines.length * LINE_COST_BYTES) / BYTES_A_SECOND * 1000;
      if (dueMs > nowMs) await new Promise((wake) => setTimeout(wake, dueMs - nowMs));
    }
    if (rest !== "") this.add("server", last = rest);
    return last && this.withoutSecrets(last).slice(0, 300);
  }

  text(): string {
    const decoder = new TextDecoder();
    return this.#lines.map((line) => decoder.decode(line)).join("");
  }

  /** A reader of the kept lines and all later ones. It ends when the server is removed. */
  follow(): Stream {
    let number = this.#dropped;
    let rest: Uint8Array = new Uint8Array();
    const read = (max: number, signal: AbortSignal): MaybePromise<Uint8Array> => {
      if (rest.byteLength === 0 && number < this.#dropped) {
        const gap = `${new Date().toISOString()} ${this.#dropped - number} lines were dropped\n`;
        rest = new TextEncoder().encode(gap);
        number = this.#dropped;
      }
      if (rest.byteLength === 0 && number < this.#dropped + this.#lines.length) {
        rest = this.#lines[number++ - this.#dropped];
      }
      if (rest.byteLength === 0 && !this.#isClosed) {
        return orAborted((this.#next ??= Promise.withResolvers()).promise, signal).then(
          () => read(max, signal),
          () => Promise.reject(new NineError("EINTR", "The read was cancelled")),
        );
      }
      const part = rest.subarray(0, max);
      rest = rest.subarray(max);
      return part;
    };
    return { read, close() {} };
  }

  close(): void {
    this.#isClosed = true;
    this.#next?.resolve();
  }
}
