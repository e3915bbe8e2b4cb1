import { createHash } from "node:crypto";
import { join } from "node:path";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { reasonOf } from "../../../os/mod.ts";
import { galleryFolder } from "../../gallery/mod.ts";
import { isScriptModule, SCRIPT_HEAD_BYTES, scriptOf } from "../../script/mod.ts";
import { EngineError } from "../failure.ts";
import type { ModuleSource, RunRequest } from "../run.ts";

/** Of all scripts that are kept. */
const KEPT_CHARS_MAX = 16 * 1024 * 1024;
const NATIVE_MAX = 1000;

/** Puts the module js in the place of a module that only carries a script. */
export class Scripts {
  readonly #moduleBytesMax: number;
  /** By their modules' hashes, the oldest first. */
  readonly #texts = new Map<string, string>();
  /** The hashes of modules that have run by themselves, so that their files are not opened for each run. */
  readonly #native = new Map<string, true>();
  #keptChars = 0;
  #interpreter: ModuleSource | undefined;

  constructor(moduleBytesMax: number) {
    this.#moduleBytesMax = moduleBytesMax;
  }

  /** The module to run, and its variables. */
  async resolve<R extends Pick<RunRequest, "module" | "env">>(request: R): Promise<R> {
    if (this.#native.has(request.module.hash)) return request;
    const text = this.#texts.get(request.module.hash) ?? await this.#read(request.module);
    if (text === undefined) return request;
    const module = this.#interpreter ??= await interpreter();
    return { ...request, module, env: [...request.env ?? [], ["LUX9_SCRIPT", text]] };
  }

  ranByItself({ hash }: ModuleSource): void {
    evictOldest(this.#native.set(hash, true), NATIVE_MAX);
  }

  async #read(source: ModuleSource): Promise<string | undefined> {
    if (!("bytes" in source ? isScriptModule(source.bytes) : this.#isScriptFile(source.path))) {
      return undefined;
    }
    const bytes = "bytes" in source ? source.bytes : await Deno.readFile(source.path);
    const hash = hashOf(bytes);
    if (hash !== source.hash) {
      throw new EngineError("input", `The module has the sha256 ${hash} instead of ${source.hash}`);
    }
    try {
      return this.#texts.get(hash) ?? this.#keep(hash, scriptOf(bytes));
    } catch (thrown) {
      throw new EngineError("invalid module", reasonOf(thrown));
    }
  }

  /** The compiler reports a file that is missing or too large. */
  #isScriptFile(path: string): boolean {
    try {
      const { isFile, size } = Deno.statSync(path);
      if (!isFile || size > this.#moduleBytesMax) return false;
      using file = Deno.openSync(path);
      const head = new Uint8Array(SCRIPT_HEAD_BYTES);
      file.readSync(head);
      return isScriptModule(head);
    } catch {
      return false;
    }
  }

  #keep(hash: string, text: string): string {
    this.#keptChars += text.length;
    for (const [oldest, { length }] of this.#texts) {
      if (this.#keptChars <= KEPT_CHARS_MAX) break;
      this.#texts.delete(oldest);
      this.#keptChars -= length;
    }
    this.#texts.set(hash, text);
    return text;
  }
}

async function interpreter(): Promise<ModuleSource> {
  const path = join(galleryFolder("js"), "module.wasm");
  return { path, hash: hashOf(await Deno.readFile(path)) };
}

function hashOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
