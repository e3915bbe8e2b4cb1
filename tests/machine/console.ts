import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { guard } from "../interop/guard.ts";
import { until } from "../support/slowness.ts";

export const STEP_MS = 400_000;

/** The serial console of a machine in QEMU. Disposing of it cuts the power. */
export class Console implements AsyncDisposable {
  readonly process: Deno.ChildProcess;
  readonly #guarded: AsyncDisposable;
  readonly #keys: WritableStreamDefaultWriter<Uint8Array>;
  readonly #ended: Promise<void>;
  #unread = "";
  isOff = false;

  constructor([program, ...args]: readonly string[]) {
    this.process = new Deno.Command(program, { args, stdin: "piped", stdout: "piped" }).spawn();
    this.#keys = this.process.stdin.getWriter();
    // `lux9 image run` cuts the power at the second signal.
    this.#guarded = guard('kill "$1"; sleep 1; kill "$1"', `${this.process.pid}`);
    this.#ended = this.#read();
  }

  /** Waits for the console to show this, after all that was waited for before. */
  async says(pattern: RegExp, ms = STEP_MS): Promise<void> {
    await until(`the console shows ${pattern}`, async () => {
      if (this.isOff || pattern.test(this.#unread)) return true;
      assert.doesNotMatch(this.#unread, /Kernel panic.*\n/);
      return await sleep(200, false);
    }, ms);
    const match = pattern.exec(this.#unread) ??
      assert.fail(`The machine is off, and has not shown ${pattern}`);
    this.#unread = this.#unread.slice(match.index + match[0].length);
  }

  type(text: string): Promise<void> {
    return this.#keys.write(new TextEncoder().encode(text));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    while (!this.isOff) {
      try {
        this.process.kill("SIGTERM");
      } catch { /* It has exited, and its last output is still to be read. */ }
      await Promise.race([this.#ended, sleep(1000)]);
    }
    await this.#keys.close().catch(() => {});
    await this.#guarded[Symbol.asyncDispose]();
  }

  async #read(): Promise<void> {
    let lastLine = "";
    for await (const text of this.process.stdout.pipeThrough(new TextDecoderStream())) {
      this.#unread += text.replaceAll("\r", "");
      // A serial line brings a few characters at a time.
      const lines = (lastLine + text).split("\n");
      lastLine = lines.pop()!;
      if (lines.length > 0) console.log(stripVTControlCharacters(lines.join("\n")));
    }
    await this.process.status;
    this.isOff = true;
  }
}
