import { z } from "zod";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { ignoreErrnoSync, isWithin, reasonOf, replaceFile } from "../../os/mod.ts";
import type { Location } from "./places.ts";

/** For each store. Beyond it the oldest records go, and their files count as another node's. */
const RECORDS_MAX = 10_000;
const FILE_BYTES_MAX = 64 * 1024 * 1024;

const RECORD = z.object({
  /** `copy`: a link or recipe that was made here, but only as a copy of another node's. */
  kind: z.enum(["link", "recipe", "copy"]),
  /** The text of a link, or the SHA-256 of a recipe's text. */
  text: z.string(),
  /** The number of a link in its store. */
  file: z.string().optional(),
});
const STORES = z.array(z.tuple([z.string(), z.array(z.tuple([z.string(), RECORD]))]));

export type OwnFile = z.infer<typeof RECORD>;

/**
 * Where a link is recorded that this node wrote, but not for a client of its tree. It came from a synced folder's disk, where
 * `git checkout` or `tar` may have taken it from another node's files, so it has fewer rights.
 */
export function asFound({ store, path }: Location): Location {
  return { store: `found in ${store}`, path };
}

/**
 * Where a link is recorded that a mount of this node made. That lets mounts read it back, and gives it no right in the tree. A package
 * manager makes thousands that need no record, so one stays among the `recent` ones until it is known to need it.
 */
export function asMounted({ store, path }: Location, rank: "kept" | "recent"): Location {
  return { store: `${rank} by a mount in ${store}`, path };
}

/** The symlinks that this node made and the recipes that it approved. They are kept in the home, where no other node writes. */
export class OwnFiles {
  #stores: Map<string, Map<string, OwnFile>> | undefined;
  #saving = Promise.resolve();
  #isSaveDue = false;

  constructor(readonly file: string) {}

  get(at: Location): OwnFile | undefined {
    return this.#all.get(at.store)?.get(at.path);
  }

  some(store: string, matches: (record: OwnFile) => boolean): boolean {
    return this.#all.get(store)?.values().some(matches) ?? false;
  }

  set(at: Location, record: OwnFile, countMax = RECORDS_MAX): void {
    const before = this.get(at);
    if (before?.kind === record.kind && before.text === record.text && before.file === record.file) return;
    const records = this.#all.getOrInsertComputed(at.store, () => new Map());
    records.delete(at.path);
    evictOldest(records.set(at.path, record), countMax);
    this.#save();
  }

  delete(at: Location): void {
    if (this.#all.get(at.store)?.delete(at.path)) this.#save();
  }

  /** After a rename on this node. A recipe's text stays approved at its old path too, since editors move it aside to save it. */
  move(from: Location, to: Location, isDirectory: boolean): void {
    const records = this.#all.get(from.store);
    if (!records || from.path === to.path) return;
    const paths = isDirectory ? [...records.keys()].filter((path) => isWithin(path, from.path)) : [from.path];
    for (const path of paths) {
      const record = records.get(path);
      if (!record) continue;
      if (record.kind === "link") this.delete({ store: from.store, path });
      this.set({ store: to.store, path: to.path + path.slice(from.path.length) }, record);
    }
  }

  /** Resolves when all changes so far are on the disk. */
  saved(): Promise<void> {
    return this.#saving;
  }

  get #all(): Map<string, Map<string, OwnFile>> {
    return this.#stores ??= new Map(this.#read().map(([store, records]) => [store, new Map(records)]));
  }

  #read(): z.infer<typeof STORES> {
    try {
      const size = ignoreErrnoSync(["ENOENT"], () => Deno.statSync(this.file).size);
      if (size === undefined) return [];
      if (size > FILE_BYTES_MAX) throw new RangeError(`It has ${size} bytes; the limit is ${FILE_BYTES_MAX}`);
      return STORES.parse(JSON.parse(Deno.readTextFileSync(this.file)));
    } catch (thrown) {
      console.error(`lux9: ${this.file} cannot be read, so approve your recipes again: ${reasonOf(thrown)}`);
      return [];
    }
  }

  /** No request waits for the disk, and one write covers all changes that came during the previous one. */
  #save(): void {
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    this.#saving = this.#saving.then(() => {
      this.#isSaveDue = false;
      const stores = Array.from(this.#all, ([store, records]) => [store, [...records]]);
      return replaceFile(this.file, JSON.stringify(stores));
    }).catch((thrown) => console.error(`lux9: ${reasonOf(thrown)}`));
  }
}
