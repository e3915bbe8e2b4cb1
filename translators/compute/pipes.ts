import { createHash } from "node:crypto";
import { closeSync, mkdirSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { NineError, type RequestContext } from "../../9p/mod.ts";
import type { Input } from "./inputs/input.ts";
import { versionOf } from "./key.ts";
import type { Opened } from "./output.ts";
import type { Outputs } from "./outputs.ts";

/** Limits for one user. All users together may have twice as much. */
const LIMITS = { pipelines: 64, bytes: 4 * 1024 ** 3 };

/**
 * Pipelines whose input a client writes. The input goes to disk first and the run starts at the first read: a slow
 * writer must not hold a Worker, and the cache needs the input's hash.
 */
export class Pipes {
  readonly #spools = new Set<Spool>();

  /** `takeRoom` reserves disk space, or returns the error if there is none. */
  constructor(
    readonly outputs: Outputs,
    readonly folder: string,
    readonly takeRoom: (bytes: number) => NineError | undefined = () => undefined,
  ) {}

  /** EMFILE, and EFBIG from a write, where the user has too much under way. */
  open(
    pipeline: string,
    { user }: RequestContext,
  ): Opened & { write(offset: number, data: Uint8Array): number } {
    const stages = this.outputs.pipeline(pipeline);
    this.#checkRoom(user.name, "pipelines", 1);
    const spool = new Spool(this.folder, user.name, this.#spools);
    const output = this.outputs.ofInput(stages, () => spool.input(), `/x/${pipeline}`);
    const closed = new AbortController();
    const start = async () => await output.open({ user, signal: closed.signal });
    let running: Promise<Opened> | undefined;
    return {
      look: () => ({ size: 0, version: 0, mtimeSec: undefined }),
      write: (offset, data) => {
        if (running) throw new NineError("EPIPE", "The input ended with the first read");
        this.#checkRoom(user.name, "bytes", data.byteLength);
        const refusal = this.takeRoom(data.byteLength);
        if (refusal) throw refusal;
        return spool.append(offset, data);
      },
      async read(offset, { byteLength }, call) {
        const opened = await (running ??= start());
        const into = new Uint8Array(byteLength);
        const read = opened.read(offset, into, call);
        return typeof read === "number" ? into.subarray(0, read) : read;
      },
      close() {
        closed.abort();
        running?.then((opened) => opened.close(), () => {});
        spool.release();
      },
    };
  }

  #checkRoom(user: string, what: keyof typeof LIMITS, wanted: number): void {
    const total = (spools: Spool[]) =>
      spools.reduce((sum, { size }) => sum + (what === "bytes" ? size : 1), wanted);
    const all = [...this.#spools];
    const max = LIMITS[what];
    if (total(all) <= 2 * max && total(all.filter((one) => one.user === user)) <= max) return;
    throw new NineError(
      what === "bytes" ? "EFBIG" : "EMFILE",
      `A user may have ${max} ${what} of input under way, and all users ${
        2 * max
      }: wait, or store it as a file`,
    );
  }
}

/** A file without a name, so that a node that is killed leaves nothing behind. */
class Spool {
  readonly #fd: number;
  readonly #hash = createHash("sha256");
  size = 0;
  /** A run that others have joined may outlast the client. */
  #holders = 1;

  constructor(folder: string, readonly user: string, readonly open: Set<Spool>) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const path = join(folder, crypto.randomUUID());
    this.#fd = openSync(path, "wx+", 0o600);
    unlinkSync(path);
    open.add(this);
  }

  append(offset: number, data: Uint8Array): number {
    if (offset !== this.size) {
      throw new NineError("ESPIPE", `A write at byte ${offset} of an input of ${this.size}: write in order`);
    }
    const count = writeSync(this.#fd, data, 0, data.byteLength, offset);
    this.#hash.update(data.subarray(0, count));
    this.size += count;
    return count;
  }

  input(): Input {
    this.#holders++;
    const hash = this.#hash.digest("hex");
    return {
      path: "the standard input",
      hash,
      size: this.size,
      version: versionOf(hash),
      mtimeSec: Math.floor(Date.now() / 1000),
      whole: () => undefined,
      read: (offset, into) => {
        if (this.#holders === 0) throw new NineError("EBADF", "The input is closed");
        return readSync(this.#fd, into, 0, into.byteLength, offset);
      },
      verify() {},
      close: () => this.release(),
    };
  }

  release(): void {
    if (--this.#holders > 0) return;
    closeSync(this.#fd);
    this.open.delete(this);
  }
}
