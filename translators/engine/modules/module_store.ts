import { createHash } from "node:crypto";
import { join } from "node:path";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { Compiler, type CompilerOptions } from "./compiler.ts";
import type { ModuleTicket } from "../protocol/messages.ts";
import type { ModuleSource } from "../run.ts";
import { fingerprint, type Settings } from "../../wasmtime/mod.ts";
import { EngineError } from "../failure.ts";

/** Modules in memory that nobody uses at the moment and that are kept all the same. */
const LOADED_MAX = 64;
/** Failures are cached, so that a module that does not compile is not retried at each read. */
const FAILURES_MAX = 256;
const INVALID_MS = 3_600_000;
const SLOW_MS = 600_000;
const TMP_AGE_MS = 86_400_000;

export interface ModuleStoreOptions extends CompilerOptions {
  /** Made if missing, with mode 0700: what is in there is native code. */
  readonly folder: string;
  /** Of all compiled modules together. */
  readonly folderBytesMax: number;
  /** Workers are to forget it, and one of them is to delete what is at the address. */
  readonly onDrop: (key: string, address: bigint | undefined) => void;
}

interface Known {
  readonly key: string;
  readonly settings: Settings;
  readonly file: string;
  address?: bigint;
  /** Runs that use it. */
  pins: number;
}

/** A module that a run may use until it says `release`. */
export interface Pin {
  ticket(): ModuleTicket;
  /** It was loaded from its file. */
  loaded(address: bigint): void;
  release(): void;
}

/** Compiled modules: on disk by content, in memory for all Workers. */
export class ModuleStore {
  readonly #options: ModuleStoreOptions;
  readonly #compiler: Compiler;
  readonly #known = new Map<string, Known>();
  readonly #coming = new Map<string, Promise<Known>>();
  readonly #failures = new Map<string, { error: EngineError; until: number }>();
  #isPrepared = false;

  constructor(options: ModuleStoreOptions) {
    this.#options = options;
    this.#compiler = new Compiler(options);
  }

  /** At once where the module is known. A process needs the file, also while the Workers have the module in memory. */
  pin(
    source: ModuleSource,
    settings: Settings,
    library: string,
    caller: string,
    isForProcess = false,
  ): Pin | Promise<Pin> {
    const key = keyOf(source.hash, settings) + (isForProcess ? " for processes" : "");
    const known = this.#known.get(key);
    if (known !== undefined) {
      // The last one used is the last one dropped.
      this.#known.delete(key);
      this.#known.set(key, known);
      return this.#pin(known);
    }
    // Concurrent runs of a module share one compilation.
    const make = () =>
      this.#make(key, source, settings, library, caller).finally(() => this.#coming.delete(key));
    return this.#coming.getOrInsertComputed(key, make).then((known) => this.#pin(known));
  }

  /** The compiled file turned out to be of no use. */
  async stale({ key, file }: ModuleTicket): Promise<void> {
    const known = this.#known.get(key);
    if (known?.address !== undefined) return;
    this.#known.delete(key);
    await Deno.remove(file).catch(() => {});
  }

  close(): void {
    this.#compiler.close();
  }

  async #make(
    key: string,
    source: ModuleSource,
    settings: Settings,
    library: string,
    caller: string,
  ): Promise<Known> {
    const failed = this.#failures.get(key);
    if (failed !== undefined && performance.now() < failed.until) throw failed.error;
    this.#failures.delete(key);
    await this.#prepare();
    const file = join(this.#options.folder, `${keyOf(source.hash, settings)}.cwasm`);
    if (!await touch(file)) {
      try {
        const made = await this.#compiler.compile(source, settings, library, this.#options.folder, caller);
        await Deno.rename(made, file);
        await this.#prune(file);
      } catch (error) {
        if (error instanceof EngineError) this.#remember(key, error);
        throw error;
      }
    }
    const known: Known = { key, settings, file, pins: 0 };
    this.#known.set(key, known);
    return known;
  }

  #pin(known: Known): Pin {
    known.pins++;
    let isReleased = false;
    return {
      ticket: () => ({
        key: known.key,
        ...known.settings,
        file: known.file,
        ...(known.address !== undefined && { address: known.address }),
      }),
      loaded: (address) => {
        // A spare: two Workers loaded it at once, or it was dropped. Its Worker has already linked it.
        if (known.address !== undefined || this.#known.get(known.key) !== known) {
          this.#options.onDrop("", address);
        } else known.address = address;
      },
      release: () => {
        if (isReleased) return;
        isReleased = true;
        known.pins--;
        this.#dropUnused();
      },
    };
  }

  #dropUnused(): void {
    if (this.#known.size <= LOADED_MAX) return;
    for (const [key, { pins, address }] of this.#known) {
      if (pins > 0) continue;
      this.#known.delete(key);
      this.#options.onDrop(key, address);
      if (this.#known.size <= LOADED_MAX) return;
    }
  }

  #remember(key: string, error: EngineError): void {
    const keepMs = {
      "invalid module": INVALID_MS,
      "link": INVALID_MS,
      "slow compile": SLOW_MS,
    }[error.reason as string];
    if (keepMs === undefined) return;
    this.#failures.set(key, { error, until: performance.now() + keepMs });
    evictOldest(this.#failures, FAILURES_MAX);
  }

  async #prepare(): Promise<void> {
    const { folder } = this.#options;
    // Each time: a user may have deleted the folder, as it is only a cache.
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    if (this.#isPrepared) return;
    this.#isPrepared = true;
    await Deno.chmod(folder, 0o700);
    // Temporary files of a killed compilation.
    for await (const { name } of Deno.readDir(folder)) {
      if (!name.startsWith("tmp.")) continue;
      const path = join(folder, name);
      const { mtime } = await Deno.stat(path);
      // A time in the future comes from a clock that was ahead.
      if (Math.abs(Date.now() - (mtime?.getTime() ?? 0)) > TMP_AGE_MS) await Deno.remove(path);
    }
  }

  /** Removes the files that were not used for the longest time, but not the new one. */
  async #prune(newest: string): Promise<void> {
    const { folder, folderBytesMax } = this.#options;
    const files: { path: string; bytes: number; usedAt: number }[] = [];
    for await (const { name } of Deno.readDir(folder)) {
      if (!name.endsWith(".cwasm")) continue;
      const path = join(folder, name);
      const { size, mtime } = await Deno.stat(path);
      files.push({ path, bytes: size, usedAt: mtime?.getTime() ?? 0 });
    }
    let total = files.reduce((sum, { bytes }) => sum + bytes, 0);
    for (const { path, bytes } of files.toSorted((a, b) => a.usedAt - b.usedAt)) {
      if (total <= folderBytesMax) return;
      if (path === newest) continue;
      await Deno.remove(path);
      total -= bytes;
    }
  }
}

const SETTINGS = {
  plain: digest(fingerprint({ metered: false })),
  metered: digest(fingerprint({ metered: true })),
  mapped: digest(fingerprint({ metered: false, mapped: true })),
};

/** Content and whatever changes compiled code. */
function keyOf(hash: string, { metered, mapped }: Settings): string {
  return `${hash}-${mapped ? SETTINGS.mapped : metered ? SETTINGS.metered : SETTINGS.plain}`;
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

/** Whether the file is there; its time then says that it is in use. */
async function touch(file: string): Promise<boolean> {
  try {
    const now = new Date();
    await Deno.utime(file, now, now);
    return true;
  } catch {
    return false;
  }
}
