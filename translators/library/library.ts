import { createHash } from "node:crypto";
import { join } from "node:path";
import { errnoOf, type MaybePromise, NineError, reasonOf } from "../../9p/mod.ts";
import { type Capability, defaultManifest, type Manifest, NAME, parseManifest } from "../manifest/mod.ts";
import type { Times } from "../../lib/time/clock_grain.ts";
import { racyMs } from "../../lib/time/racy_times.ts";
import { statIfThere } from "../../os/mod.ts";
import { isPythonModule, isScriptModule } from "../script/mod.ts";
import type { Grants } from "./grants.ts";
import { Health } from "./health.ts";
import type { Module } from "./module.ts";
import { hasRealClock } from "./real_clock.ts";

/** A longer module is refused unread. */
export const MODULE_BYTES_MAX = 64 * 1024 * 1024;
const MANIFEST_BYTES_MAX = 64 * 1024;
/** Modules whose health is remembered. */
const HEALTHS_MAX = 1000;

/** Tells whether a file is the one it was at the last call, unchanged or still missing. */
export interface Stamp {
  isSame(): boolean;
  readonly times: Times;
}

interface Known {
  /** One stamp for each file that the module was read from. */
  readonly stamps: readonly Stamp[];
  /** Without its grants. */
  readonly module: Module;
}

/**
 * The modules: a folder each, with `module.wasm` and, mostly, `manifest.yaml`. Those that are installed come
 * before built-in ones of the same name. Every lookup checks for changes.
 */
export class Library {
  readonly #known = new Map<string, Known>();
  readonly #healths = new Map<string, Health>();

  constructor(
    readonly folder: string,
    readonly grants: Grants,
    readonly stampOf: (path: string) => Stamp,
    /** The folder of the built-in module of that name. */
    readonly builtIn: (name: string) => string | undefined = () => undefined,
    readonly now: () => number = Date.now,
  ) {}

  /** The module as it is now: ENOENT, or what is wrong with its files. Its bytes are read only if they are new. */
  get(name: string): MaybePromise<Module> {
    const known = this.#known.get(name);
    if (known) {
      // Checks every stamp, as each check also resets it.
      const changed = known.stamps.filter((stamp) => !stamp.isSame());
      if (changed.length === 0) return this.#withGrants(known.module);
      this.#known.delete(name);
    }
    const installed = join(this.folder, name);
    const included = this.builtIn(name);
    const folders = included === undefined ? [installed] : [installed, included];
    const stamps = folders.flatMap((folder) => [
      this.stampOf(join(folder, "module.wasm")),
      this.stampOf(join(folder, "manifest.yaml")),
    ]);
    // From before the files are read.
    for (const stamp of stamps) stamp.isSame();
    const isRacy = stamps.some(({ times }) => racyMs({ ...times, mtimeSec: 0 }, this.now()) > 0);
    const folder = NAME.test(name) ? folders.find((one) => statOf(join(one, "module.wasm"))) : undefined;
    const path = join(folder ?? installed, "module.wasm");
    const manifestPath = join(folder ?? installed, "manifest.yaml");
    const wasm = folder === undefined ? undefined : statOf(path);
    if (!wasm) {
      throw new NineError(
        "ENOENT",
        `There is no translator ${name}: "lux9 translator ls" lists the available ones, ` +
          `"lux9 translator install" adds one`,
      );
    }
    if (wasm.size > MODULE_BYTES_MAX) {
      throw new NineError("EFBIG", `${path} has ${wasm.size} bytes; the limit is ${MODULE_BYTES_MAX}`);
    }
    const manifestStat = statOf(manifestPath);
    const manifest = manifestStat ? readManifest(manifestPath, manifestStat, name) : defaultManifest(name);
    return this.#read(name, path, manifest, (module) => {
      if (!isRacy) this.#known.set(name, { stamps, module });
    });
  }

  async #read(
    name: string,
    path: string,
    manifest: Manifest,
    keep: (module: Module) => void,
  ): Promise<Module> {
    const bytes = await Deno.readFile(path);
    const hash = bytes.byteLength > 1024 * 1024
      ? await digest(bytes)
      : createHash("sha256").update(bytes).digest("hex");
    const module: Module = {
      name,
      path,
      hash,
      size: bytes.byteLength,
      manifest,
      grants: [],
      ...(isScriptModule(bytes) || isPythonModule(bytes)) && { isScript: true },
      ...hasRealClock(bytes, manifest) && { hasRealClock: true },
    };
    keep(module);
    return this.#withGrants(module);
  }

  #withGrants(module: Module): Module {
    return module.manifest.capabilities.length === 0 ? module : { ...module, grants: this.#granted(module) };
  }

  /** The capabilities that the manifest requests and that are granted to this hash. */
  #granted({ hash, manifest }: Module): readonly Capability[] {
    const granted = this.grants.of(hash);
    return manifest.capabilities.filter(({ read }) => granted.some((one) => one.read === read));
  }

  /** How the module of that name has been doing. */
  health(name: string): Health {
    let health = this.#healths.get(name);
    if (!health) {
      this.#healths.set(name, health = new Health(name, this.now));
      if (this.#healths.size > HEALTHS_MAX) this.#healths.delete(this.#healths.keys().next().value!);
    }
    return health;
  }
}

function statOf(path: string): Deno.FileInfo | undefined {
  const info = statIfThere(path);
  return info?.isFile ? info : undefined;
}

function readManifest(path: string, { size }: Deno.FileInfo, name: string): Manifest {
  if (size > MANIFEST_BYTES_MAX) {
    throw new NineError("EFBIG", `${path} has ${size} bytes; the limit is ${MANIFEST_BYTES_MAX}`);
  }
  try {
    const manifest = parseManifest(Deno.readFileSync(path), `/translators/${name}/manifest.yaml`);
    if (manifest.name !== name) {
      throw new NineError(
        "EINVAL",
        `${path} is the manifest of ${manifest.name}, but the folder's name is ${name}`,
      );
    }
    return manifest;
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), reasonOf(thrown));
  }
}

async function digest(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)).toHex();
}
