import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { readTree, type Tree } from "./compare.ts";
import type { Disk, Machine, Result } from "./machine.ts";

const COPY_ATTEMPTS_MAX = 50;

interface Restored {
  readonly result: Result;
  readonly files: Tree;
}

/**
 * Restores folders as on a new machine, which has only a vault and the paper key. It reads a copy of the vault, so that
 * an upload after a command's end cannot make that command right. Restores are slow, so equal copies share them.
 */
export class Restorer {
  readonly #machine: Machine;
  readonly #scratch: string;
  /** The directory of each copy, by the listing of the vault that it was made from. */
  readonly #copies = new Map<string, string>();
  readonly #restores = new Map<string, Promise<Restored>>();

  constructor(machine: Machine) {
    this.#machine = machine;
    this.#scratch = mkdtempSync(join(machine.scratch, "restores-"));
  }

  /** Returns the directory of a copy of the vault as it is now. */
  copyOf({ location, mountPoint }: Disk): string {
    for (let attempt = 0; attempt < COPY_ATTEMPTS_MAX; attempt++) {
      const listing = listingOf(location);
      const known = this.#copies.get(listing);
      if (known !== undefined) return known;
      const copy = mkdtempSync(join(this.#scratch, `${basename(mountPoint)}-`));
      if (spawnSync("cp", ["-aT", location, copy]).status === 0 && listingOf(location) === listing) {
        this.#copies.set(listing, copy);
        return copy;
      }
      rmSync(copy, { recursive: true });
    }
    throw new Error(`Cannot copy ${location}: it changed during each of ${COPY_ATTEMPTS_MAX} attempts`);
  }

  restore(copy: string, volume: string): Promise<Restored> {
    const place = `${copy}-${volume}`;
    if (!this.#restores.has(place)) this.#restores.set(place, this.#restoreTo(place, copy, volume));
    return this.#restores.get(place)!;
  }

  [Symbol.dispose](): void {
    rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 5 });
  }

  async #restoreTo(place: string, copy: string, volume: string): Promise<Restored> {
    const target = join(place, "files");
    const result = await this.#machine.run(
      ["vault", "restore", volume, copy, "--key", this.#machine.paperKeyFile, "--to", target],
      { home: join(place, "node") },
    );
    return { result, files: existsSync(target) ? readTree(target) : new Map() };
  }
}

/** The path, size and time of each file that holds data. Lock files are empty, and come and go with every command. */
function listingOf(top: string): string {
  return readdirSync(top, { recursive: true, encoding: "utf8" }).sort().flatMap((path) => {
    const stat = lstatSync(join(top, path), { throwIfNoEntry: false });
    return stat?.isFile() && stat.size > 0 ? [`${path} ${stat.size} ${stat.mtimeMs}`] : [];
  }).join("\n");
}
