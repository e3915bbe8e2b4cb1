import { hash } from "node:crypto";
import { NineError } from "../../../os/mod.ts";
import { isFolder, isGrowing, unpackEntry } from "../archive/entry.ts";
import type { Damage, Head, Point } from "../head/mod.ts";
import { incompleteFiles } from "../points/incomplete_files.ts";
import { datedName, pointsByName } from "../points/point_names.ts";
import { RestorePoints } from "../points/restore_points.ts";
import { isFileName } from "./file_name.ts";
import { readOnlyStore } from "./head_watch.ts";
import type { Item, Location, PointsHost } from "./messages.ts";
import { NameIndex } from "./name_index.ts";
import { RangeReader } from "./range_reader.ts";
import { shownEntry } from "./shown_entry.ts";
import { trustIn } from "../archive/restored_entry.ts";
import type { PointFacts } from "../../../faces/client/history/mod.ts";

/** The index of a larger archive is built on the disk. */
const ARCHIVE_BYTES_IN_MEMORY = 32 * 1024 * 1024;
/** Few enough for the main isolate to take a page without a pause. */
const PAGE_NAMES = 256;

/** The points and files of a volume as of one head, from which it can move on to later heads. Its calls must not overlap. */
export class OpenVolume implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  readonly #scratches = this.#stack.use(new AsyncDisposableStack());
  readonly contents: RangeReader = new RangeReader((id) => this.#chunk(id));
  /** The sealed objects with lists of points. Each new head would otherwise download all of them again. */
  #pointLists = new Map<string, Uint8Array | undefined>();
  #points!: RestorePoints;
  #index!: NameIndex;
  /** Undefined until `follow` has succeeded. */
  #head: Head | undefined;
  #byName = new Map<string, Point>();
  #byId = new Map<string, Point>();
  #sortedNames: string[] = [];
  #isCatalogCurrent = false;

  private constructor(readonly host: PointsHost) {}

  /** Call `follow` next. */
  static async open(host: PointsHost, head: Head): Promise<OpenVolume> {
    await using stack = new AsyncDisposableStack();
    const volume = stack.use(new OpenVolume(host));
    const scratch = async () =>
      volume.#scratches.adopt(await host.scratch(), (path) => Deno.remove(path, { recursive: true }));
    const store = readOnlyStore([], (name) => volume.#sealed(name));
    volume.#points = volume.#stack.use(await RestorePoints.at(store, head, scratch));
    const bytes = head.archive?.changes.reduce(
      (sum, { ref }) => sum + (ref.zstd?.plainBytes ?? ref.bytes),
      0,
    );
    const isSmall = bytes !== undefined && bytes <= ARCHIVE_BYTES_IN_MEMORY;
    volume.#index = volume.#stack.use(new NameIndex(isSmall ? undefined : await scratch()));
    stack.move();
    return volume;
  }

  /** The damage that it has met since the last `follow`. */
  get damage(): Damage {
    return this.#points.vault.objects.damage;
  }

  /** A vault from before format 3 has its points recovered anew for each head. */
  canFollow(head: Head): boolean {
    return head === this.#head || head.archive !== undefined && head.format === this.#points.head.format;
  }

  /** It also forgets the damage that it has met, since the objects may have been repaired. */
  async follow(head: Head): Promise<void> {
    const { vault, problems } = this.#points;
    vault.objects.damage.clear();
    this.#isCatalogCurrent = false;
    if (head === this.#head) return;
    this.#head = undefined;
    vault.head = head;
    problems.clear();
    this.#pointLists = new Map(head.archive?.points.map(({ name }) => [name, this.#pointLists.get(name)]));
    const all = await this.#points.list();
    for (const name of vault.objects.damage.keys()) this.#pointLists.delete(name);
    // `latest` could be an earlier point then.
    if (problems.size > 0) {
      throw new NineError(
        "EIO",
        `${[...problems].join(". ")}: lux9 vault restore --to gets the files that are left`,
      );
    }
    if (head.archive) await this.#index.follow(vault.objects, head.archive);
    else this.#index.add(this.#points.recoveredChanges());
    this.#byId = new Map(all.map((point) => [point.id, point]));
    this.#byName = pointsByName(all);
    this.#sortedNames = [...this.#byName.keys()].filter(isFileName).sort();
    this.#head = head;
  }

  child(dir: Location, name: string): Item | undefined {
    const point = dir.point === undefined ? this.#byName.get(name) : this.#pointOf(dir.point);
    const path = dir.point === undefined ? "" : `${dir.path}/${name}`;
    const packed = point && this.#index.entry(point.number, path);
    return packed && this.#item(point, path, name, packed);
  }

  children(dir: Location, after: string): Item[] {
    if (dir.point === undefined) {
      return this.#sortedNames.values().filter((name) => name > after).map((name) => this.child(dir, name))
        .filter((item) => item !== undefined).take(PAGE_NAMES).toArray();
    }
    const point = this.#pointOf(dir.point);
    return this.#index.children(point.number, dir.path, after, PAGE_NAMES)
      .map(({ name, entry }) => this.#item(point, `${dir.path}/${name}`, name, entry));
  }

  async lastComplete({ point: id, path }: Required<Location>): Promise<string | undefined> {
    const point = this.#pointOf(id);
    const entries = new Map([[path, this.#index.entry(point.number, path)!]]);
    await this.#followCatalog();
    const [file] = await incompleteFiles(this.#points, [...this.#byId.values()], point, entries);
    return file?.earlier && datedName(file.earlier.point);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  #pointOf(id: string): Point {
    const point = this.#byId.get(id);
    if (point === undefined) {
      throw new NineError("ESTALE", `The restore point ${id} has expired or was pruned`);
    }
    return point;
  }

  #item(point: Point, path: string, name: string, packed: Uint8Array): Item {
    const stored = unpackEntry(packed);
    const entry = shownEntry(stored, trustIn(point, this.#points.head));
    const nlink = entry.link ? this.#index.linkCount(point.number, entry.link) : 1;
    const facts = [entry.link || path, isFolder(entry) && point.id, point.isForeign, entry.mode, nlink];
    const identity = hash("sha256", JSON.stringify(facts) + packed.toBase64(), "hex");
    return {
      point: point.id,
      path,
      name,
      entry,
      nlink,
      isGrowing: isGrowing(stored),
      identity,
      facts: path === "" ? factsOf(point) : undefined,
    };
  }

  /** Only contents need the catalog, so listings do not download it. */
  async #followCatalog(): Promise<void> {
    if (!this.#isCatalogCurrent) await this.#points.vault.followCatalog();
    this.#isCatalogCurrent = true;
  }

  async #chunk(id: Uint8Array): Promise<Uint8Array | undefined> {
    await this.#followCatalog();
    (await this.#points.vault.chunks()).expectRandomAccess();
    return await this.#points.chunk(id);
  }

  async #sealed(name: string): Promise<Uint8Array | undefined> {
    if (!this.#pointLists.has(name)) return await this.host.get(name);
    const sealed = this.#pointLists.get(name) ?? await this.host.get(name);
    this.#pointLists.set(name, sealed);
    // The caller decrypts in place.
    return sealed?.slice();
  }
}

function factsOf(
  { timeMs, node, files, bytes, snapshot, isForeign, isIncomplete, isRemnant, gaps = [] }: Point,
): PointFacts {
  return {
    time: new Date(timeMs).toISOString(),
    node: node || undefined,
    files,
    size: bytes,
    snapshot: snapshot?.name,
    isUntrusted: isForeign,
    isIncomplete: isIncomplete || isRemnant ||
      gaps.some(({ kind }) => kind === "contents" || kind === "unreadable"),
  };
}
