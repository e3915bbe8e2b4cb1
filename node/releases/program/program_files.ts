import { Serial } from "../../../lib/async/serial.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { COARSE_TICK_MS } from "../../../lib/time/racy_times.ts";
import { exists, ignoreErrno } from "../../../os/mod.ts";
import { hashFile, MANIFEST_FILE, parseManifest, sha256 } from "../manifest/mod.ts";
import { type Installation, PACKAGE_FOLDER, packedFiles, pathsBelow } from "./packed_files.ts";

const FILES_AT_ONCE = 8;
/** Of the launcher's folder `.lux9`, these belong to the program. The rest is caches, which a node writes. */
const SHIPPED = /^\.lux9\/(deno-\d[^/]*|wasmtime-\d[^/]*|deno-dir\/npm)(\/|$)/;
/** Deno and the launcher keep these beside the packages. */
const PACKAGE_NOTES = /^\.lux9\/deno-dir\/npm\/(lux9-packages|.*\/registry\.json)$/;

interface Hashed {
  readonly path: string;
  readonly sha256: string;
}

export interface ProgramHashes {
  readonly digest: string;
  /** The same whichever mirror of npm brought the packages. */
  readonly portableDigest: string;
  readonly files: Hashed[];
  readonly changedSinceStart: number;
}

/** Hashes the installation that a node runs from. A file is read again only if its inode has changed. */
export class ProgramFiles {
  #known = new Map<string, { readonly stamp: string; readonly sha256: string }>();
  readonly #turn = new Serial();
  #next: Promise<ProgramHashes> | undefined;

  /** `uptimeMs` is the age of the process. Unlike its time of start, that stays true when the clock is set. */
  constructor(
    readonly installation: Installation,
    readonly uptimeMs: () => number = () => performance.now(),
  ) {}

  /** Callers who come during a pass share the next one. */
  measure(): Promise<ProgramHashes> {
    return this.#next ??= this.#turn.run(() => {
      this.#next = undefined;
      return this.#measure();
    });
  }

  async #measure(): Promise<ProgramHashes> {
    const known = this.#known;
    this.#known = new Map();
    let changedSinceStart = 0;
    const hashed = await mapConcurrently(
      [...await this.#sources()].filter(([path]) => isProgramFile(path)),
      FILES_AT_ONCE,
      async ([path, source]) => {
        const info = await ignoreErrno(["ENOENT", "ENOTDIR"], Deno.lstat(source));
        if (info === undefined) return [];
        // Not ctime: an update makes hard links to the files of the running release.
        const ageMs = Date.now() - Math.max(Number(info.mtime), Number(info.birthtime));
        if (ageMs >= 0 && ageMs < this.uptimeMs()) changedSinceStart++;
        const stamp = `${info.ino} ${info.size} ${Number(info.ctime)}`;
        // Deno gives the ctime in whole seconds on every file system.
        const mayChangeUnseen = Date.now() - Number(info.ctime) < COARSE_TICK_MS;
        const before = known.get(path);
        // A release has no links or special files, so any hash that no file has will do for them.
        const hash = before?.stamp === stamp
          ? before.sha256
          : (await hashFile(source))?.sha256 ?? "0".repeat(64);
        if (!mayChangeUnseen) this.#known.set(path, { stamp, sha256: hash });
        return [{ path, sha256: hash }];
      },
    );
    return { ...programOf(hashed.flat()), changedSinceStart };
  }

  /** For each path of the release, the file that stands for it here. */
  async #sources(): Promise<Map<string, string>> {
    const { folder } = this.installation;
    const manifest = await ignoreErrno(["ENOENT"], Deno.readFile(`${folder}/${MANIFEST_FILE}`));
    // The launcher fetches the parts of `.lux9` that an installed release does not bring.
    const sources = manifest
      ? new Map(parseManifest(manifest).files.map(({ path }) => [path, `${folder}/${path}`]))
      : await packedFiles(this.installation);
    const isCheckout = !manifest && exists(`${folder}/tools`);
    if (isCheckout) return sources;
    for (const path of await pathsBelow(folder, (path) => !/^(\.lux9|\.git|node_modules)\/$/.test(path))) {
      sources.set(path, `${folder}/${path}`);
    }
    return sources;
  }
}

/** The files that attestation compares, of a folder or of a manifest, and their digest. */
export function programOf(all: readonly Hashed[]): Omit<ProgramHashes, "changedSinceStart"> {
  const files = all.filter(({ path }) => isProgramFile(path)).sort((a, b) => a.path < b.path ? -1 : 1);
  const portable = files.map(({ path, sha256 }) => `${path.replace(PACKAGE_FOLDER, "/$1/$2/")} ${sha256}\0`);
  return {
    files,
    portableDigest: sha256([...new Set(portable)].sort().join("")),
    digest: sha256(files.map(({ path, sha256 }) => `${sha256} ${path}\0`).join("")),
  };
}

export function isProgramFile(path: string): boolean {
  if (/^\.lux9(\/|$)/.test(path)) return SHIPPED.test(path) && !PACKAGE_NOTES.test(path);
  return path !== MANIFEST_FILE && !/^\.git(\/|$)/.test(path);
}
