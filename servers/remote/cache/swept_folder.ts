/** A small file that a program may open soon. */
export interface SmallFile {
  /** An estimate of the reply that brings it. */
  replyBytes: number;
  isAsked: boolean;
}

/** A program that looks for names in this many subfolders will want the others too. Two may be the work of two commands. */
const ENTERED_FOR_SWEEP = 3;
const OPENS_FOR_SWEEP = 3;

/** What programs have lately done in one folder of another node, and what was fetched ahead for it. */
export class SweptFolder {
  /** "" for the root, as leases write it. */
  readonly path: string;
  readonly below = new Map<string, SweptFolder>();

  /** A program has used a name here or below. */
  isEntered = false;
  isListed = false;
  /** A program has opened a file here or below. */
  isRead = false;
  /** The files that were opened here. */
  readonly opened = new Set<string>();
  /** The first name here that the cache had no answer for. */
  firstMiss: string | undefined;
  /** A program is going through the folders from here down. */
  sweepsNames = false;
  /** It is reading their files too. */
  sweepsFiles = false;
  #enteredBelow = 0;
  #listedBelow = 0;
  #opensBelow = 0;
  /** The first subfolder with such an open, or this folder itself. */
  #firstRead: SweptFolder | undefined;
  #isReadWidely = false;

  /** A program's open is bringing its listing. */
  isOpening = false;
  /** How often its listing was asked for. */
  asks = 0;
  /** The count of its names, once they are known. */
  names: number | undefined;
  /** Its listing is not kept, so its names are those that the program has read. */
  isUnkept = false;
  /** Whether its names have been added to the credit. */
  hasEarned = false;
  /** The small files that were not opened yet. */
  readonly files = new Map<string, SmallFile>();
  hasAskedAgain = false;
  /** The bytes that count as wasted, since the program has gone on to other folders. */
  passedBytes = 0;
  wasLeft = false;

  constructor(readonly parent: SweptFolder | undefined, readonly name: string) {
    this.path = parent ? `${parent.path}/${name}` : "";
  }

  /** This folder and those above it. */
  *upwards(): Generator<SweptFolder> {
    yield this;
    for (let at = this.parent; at; at = at.parent) yield at;
  }

  /** Whether it lies in a sweep of that kind. */
  isIn(sweep: "sweepsNames" | "sweepsFiles"): boolean {
    return this[sweep] || this.parent !== undefined && this.parent.isIn(sweep);
  }

  /** `hasLease` tells stored folders from those that only lead to mounts. */
  noteEntered(hasLease: (path: string) => boolean): void {
    const { parent } = this;
    if (this.isEntered || !parent) return;
    this.isEntered = true;
    if (++parent.#enteredBelow >= ENTERED_FOR_SWEEP && hasLease(parent.path)) parent.sweepsNames = true;
    parent.noteEntered(hasLease);
  }

  /**
   * A sweep lists a folder and then its subfolders. One subfolder is enough only if it follows at once and is the first, in the order
   * of the listing or of the alphabet. Otherwise a user may just be looking around.
   */
  noteListed(followsAtOnce: boolean): void {
    const { parent, name } = this;
    if (this.isListed) return;
    this.isListed = true;
    if (!parent?.isListed || parent.sweepsNames) return;
    const names = [...parent.below.keys()];
    const isFirst = name === names[0] || names.every((other) => name <= other || other.startsWith("."));
    parent.sweepsNames = ++parent.#listedBelow > 1 || followsAtOnce && isFirst;
  }

  /** A sweep of files stays below the folder that holds its opens, so `grep -r` of one folder fetches nothing of its siblings. */
  noteOpened(name: string): void {
    this.opened.add(name);
    this.files.delete(name);
    let from: SweptFolder | undefined;
    for (const at of this.upwards()) {
      at.isRead = true;
      if (this.isListed) at.#countOpen(from ?? at);
      from = at;
    }
  }

  #countOpen(from: SweptFolder): void {
    this.#firstRead ??= from;
    this.#isReadWidely ||= from !== this.#firstRead;
    if (++this.#opensBelow < OPENS_FOR_SWEEP || !this.#isReadWidely || !this.isListed) return;
    this.sweepsNames = true;
    this.sweepsFiles = true;
  }
}
