import { existsSync, mkdirSync } from "node:fs";
import { readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { type Entry, O, type Principals, type RequestContext, type U64 } from "../../../9p/mod.ts";
import { type Dentry as HostDentry, type Handle, host, type HostServer } from "../../../servers/host/mod.ts";
import type { Dentry, VolumeServer } from "../../../servers/volume/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { isPresent } from "../../../os/mod.ts";

const ROOT_INO = 1;
const ENTRIES_AT_ONCE = 1024;

/**
 * Where the local files of a volume are kept. A directory of the volume that has local entries has an annex:
 * a folder of the machine, `local/INODE` in the volume's folder. So local files follow their directory
 * wherever any copy moves it.
 *
 * All calls here are synchronous, as the host server watches no mounts.
 */
export class Annexes implements Disposable {
  readonly #folder: string;
  /** The names in `local`. */
  readonly #names = new Set<string>();
  /** Annexes in use, and their directories. Both are held, so that each stays one object. */
  readonly #open = new Map<number, HostDentry>();
  readonly #directories = new WeakMap<HostDentry, Dentry>();
  #server: HostServer | undefined;

  private constructor(
    readonly store: VolumeStore,
    readonly volume: VolumeServer,
    readonly principals: Principals,
  ) {
    this.#folder = join(store.folder, "local");
  }

  /** Call it before the volume is served. */
  static async open(store: VolumeStore, volume: VolumeServer, principals: Principals): Promise<Annexes> {
    const annexes = new Annexes(store, volume, principals);
    const folder = annexes.#folder;
    const { index } = store;
    const isKnown = (ino: number) => index.node(ino) !== undefined || index.past.history(ino, 1).length > 0;
    for (const found of isPresent(folder) ? await readdir(folder) : []) {
      // Where a loss of power took the directory, another one may get its number.
      const name = /^\d+$/.test(found) && !isKnown(Number(found)) ? `${found}-${Date.now()}` : found;
      if (name !== found) await rename(join(folder, found), join(folder, name));
      annexes.#names.add(name);
    }
    return annexes;
  }

  get isEmpty(): boolean {
    return this.#names.size === 0;
  }

  /** Serves the annexes. There has to be one. */
  get server(): HostServer {
    return this.#server ??= host(this.#folder, { principals: this.principals });
  }

  /** The annex of a directory, if it has one. */
  of(dir: Dentry, call: RequestContext): HostDentry | undefined {
    const { ino } = dir.inode;
    if (this.isEmpty || dir.removed || !this.#names.has(String(ino))) return undefined;
    let annex = this.#open.get(ino);
    if (annex === undefined) {
      // Somebody may have deleted it by hand.
      mkdirSync(join(this.#folder, String(ino)), { recursive: true, mode: 0o700 });
      annex = this.server.walk(this.server.attach("", call) as HostDentry, String(ino), call) as HostDentry;
      this.server.hold(annex);
      this.#open.set(ino, annex);
    }
    const before = this.#directories.get(annex);
    if (before !== dir) {
      this.volume.hold(dir);
      this.#directories.set(annex, dir);
      if (before) this.volume.drop(before);
    }
    return annex;
  }

  /** The annex of a directory that was not removed; a new one if it has none. */
  ensure(dir: Dentry, call: RequestContext): HostDentry {
    const name = String(dir.inode.ino);
    if (!this.#names.has(name)) mkdirSync(join(this.#folder, name), { recursive: true, mode: 0o700 });
    this.#names.add(name);
    return this.of(dir, call)!;
  }

  /** The directory whose annex this is; undefined for anything that is no annex. */
  directoryOf(dentry: HostDentry): Dentry | undefined {
    return this.#directories.get(dentry);
  }

  entries(annex: HostDentry, withAttr: boolean, call: RequestContext): Entry[] {
    const { server } = this;
    const handle = server.open(annex, O.RDONLY, call) as Handle;
    try {
      const all: Entry[] = [];
      for (let cookie: U64 = 0;; cookie = all.at(-1)!.cookie) {
        const some = server.list(annex, handle, cookie, ENTRIES_AT_ONCE, withAttr, call) as Entry[];
        if (some.length === 0) return all;
        all.push(...some);
      }
    } finally {
      server.close(annex, handle, call);
    }
  }

  /** Removes the annex of a directory, if it has one. ENOTEMPTY while there are local entries. */
  remove(dir: Dentry, call: RequestContext): void {
    const annex = this.of(dir, call);
    if (annex === undefined) return;
    this.server.remove(annex, call);
    this.#names.delete(String(dir.inode.ino));
    this.#open.delete(dir.inode.ino);
    this.server.drop(annex);
    this.volume.drop(dir);
  }

  /** Folders of the machine with local files whose directory another copy, or a restore, has removed. */
  orphans(): string[] {
    const { index } = this.store;
    const isGone = (ino: number) => {
      const annex = this.#open.get(ino);
      // The index may not have a new directory yet.
      if (ino === ROOT_INO || annex && !this.directoryOf(annex)!.removed) return false;
      return Number.isNaN(ino) || index.changes.namesOf(ino, index.seq).length === 0;
    };
    return [...this.#names].filter((name) => isGone(Number(name))).map((name) => join(this.#folder, name))
      .filter((folder) => existsSync(folder));
  }

  [Symbol.dispose](): void {
    this.#server?.[Symbol.dispose]();
  }
}
