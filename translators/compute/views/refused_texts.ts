import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { mkdir, open, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { NineError, type RequestContext } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { piecesOf, type Readable } from "../inputs/input.ts";
import { type ComputedStat, type Members, type Opened, Output } from "../output.ts";
import type { Outputs } from "../outputs.ts";

/** The limit for one user. Older texts make room, and the newest stays in any case. */
const TEXTS_MAX = 100;
const BYTES_MAX = 1024 ** 3;
const NAME_CHARS_MAX = 48;

/** `/x/@refused` and its files. They are stored, so no module explains them or takes them as an input. */
abstract class Kept extends Output {
  sources(): never {
    throw new NineError("ENODATA", `${this.path} is not computed`);
  }

  protected begin(): never {
    throw new NineError("EINVAL", `${this.path} is the text of a refused save: copy it to use it`);
  }
}

/** The texts of refused saves. Each user sees their own. */
export class RefusedTexts extends Kept {
  override readonly type = "directory";

  /** `takeRoom` reserves disk space, or returns the error if there is none. */
  constructor(
    outputs: Outputs,
    readonly path: string,
    readonly folder: string,
    readonly takeRoom: (bytes: number) => NineError | undefined,
  ) {
    super(outputs);
  }

  /** Stores a text durably, and returns its path in the tree. */
  async keep(user: string, viewName: string, text: Readable): Promise<string> {
    const refusal = this.takeRoom(text.size);
    if (refusal) throw refusal;
    const folder = this.#folderOf(user);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    // Names sort by time, and cannot be guessed by a token of the same user with other scopes.
    const time = new Date().toISOString().replace(/[-:.]/g, "");
    const secret = crypto.getRandomValues(new Uint8Array(8)).toHex();
    const name = `${time}-${secret}-${viewName.replace(/[^\w.-]/g, "_").slice(-NAME_CHARS_MAX)}`;
    await using file = await open(join(folder, name), "wx", 0o600);
    for await (const piece of piecesOf(text)) await file.appendFile(piece);
    await file.sync();
    await dropOldest(folder);
    return `${this.path}/${name}`;
  }

  override look(): ComputedStat {
    return { size: 0, version: 0, mtimeSec: undefined };
  }

  async walk(name: string, { user }: RequestContext): Promise<Output> {
    const file = join(this.#folderOf(user.name), name);
    if (!await ignoreErrno(["ENOENT"], stat(file))) {
      throw new NineError("ENOENT", `${user.name} has no refused text ${JSON.stringify(name)}`);
    }
    return new RefusedText(this.outputs, `${this.path}/${name}`, file);
  }

  async members({ user }: RequestContext): Promise<Members> {
    const names = user.scopes ? [] : await namesIn(this.#folderOf(user.name));
    const entries = names.map((name, i) => ({ name, type: "file" as const, cookie: i + 1 }));
    return (cookie, max) => entries.slice(cookie, cookie + max);
  }

  #folderOf(user: string): string {
    return join(this.folder, createHash("sha256").update(user).digest("hex").slice(0, 32));
  }
}

class RefusedText extends Kept {
  constructor(outputs: Outputs, readonly path: string, readonly file: string) {
    super(outputs);
  }

  override async look(): Promise<ComputedStat> {
    return this.#lookOf(await stat(this.file));
  }

  override open(): Opened {
    const fd = openSync(this.file, "r");
    return {
      look: () => this.#lookOf(fstatSync(fd)),
      read: (offset, into) => readSync(fd, into, 0, into.byteLength, offset),
      close: () => closeSync(fd),
    };
  }

  override notes(): Promise<readonly string[]> {
    return Promise.resolve([]);
  }

  #lookOf({ size, mtimeMs }: { size: number; mtimeMs: number }): ComputedStat {
    return { size, version: 1, mtimeSec: Math.floor(mtimeMs / 1000) };
  }
}

/** Oldest first. */
async function namesIn(folder: string): Promise<string[]> {
  return (await ignoreErrno(["ENOENT"], readdir(folder)) ?? []).sort();
}

async function dropOldest(folder: string): Promise<void> {
  let bytes = 0;
  for (const [i, name] of (await namesIn(folder)).reverse().entries()) {
    bytes += (await ignoreErrno(["ENOENT"], stat(join(folder, name))))?.size ?? 0;
    if (i >= TEXTS_MAX || i > 0 && bytes > BYTES_MAX) await rm(join(folder, name), { force: true });
  }
}
