import { isWithin, NineError } from "../../../os/mod.ts";
import { chunkIds, type IdOf, isSameId } from "../../../state/chunks/mod.ts";
import type { ArchiveTable, ReplicaTree } from "../archive/mod.ts";
import { type Change, type Entries, readPoints, readTree } from "../archive/parts.ts";
import type { Head, Point } from "../head/mod.ts";
import { findHead, type LockedStore, Objects, OpenVault } from "../objects/mod.ts";
import { EntryTable } from "./entry_table.ts";
import { KeptObjects } from "./kept_objects.ts";

/** More entries of a point are kept on the disk. */
const ENTRIES_IN_MEMORY = 150_000;
/** The index of a larger catalog is built on the disk. */
const CATALOG_BYTES_IN_MEMORY = 32 * 1024 * 1024;

/** One volume of a locked vault. A vault from before format 3 has its points recovered, without being changed. */
export class RestorePoints implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  #recovered: { readonly table: ArchiveTable; readonly tree: ReplicaTree } | undefined;
  #idOf: IdOf | undefined;
  /** The key of the chunks' ids, once `list` has run. */
  chunkKey: Uint8Array = new Uint8Array();
  /** Why an answer may be incomplete. */
  readonly problems = new Set<string>();

  private constructor(readonly vault: OpenVault, readonly scratch: () => Promise<string>) {
    this.#stack.use(vault);
  }

  /** Undefined if the key does not open the volume. `scratch` makes a private folder, which the caller removes in the end. */
  static async open(
    store: LockedStore,
    paperKey: string,
    scratch: () => Promise<string>,
  ): Promise<RestorePoints | undefined> {
    const { name, opened, isDamaged, loss } = await findHead(store, [paperKey]);
    if (name === undefined) {
      throw new NineError("EIO", `The vault's head is ${isDamaged ? "damaged" : "missing"}`);
    }
    if (opened === undefined) return undefined;
    const points = await RestorePoints.at(store, opened.head, scratch);
    if (loss) points.problems.add(loss);
    return points;
  }

  /** As `open`, for a head that the caller has found. */
  static async at(store: LockedStore, head: Head, scratch: () => Promise<string>): Promise<RestorePoints> {
    const isLarge = head.catalog.reduce((sum, { bytes }) => sum + bytes, 0) > CATALOG_BYTES_IN_MEMORY;
    const kept = new KeptObjects(store, scratch);
    const reading: LockedStore = {
      list: (group) => store.list(group),
      get: (name) => kept.get(name),
      put: (name, bytes) => store.put(name, bytes),
      remove: (name) => store.remove(name),
    };
    const objects = new Objects(reading, isLarge ? await scratch() : undefined);
    objects.onSound = (name) => kept.noteSound(name);
    return new RestorePoints(new OpenVault(objects, head), scratch);
  }

  get head(): Head {
    return this.vault.head;
  }

  /** In the order in which they were stored. Call it first. */
  async list(): Promise<Point[]> {
    const { archive } = this.head;
    if (archive === undefined) return (await this.#recover()).points();
    this.#idOf = chunkIds(this.chunkKey = Uint8Array.fromHex(archive.chunkKey));
    const { points, isWhole } = await readPoints(this.vault.objects, archive);
    if (!isWhole) this.problems.add("The vault has lost a part of the list of restore points");
    return points;
  }

  /** The changes of all points of a vault from before format 3. */
  recoveredChanges(): Iterable<Change> {
    return this.#recovered!.table.changes();
  }

  /** The packed entries that a point has at and below `tops`, and at `singles`. */
  async entries(
    point: Point,
    tops: readonly string[],
    singles: readonly string[] = [],
  ): Promise<Entries> {
    const entries = await this.newEntries(point.files);
    if (this.#recovered) {
      for (const { path, entry } of this.#recovered.table.changes(0, point.number)) {
        if (entry && (tops.some((top) => isWithin(path, top)) || singles.includes(path))) {
          entries.set(path, entry);
        } else entries.delete(path);
      }
      return entries;
    }
    const { isWhole } = await readTree(
      this.vault.objects,
      this.head.archive!,
      point.number,
      tops,
      singles,
      entries,
    );
    if (!isWhole || point.isIncomplete) {
      this.problems.add(
        "The vault has lost a part of its list of files, so files may be missing, or in an older version",
      );
    }
    return entries;
  }

  /** An empty table for about so many entries, which lasts as long as this object. */
  async newEntries(count: number): Promise<Entries> {
    return count > ENTRIES_IN_MEMORY ? this.#stack.use(new EntryTable(await this.scratch())) : new Map();
  }

  /** Undefined if the vault lacks it, or has it damaged. The bytes are valid until the next call. */
  async chunk(id: Uint8Array): Promise<Uint8Array | undefined> {
    const bytes = this.#recovered?.tree.chunk(id) ?? await (await this.vault.chunks()).read(id);
    return bytes && this.matches(id, bytes) ? bytes : undefined;
  }

  matches(id: Uint8Array, bytes: Uint8Array): boolean {
    return isSameId(this.#idOf!(bytes), id);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #recover(): Promise<ArchiveTable> {
    const { ArchiveTable }: typeof import("../archive/mod.ts") = await import(
      import.meta.resolve("../archive/mod.ts")
    );
    const { recoverPoints }: typeof import("../exchange/mod.ts") = await import(
      import.meta.resolve("../exchange/mod.ts")
    );
    const scratch = await this.scratch();
    const table = this.#stack.use(new ArchiveTable(scratch));
    const { tree, problem } = this.#stack.use(await recoverPoints(this.vault, table, `${scratch}/volume`));
    if (problem) this.problems.add(`Later changes are missing: ${problem}`);
    this.#recovered = { table, tree };
    this.#idOf = chunkIds(this.chunkKey = tree.chunkKey);
    return table;
  }
}
