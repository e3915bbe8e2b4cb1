import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { Contact } from "./contact.ts";
import { type Overlay, type Ties, tiesOf } from "./ties.ts";

const SHORTCUTS_MAX = 4;

export interface NeighbourhoodOptions {
  /** This node's key. */
  readonly self: string;
  overlayOf(keys: readonly string[]): Overlay;
}

/** The other holders that are there and take part in the overlay. */
export interface Holders {
  readonly keys: readonly string[];
  /** Those of them with which this node may not exchange. */
  readonly denied?: readonly string[];
}

/** One replica's view of the other holders. Each is a branch, a neighbour or neither. Pure. */
export class Neighbourhood {
  readonly contacts = new Map<string, Contact>();
  /** In the order of the keys, from this node's on round the ring, so that holders do not all ask the same one first. */
  holders: ReadonlySet<string> = new Set();
  ties: Ties = { neighbours: new Set(), branches: new Set(), detours: new Set(), isComplete: true };
  /** Holders that are branches whatever the tree says. */
  needed: ReadonlySet<string> = new Set();
  readonly #options: NeighbourhoodOptions;
  #denied: ReadonlySet<string> = new Set();
  /** Holders that are no neighbours in the overlay, and had news. The oldest comes first. */
  readonly #shortcuts = new Set<string>();
  #isOnDemand = false;
  #isStale = false;

  constructor(options: NeighbourhoodOptions) {
    this.#options = options;
  }

  /** Whether the overlay may be in parts, as when policies let only two holders of two groups exchange. */
  get isInDoubt(): boolean {
    return this.#denied.size > 0 ||
      this.ties.neighbours.values().some((key) => this.contacts.get(key)?.isFailing);
  }

  setHolders({ keys, denied = [] }: Holders): void {
    const { self } = this.#options;
    const sorted = keys.toSorted();
    const before = { holders: this.holders, denied: this.#denied };
    this.holders = new Set([...sorted.filter((key) => key > self), ...sorted.filter((key) => key < self)]);
    this.#denied = new Set(denied);
    this.#isStale ||= !isSame(before.holders, this.holders) || !isSame(before.denied, this.#denied);
    for (const contact of this.contacts.values()) this.judge(contact);
  }

  need(keys: readonly string[]): void {
    const before = this.needed;
    this.needed = new Set(keys);
    this.#isStale ||= !isSame(before, this.needed);
  }

  /** Sets whether this replica fetches contents only on demand. */
  setOnDemand(isOnDemand: boolean): void {
    this.#isStale ||= isOnDemand !== this.#isOnDemand;
    this.#isOnDemand = isOnDemand;
  }

  /** An exchange with this holder has moved records. */
  hadNews(key: string): void {
    if (!this.holders.has(key) || this.ties.neighbours.has(key)) return;
    this.#shortcuts.delete(key);
    this.#shortcuts.add(key);
    evictOldest(this.#shortcuts, SHORTCUTS_MAX);
  }

  /** Call after changing a contact: it may have become a hole, or be none any more. One that has gone is forgotten. */
  judge({ key, stream, wasHole }: Contact): void {
    if (stream === "closed" && !this.mayDial(key)) this.contacts.delete(key);
    else if (this.holders.has(key) && this.#isHole(key) !== wasHole) this.#isStale = true;
  }

  /** Chooses the ties again if something has changed, and then returns the earlier ones. */
  renewTies(): Ties | undefined {
    if (!this.#isStale) return undefined;
    this.#isStale = false;
    for (const contact of this.contacts.values()) contact.wasHole = this.#isHole(contact.key);
    const before = this.ties;
    this.ties = tiesOf({ ...this.#options, holders: this.holders, isHole: (key) => this.#isHole(key) });
    return before;
  }

  contact(key: string): Contact {
    return this.contacts.getOrInsertComputed(key, () => new Contact(key));
  }

  /** The holders that may be dialled, those first that are likeliest to have missing contents. */
  sources(): string[] {
    const rankOf = (key: string) => {
      const { failures = 0, isOnDemand = false, isOpen = false } = this.contacts.get(key) ?? {};
      return failures > 0 ? 3 : isOnDemand ? 2 : isOpen ? 0 : 1;
    };
    const ranked = [...this.holders].filter((key) => this.mayDial(key)).sort((a, b) => rankOf(a) - rankOf(b));
    // A writer has the contents that it wrote, even on demand.
    const [writer] = [...this.contacts.values()]
      .filter(({ key, gossiped, failures }) => gossiped !== undefined && failures === 0 && this.mayDial(key))
      .sort((a, b) => b.gossipedMs - a.gossipedMs);
    return writer === undefined ? ranked : [...new Set([writer.key, ...ranked])];
  }

  mayDial(key: string): boolean {
    return this.holders.has(key) && !this.#denied.has(key);
  }

  /** Whether this replica has to ask the holder for its changes. */
  follows(key: string): boolean {
    return this.ties.detours.has(key) || this.needed.has(key);
  }

  /** Whether every change goes to the holder at once. */
  isBranch(key: string, nowMs: number): boolean {
    const isFollower = nowMs < (this.contacts.get(key)?.followsUntilMs ?? -Infinity);
    return this.mayDial(key) && (this.ties.branches.has(key) || this.needed.has(key) || isFollower);
  }

  /** Whether a change that was written here goes to the holder at once. */
  isDirect(key: string, nowMs: number): boolean {
    return this.isBranch(key, nowMs) || this.ties.isComplete && this.mayDial(key);
  }

  isNeighbour(key: string, nowMs: number): boolean {
    return this.isBranch(key, nowMs) ||
      this.mayDial(key) && (this.ties.neighbours.has(key) || this.#shortcuts.has(key));
  }

  #isHole(key: string): boolean {
    const { isOnDemand = false, isFailing = false } = this.contacts.get(key) ?? {};
    // A replica on demand passes on records, but not the contents that a whole one needs.
    return this.#denied.has(key) || isFailing || isOnDemand && !this.#isOnDemand;
  }
}

function isSame(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  return one.size === other.size && one.isSubsetOf(other);
}
