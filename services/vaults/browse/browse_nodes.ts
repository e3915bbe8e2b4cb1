/** The nodes of the tree of points. */
import { STORED_PATH_MIN } from "../../../9p/client_only.ts";
import { NineError, pathOfText, type Qid, qidType, Qt, type RequestContext } from "../../../9p/mod.ts";
import { Children } from "../../../lib/children.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { isFolder } from "../archive/entry.ts";
import { LATEST } from "../points/point_names.ts";
import { LatestHold } from "./latest_hold.ts";
import type { Item, Location, PointCalls } from "./messages.ts";

/** The present contents of a directory above the volumes. */
export type Folders = () => ReadonlyMap<string, Folders | PointCalls>;

/** The qid.path of the root, as `mountOnDemand` expects it. */
const ROOT_PATH = 1;

export abstract class BrowseNode {
  #children: Children<BrowseNode> | undefined;
  /** Its path in the tree. */
  readonly path: string;

  constructor(readonly parent: BrowseNode | undefined, readonly name: string) {
    this.path = parent ? `${parent.path}/${name}` : "";
  }

  get qid(): Qid {
    return { type: Qt.DIR, version: 0, path: this.parent ? storedPath(this.path) : ROOT_PATH };
  }

  protected get known(): Children<BrowseNode> {
    return this.#children ??= new Children();
  }

  abstract child(name: string, call: RequestContext): Promise<BrowseNode | undefined>;

  /** A page of the names that sort after `after`. */
  abstract children(after: string, call: RequestContext): Promise<BrowseNode[]>;
}

/** A directory of vaults or of volumes. */
export class Group extends BrowseNode {
  constructor(parent: BrowseNode | undefined, name: string, readonly folders: Folders) {
    super(parent, name);
  }

  child(name: string): Promise<BrowseNode | undefined> {
    const found = this.folders().get(name);
    return Promise.resolve(found && this.#placeOf(name, found));
  }

  children(after: string): Promise<BrowseNode[]> {
    const folders = this.folders();
    const names = [...folders.keys()].filter((name) => name > after).sort();
    return Promise.resolve(names.map((name) => this.#placeOf(name, folders.get(name)!)));
  }

  #placeOf(name: string, found: Folders | PointCalls): BrowseNode {
    const known = this.known.get(name);
    if (typeof found === "function") return known ?? this.known.set(name, new Group(this, name, found));
    if (known instanceof Volume && known.points === found) return known;
    return this.known.set(name, new Volume(this, name, found));
  }
}

/** A place whose names come from the vault. */
abstract class InVault extends BrowseNode {
  abstract readonly volume: Volume;

  protected abstract location(call: RequestContext): Promise<Location>;

  async child(name: string, call: RequestContext): Promise<BrowseNode | undefined> {
    const item = await this.volume.points.child(await this.location(call), name, call.signal);
    return item && this.placeOf(item);
  }

  async children(after: string, call: RequestContext): Promise<BrowseNode[]> {
    const items = await this.volume.points.children(await this.location(call), after, call.signal);
    return items.map((item) => this.placeOf(item));
  }

  /** A changed file is a new node, so that an open one keeps its contents. A directory stays, as it may be a working directory. */
  protected placeOf(item: Item): Stored {
    const key = isFolder(item.entry) ? item.name : `${item.name}/${item.identity}`;
    const node = (this.known.get(key) ?? this.known.set(key, new Stored(this, this.volume, item))) as Stored;
    node.item = item;
    return node;
  }
}

/** The directory of a volume's points. */
class Volume extends InVault {
  readonly volume: Volume = this;
  readonly #holds = new WeakMap<object, LatestHold>();

  constructor(parent: BrowseNode, name: string, readonly points: PointCalls) {
    super(parent, name);
  }

  override async child(name: string, call: RequestContext): Promise<BrowseNode | undefined> {
    if (name !== LATEST) return await super.child(name, call);
    const top = await this.latest(call);
    return top && this.placeOf(top);
  }

  /** The top of the point that `latest` means for this client. */
  async latest(call: RequestContext): Promise<Item | undefined> {
    const hold = this.holdOf(call);
    const held = hold.held(performance.now());
    if (held) return held;
    const top = await this.points.child(await this.location(), LATEST, call.signal);
    // The request may have waited behind a slow read, which has renewed the hold.
    const renewed = hold.held(performance.now());
    if (!renewed) hold.moveTo(top);
    return renewed ?? top;
  }

  holdOf({ session }: RequestContext): LatestHold {
    return this.#holds.getOrInsertComputed(session ?? this, () => new LatestHold());
  }

  protected location(): Promise<Location> {
    return Promise.resolve({ path: "" });
  }
}

/** A file or directory of a restore point. */
export class Stored extends InVault {
  readonly #isInLatest: boolean;
  readonly #qidPath: number;

  constructor(parent: BrowseNode, readonly volume: Volume, public item: Item) {
    super(parent, item.name);
    this.#isInLatest = parent instanceof Stored ? parent.#isInLatest : item.name === LATEST;
    // An unchanged file has one inode in all points, so diff(1) skips it without a download.
    this.#qidPath = storedPath(isFolder(item.entry) ? this.path : `${volume.path}\0${item.identity}`);
  }

  override get qid(): Qid {
    const { entry, identity } = this.item;
    return {
      type: qidType(entry.mode),
      version: parseInt(identity.slice(0, 8), 16) || 1,
      path: this.#qidPath,
    };
  }

  override async children(after: string, call: RequestContext): Promise<BrowseNode[]> {
    const page = await super.children(after, call);
    this.#progress(after, call);
    return page;
  }

  /** Refuses a torn file, since a program that copies it reads no warning. */
  async checkNotTorn({ signal }: RequestContext): Promise<void> {
    const { entry, point, path } = this.item;
    if (!entry.isUnfinished) return;
    const earlier = await this.volume.points.lastComplete({ point: point!, path }, signal);
    const remedy = earlier
      ? `Its last complete version is in the restore point ${earlier}`
      : "No earlier restore point has a complete version under this name";
    throw new NineError(
      "EIO",
      `${this.path.slice(1)} is torn: a program was rewriting it while it was backed up. ${remedy}. ` +
        `To get the torn copy: lux9 vault restore ${shellWord(this.volume.name)} VAULT --at ${point} --path ${
          shellWord(path.slice(1))
        } --to FOLDER`,
    );
  }

  async read(offset: number, lengthMax: number, call: RequestContext): Promise<Uint8Array> {
    const { content, size } = this.item.entry;
    const length = Math.min(lengthMax, size - offset);
    if (length <= 0) return new Uint8Array();
    if (content === null) throw new NineError("EIO", "The restore point lacks this file's contents");
    const bytes = await this.volume.points.read(content, offset, length, call.signal);
    this.#progress(offset, call);
    return bytes;
  }

  protected async location(call: RequestContext): Promise<Location> {
    const { point } = this.#isInLatest && await this.volume.latest(call) || this.item;
    return { point, path: this.item.path };
  }

  #progress(position: string | number, call: RequestContext): void {
    if (this.#isInLatest) this.volume.holdOf(call).progress(`${this.path}\0${position}`, performance.now());
  }
}

/** Clients take a file with a lower qid.path for a computed one. */
function storedPath(text: string): number {
  return STORED_PATH_MIN + pathOfText(text) % STORED_PATH_MIN;
}
