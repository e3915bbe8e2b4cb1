import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { stat } from "node:fs/promises";
import { NineError, type RequestContext } from "../../../9p/mod.ts";
import type { RefusedTexts } from "../../../lib/saves/mod.ts";
import { type ComputedStat, type Members, type Opened, Output } from "../output.ts";
import type { Outputs } from "../outputs.ts";

/** `/x/@refused` and its files. They are stored, so no module explains them or takes them as an input. */
abstract class Kept extends Output {
  sources(): never {
    throw new NineError("ENODATA", `${this.path} is not computed`);
  }

  protected begin(): never {
    throw new NineError("EINVAL", `${this.path} is the text of a refused save: copy it to use it`);
  }
}

/** Shows the texts of refused saves. Each user sees their own. */
export class RefusedFolder extends Kept {
  override readonly type = "directory";

  constructor(outputs: Outputs, readonly path: string, readonly texts: RefusedTexts) {
    super(outputs);
  }

  override look(): ComputedStat {
    return { size: 0, version: 0, mtimeSec: undefined };
  }

  walk(name: string, { user }: RequestContext): Output {
    const file = this.texts.pathOf(user, name);
    if (!file) throw new NineError("ENOENT", `${user.name} has no refused text ${JSON.stringify(name)}`);
    return new RefusedText(this.outputs, `${this.path}/${name}`, file);
  }

  members({ user }: RequestContext): Members {
    const entries = this.texts.names(user).map((name, i) => ({ name, type: "file" as const, cookie: i + 1 }));
    return (cookie, max) => entries.slice(cookie, cookie + max);
  }

  remove(name: string, { user }: RequestContext): void {
    this.texts.remove(user, name);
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
