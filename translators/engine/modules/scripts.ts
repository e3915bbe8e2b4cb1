import { join } from "node:path";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { reasonOf } from "../../../os/mod.ts";
import { galleryFolder } from "../../gallery/mod.ts";
import {
  isPythonModule,
  isScriptModule,
  pythonPartsOf,
  SCRIPT_HEAD_BYTES,
  scriptOf,
} from "../../script/mod.ts";
import { EngineError } from "../failure.ts";
import type { ModuleSource, RunRequest } from "../run.ts";
import type { ScriptText } from "../protocol/messages.ts";

/** Of all scripts that are kept. */
const KEPT_CHARS_MAX = 64 * 1024 * 1024;
const NATIVE_MAX = 1000;
const JS = join(galleryFolder("js"), "module.wasm");

interface Script {
  readonly text: string;
  /** Of the interpreter inside the module. Without one, the module js runs the script. */
  readonly interpreterHash?: string;
  readonly files?: Uint8Array;
}

/** Puts an interpreter in the place of a module that only carries a script. */
export class Scripts {
  readonly #moduleBytesMax: number;
  /** By their modules' hashes, the oldest first. */
  readonly #scripts = new Map<string, Script>();
  /** The hashes of modules that have run by themselves, so that their files are not opened for each run. */
  readonly #native = new Map<string, true>();
  #keptChars = 0;
  #interpreter: ModuleSource | undefined;

  constructor(moduleBytesMax: number) {
    this.#moduleBytesMax = moduleBytesMax;
  }

  /** The module to run, and its variables. `isInterpreted` is set if that is the interpreter of a script or a one-liner. */
  async resolve<R extends Pick<RunRequest, "module" | "env" | "isLoadOnly"> & Partial<RunRequest>>(
    request: R,
  ): Promise<R & { script?: ScriptText; isInterpreted?: boolean }> {
    // One-liners share the compiled code with scripts.
    if ("path" in request.module && request.module.path === JS) return { ...request, isInterpreted: true };
    if (this.#native.has(request.module.hash)) return request;
    const script = this.#scripts.get(request.module.hash) ?? await this.#read(request.module);
    if (script === undefined) return request;
    const module = script.interpreterHash === undefined
      ? this.#interpreter ??= await interpreter()
      : { ...request.module, hash: script.interpreterHash };
    const { hash } = request.module;
    const env = [...request.env ?? []];
    // To load the script, its interpreter has to run.
    if (request.isLoadOnly) env.push(["LUX9_LOAD_ONLY", "1"]);
    const resolved = { ...request, module, env, isLoadOnly: false, isInterpreted: true };
    if (script.interpreterHash === undefined) return { ...resolved, script: { hash, text: script.text } };
    env.push(["LUX9_SCRIPT", script.text]);
    return { ...resolved, packed: script.files && { hash, bytes: script.files } };
  }

  ranByItself({ hash }: ModuleSource): void {
    evictOldest(this.#native.set(hash, true), NATIVE_MAX);
  }

  async #read(source: ModuleSource): Promise<Script | undefined> {
    if (!("bytes" in source ? carriesScript(source.bytes) : this.#isScriptFile(source.path))) {
      return undefined;
    }
    const bytes = "bytes" in source ? source.bytes : await Deno.readFile(source.path);
    const hash = await hashOf(bytes);
    if (hash !== source.hash) {
      throw new EngineError("input", `The module has the sha256 ${hash} instead of ${source.hash}`);
    }
    try {
      const script = await scriptIn(bytes);
      return this.#scripts.get(hash) ?? this.#keep(hash, script);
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
      return carriesScript(head);
    } catch {
      return false;
    }
  }

  #keep(hash: string, script: Script): Script {
    this.#keptChars += sizeOf(script);
    for (const [oldest, kept] of this.#scripts) {
      if (this.#keptChars <= KEPT_CHARS_MAX) break;
      this.#scripts.delete(oldest);
      this.#keptChars -= sizeOf(kept);
    }
    this.#scripts.set(hash, script);
    return script;
  }
}

function sizeOf({ text, files }: Script): number {
  return text.length + (files?.length ?? 0);
}

async function interpreter(): Promise<ModuleSource> {
  return { path: JS, hash: await hashOf(await Deno.readFile(JS)) };
}

function carriesScript(head: Uint8Array): boolean {
  return isScriptModule(head) || isPythonModule(head);
}

async function scriptIn(wasm: Uint8Array): Promise<Script> {
  if (isScriptModule(wasm)) return { text: scriptOf(wasm) };
  const { text, interpreter, files } = pythonPartsOf(wasm);
  return { text, files: files?.slice(), interpreterHash: await hashOf(interpreter) };
}

async function hashOf(bytes: Uint8Array): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>)).toHex();
}
