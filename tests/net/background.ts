import { within } from "../support/slowness.ts";

/** A program that runs beside a test, until it is disposed of. */
export class Background implements AsyncDisposable {
  /** Its standard output and error so far. */
  text = "";
  readonly status: Promise<Deno.CommandStatus>;
  readonly #child: Deno.ChildProcess;
  #changed = Promise.withResolvers<void>();

  constructor([program, ...args]: readonly string[]) {
    this.#child = new Deno.Command(program, { args, stdin: "null", stdout: "piped", stderr: "piped" })
      .spawn();
    const outputs = [this.#child.stdout, this.#child.stderr].map((stream) => this.#gather(stream));
    this.status = Promise.all(outputs).then(() => this.#child.status);
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Waits until it has printed that. */
  async says(pattern: RegExp): Promise<RegExpExecArray> {
    const ended = this.status.then(() => false);
    while (!pattern.test(this.text)) {
      if (await within(30_000, Promise.race([this.#changed.promise.then(() => true), ended]))) continue;
      throw new Error(`It did not print ${pattern}, but:\n${this.text}`);
    }
    return pattern.exec(this.text)!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.#child.kill("SIGTERM");
    } catch { /* It has ended. */ }
    await this.#child.status;
  }

  async #gather(stream: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<void> {
    for await (const text of stream.pipeThrough(new TextDecoderStream())) {
      this.text += text;
      this.#changed.resolve();
      this.#changed = Promise.withResolvers();
    }
  }
}
