import { type Entry, Qt, S } from "../../../9p/mod.ts";
import { LOOK_BYTES_MAX, LOOK_ENTRIES_MAX, looksStored } from "../../../9p/leases/mod.ts";
import type { Answers } from "./kept_answers.ts";
import { isRecent, type Leases } from "./leases.ts";
import { Peeks } from "./peeks.ts";
import { type SmallFile, SweptFolder } from "./swept_folder.ts";

/** All that was learned about the programs is dropped after a pause of this length. */
const PAUSE_MS = 2000;
/** A program lists the next folder within this time, and a user does not. */
const AT_ONCE_MS = 200;
/** The credit is `start` plus `GROWTH` times what was used. Of what was not used, the nearest `lead` is wanted. */
const NAMES = { start: 256, lead: 1024 };
const BYTES = { start: 128 * 1024, lead: 2 * 1024 * 1024 };
const GROWTH = 4;
/** A byte that a program has passed over costs this much more credit. So the credit ends before a quarter is wasted. */
const WASTE_PENALTY = 20;
/** A sweep may skip a folder such as `node_modules`. So the lead below folders that it has not entered is at most this share of what it used. */
const DEEP_SHARE = 1 / 6;
/** No file or folder counts for less in the lead, which thus needs at most a quarter of a host folder's leases. */
const LEAD_BYTES_MIN = 2048;
/** Estimates of a reply's size. */
const REPLY_BYTES = 512;
const UNKNOWN_FILE_BYTES = 4096;
const LISTING = { bytes: 3000, names: 4 };
/** A large tree has more files than there are leases, so a listing may be lost before its use. */
const ASKS_MAX = 3;
const OPENS_FOR_FOLDER = 2;
/** A sweep that has opened files with this many suffixes takes all files. */
const SUFFIXES_FOR_ALL = 4;
/** The folders and files that are remembered. */
export const REMEMBERED_MAX = 32_768;

/**
 * Fetches listings and small files ahead of a program that goes through a tree, for mounts with `--allow-stale`. It only fills
 * the kept answers. Their rules decide whether those are used, and each real open is still sent.
 *
 * The methods that are told of a request return a promise if its answer is on the way already.
 */
export class TreeAhead {
  readonly #peeks: Peeks;
  #top = new SweptFolder(undefined, "");
  /** The folders of the last request, of the last listing, and of the last open of a file. */
  #focus = this.#top;
  #listing = this.#top;
  #reading = this.#top;
  #remembered = 0;
  #nameCredit = 0;
  #byteCredit = 0;
  #usedNames = 0;
  #usedBytes = 0;
  /** The suffixes of the opened files. `grep --include` and compilers want no others. */
  readonly #suffixes = new Set<string>();
  /** Whether the program lists the folders, or only looks for names in them. `git status` does one after the other. */
  #lists = false;
  #usedMs: number | undefined;
  #listedMs: number | undefined;
  #isScheduled = false;

  constructor(readonly leases: Leases, rootFid: number) {
    this.#peeks = new Peeks(leases, rootFid);
  }

  /** An upper bound of the folders and files that it remembers. */
  get remembered(): number {
    return this.#remembered;
  }

  walks(dir: readonly string[], name: string, isAnswered: boolean): Promise<void> | undefined {
    const folder = this.#enter(dir);
    // The node itself looks for a recipe beside each change, which must not wait for a listing.
    if (isAnswered || name.endsWith(".fn")) return undefined;
    const coming = this.#peeks.pendingAt(`${folder.path}/${name}`);
    if (coming) return coming;
    folder.firstMiss ??= name;
    const isWorthListing = name !== folder.firstMiss || folder.isIn("sweepsNames");
    if (isWorthListing && (this.#hasLease(folder.path) || folder.names !== undefined)) this.#list(folder);
    return this.#peeks.pendingAt(folder.path);
  }

  opensFolder(dir: readonly string[]): Promise<void> | undefined {
    let folder = this.#enter(dir);
    if (this.#isListedAgain(folder)) {
      this.#restart();
      const parent = this.#enter(dir.slice(0, -1));
      parent.noteListed(false);
      this.#learn(parent);
      folder = this.#enter(dir);
    }
    this.#listing = folder;
    this.#lists = true;
    folder.noteListed(isRecent(this.leases.clock, this.#listedMs, AT_ONCE_MS));
    // The open would be answered from that listing, and bring no leases.
    if (this.#answersAt(folder.path)?.entries) this.#list(folder);
    folder.isOpening = true;
    this.#schedule();
    return this.#peeks.pendingAt(folder.path);
  }

  /** Whether another sweep has begun without a pause. A program may also open the folders above its own again, on its way back. */
  #isListedAgain(folder: SweptFolder): boolean {
    const { parent } = folder;
    return folder.isListed && parent!.isListed && parent!.isIn("sweepsNames") &&
      !this.#listing.upwards().some((at) => at === folder);
  }

  /** The open has brought the listing, unless that was kept already. */
  openedFolder(dir: readonly string[]): void {
    this.#listedMs = this.leases.clock.nowMs();
    const folder = this.#enter(dir);
    folder.isOpening = false;
    this.#learn(folder);
    this.#schedule();
  }

  /** A program has read these entries from the other node. A folder with many names or with recipes is known only so. */
  listed(dir: readonly string[], entries: readonly Entry[]): void {
    const folder = this.#enter(dir);
    if (folder.names !== undefined && !folder.isUnkept || !this.#hasLease(folder.path)) return;
    folder.isUnkept = true;
    folder.asks = ASKS_MAX;
    for (const { name, qid, mode } of entries) {
      if (folder.below.size + folder.files.size >= REMEMBERED_MAX / 4) break;
      if (!looksStored(qid) || folder.files.has(name) || folder.opened.has(name)) continue;
      if (qid.type & Qt.DIR) this.#child(folder, name);
      if ((mode & S.IFMT) !== S.IFREG) continue;
      const path = `${folder.path}/${name}`;
      const guess = { replyBytes: UNKNOWN_FILE_BYTES, isAsked: false };
      this.#addFile(folder, name, this.#hasLease(path) ? this.#smallFileAt(path) : guess);
    }
    folder.names = Math.max(LISTING.names, folder.below.size + folder.files.size);
    this.#schedule();
  }

  opensFile(dir: readonly string[], name: string): Promise<void> | undefined {
    const folder = this.#enter(dir);
    const path = `${folder.path}/${name}`;
    const coming = this.#peeks.pendingAt(path);
    if (
      folder.opened.has(name) && folder !== this.#reading && folder.isIn("sweepsFiles") &&
      !this.#hasBytes(path)
    ) {
      // The same files are read again, and the cache has not held them all.
      this.#restart();
      return this.opensFile(dir, name);
    }
    const known = folder.files.get(name);
    const file = this.#hasLease(path) ? this.#smallFileAt(path) : known;
    if (!file || folder.opened.has(name)) return coming;
    this.#moveReading(folder);
    this.#usedBytes += file.replyBytes;
    this.#byteCredit += GROWTH * file.replyBytes;
    if (!known) this.#remembered++;
    if (this.#suffixes.size < LOOK_ENTRIES_MAX) this.#suffixes.add(suffixOf(name));
    folder.noteOpened(name);
    if (known?.isAsked && !coming && !this.#hasBytes(path)) this.#askAgain(folder);
    if (folder.names === undefined && folder.opened.size >= OPENS_FOR_FOLDER) this.#list(folder);
    this.#schedule();
    return coming;
  }

  #enter(names: readonly string[]): SweptFolder {
    const { clock } = this.leases;
    if (this.#remembered > REMEMBERED_MAX) this.#prune();
    if (!isRecent(clock, this.#usedMs, PAUSE_MS)) this.#restart();
    this.#usedMs = clock.nowMs();
    const folder = this.#focus = names.reduce((at, name) => this.#child(at, name), this.#top);
    if (!folder.isEntered) {
      folder.noteEntered((path) => this.#hasLease(path));
      this.#lists = false;
      this.#schedule();
    }
    if (!folder.hasEarned && folder.names !== undefined) {
      folder.hasEarned = true;
      this.#usedNames += folder.names;
      this.#nameCredit += GROWTH * folder.names;
    }
    return folder;
  }

  #child(folder: SweptFolder, name: string): SweptFolder {
    return folder.below.getOrInsertComputed(name, () => {
      this.#remembered++;
      return new SweptFolder(folder, name);
    });
  }

  #restart(): void {
    this.#top = new SweptFolder(undefined, "");
    this.#listing = this.#top;
    this.#reading = this.#top;
    this.#remembered = 0;
    this.#nameCredit = NAMES.start;
    this.#byteCredit = BYTES.start;
    this.#usedNames = 0;
    this.#usedBytes = 0;
    this.#suffixes.clear();
  }

  /** Forgets the contents of the folders that the program is not in. If that frees too little, it forgets everything. */
  #prune(): void {
    const way = new Set(this.#focus.upwards());
    this.#remembered = 0;
    for (const above of way) {
      this.#remembered += above.below.size + above.files.size + above.opened.size;
      for (const folder of above.below.values()) {
        if (way.has(folder)) continue;
        for (const table of [folder.below, folder.files, folder.opened]) table.clear();
        folder.names = undefined;
      }
    }
    this.#reading = this.#focus;
    if (this.#remembered > REMEMBERED_MAX / 2) this.#restart();
  }

  /** Charges for the fetched files of the folders that the program leaves. One that goes back and forth, as a compiler does, pays nothing. */
  #moveReading(to: SweptFolder): void {
    if (to === this.#reading) return;
    const way = new Set(to.upwards());
    for (const folder of this.#reading.upwards()) {
      if (way.has(folder) || folder.wasLeft) continue;
      folder.wasLeft = true;
      if (to.wasLeft) continue;
      for (const file of folder.files.values()) if (file.isAsked) folder.passedBytes += file.replyBytes;
      this.#byteCredit -= WASTE_PENALTY * folder.passedBytes;
    }
    this.#byteCredit += WASTE_PENALTY * to.passedBytes;
    to.passedBytes = 0;
    this.#reading = to;
  }

  /** One file has lost its lease before its use, so the others of the folder probably have too. */
  #askAgain(folder: SweptFolder): void {
    if (folder.hasAskedAgain) return;
    folder.hasAskedAgain = true;
    for (const file of folder.files.values()) file.isAsked = false;
  }

  /** The peeks go out behind the request that a program is just making. */
  #schedule(): void {
    if (this.#isScheduled || this.leases.client.end) return;
    this.#isScheduled = true;
    this.leases.clock.after(0, () => {
      this.#isScheduled = false;
      if (isRecent(this.leases.clock, this.#usedMs, PAUSE_MS)) this.#fetch();
    });
  }

  #fetch(): void {
    const focus = this.#focus;
    // The program's own folder does not wait for the replies about other folders.
    if (focus.opened.size >= OPENS_FOR_FOLDER || focus.isIn("sweepsFiles")) this.#read(focus, 2, BYTES.lead);
    const isPassed = (folder: SweptFolder) => this.#lists ? folder.isListed : folder.isEntered;
    this.#outwards("sweepsNames", NAMES.lead, this.#usedNames, isPassed, (folder) => {
      // A folder above the program's has been passed, but its listing may still be needed to find the subfolders.
      if (isPassed(folder) && folder.names !== undefined) return 0;
      if (this.#nameCredit > 0) this.#list(folder);
      return folder.names ?? LISTING.names;
    });
    this.#outwards(
      "sweepsFiles",
      BYTES.lead,
      this.#usedBytes,
      ({ isRead }) => isRead,
      (folder, left) => this.#read(folder, 1, left),
    );
  }

  /**
   * Visits the folders below the program's, then those below each folder above it, until their results add up to `lead`. It goes
   * by levels, because the order in which the program takes the names of one folder is unknown.
   */
  #outwards(
    sweep: "sweepsNames" | "sweepsFiles",
    lead: number,
    used: number,
    isPassed: (folder: SweptFolder) => boolean,
    visit: (folder: SweptFolder, left: number) => number,
  ): void {
    let deepLead = DEEP_SHARE * used;
    let visited: SweptFolder | undefined;
    for (const above of this.#focus.upwards()) {
      if (!above.isIn(sweep)) return;
      const queue = [above];
      for (const folder of queue) {
        if (!this.#peeks.hasRoom() || lead <= 0) return;
        const isDeep = folder !== above && !folder.parent!.isEntered;
        if (isDeep && deepLead <= 0) continue;
        const counted = visit(folder, isDeep ? Math.min(lead, deepLead) : lead);
        lead -= counted;
        if (isDeep) deepLead -= counted;
        for (const one of folder.below.values()) if (one !== visited && !isPassed(one)) queue.push(one);
      }
      visited = above;
    }
  }

  #list(folder: SweptFolder): void {
    if (this.#entriesOf(folder)) return this.#learn(folder);
    if (folder.asks >= ASKS_MAX || folder.isOpening || this.#peeks.pendingAt(folder.path)) return;
    folder.asks++;
    this.#nameCredit -= LISTING.names;
    this.#peeks.send(folder.path, LOOK_ENTRIES_MAX, LISTING.bytes, () => {
      const entries = this.#entriesOf(folder);
      // Without entries, it has recipes or too many names, or is audited.
      if (entries) this.#nameCredit -= Math.max(0, entries.length - LISTING.names);
      else folder.asks = ASKS_MAX;
      this.#learn(folder);
      this.#schedule();
    });
  }

  /** Takes in the folder's kept listing. The sizes are noted now, since the leases of the files may end before their turn. */
  #learn(folder: SweptFolder): void {
    const entries = folder.names === undefined ? this.#entriesOf(folder) : undefined;
    if (!entries) return;
    folder.names = Math.max(LISTING.names, entries.length);
    for (const { name, qid } of entries) {
      const path = `${folder.path}/${name}`;
      if (qid.type & Qt.DIR && this.#hasLease(path)) this.#child(folder, name);
      if (!folder.opened.has(name)) this.#addFile(folder, name, this.#smallFileAt(path));
    }
  }

  #addFile(folder: SweptFolder, name: string, file: SmallFile | undefined): void {
    if (!file) return;
    folder.files.set(name, file);
    this.#remembered++;
  }

  /** Asks for the folder's files as far as the credit, the lead and that many windows allow. Returns what they count for in the lead. */
  #read(folder: SweptFolder, windows: number, lead: number): number {
    const takesAll = this.#suffixes.size >= SUFFIXES_FOR_ALL && folder.isIn("sweepsFiles");
    let leadBytes = LEAD_BYTES_MIN;
    for (const [name, file] of folder.files) {
      if (leadBytes >= lead) break;
      if (!takesAll && !this.#suffixes.has(suffixOf(name))) continue;
      leadBytes += Math.max(LEAD_BYTES_MIN, file.replyBytes);
      if (file.isAsked || this.#byteCredit <= 0 || !this.#peeks.hasRoom(windows)) continue;
      file.isAsked = true;
      const path = `${folder.path}/${name}`;
      if (this.#hasBytes(path)) continue;
      this.#byteCredit -= file.replyBytes;
      this.#peeks.send(path, LOOK_BYTES_MAX, file.replyBytes, () => {
        const replyBytes = this.#smallFileAt(path)?.replyBytes ?? REPLY_BYTES;
        this.#byteCredit += file.replyBytes - replyBytes;
        file.replyBytes = replyBytes;
        this.#schedule();
      });
    }
    return leadBytes;
  }

  #hasLease(path: string): boolean {
    return this.leases.files.at(path) !== undefined;
  }

  /**
   * The kept listing, unless most of its entries have lost their leases. Each of those would take a round trip, and a new listing
   * brings them all. The folder's own lease can outlast them, since its parent's listing renews it.
   */
  #entriesOf({ path }: SweptFolder): readonly Entry[] | undefined {
    const { entries, leased = 0 } = this.#answersAt(path) ?? {};
    const left = entries?.filter(({ name }) => this.#hasLease(`${path}/${name}`)).length ?? 0;
    return left >= leased / 2 ? entries : undefined;
  }

  #hasBytes(path: string): boolean {
    return this.#answersAt(path)?.bytes !== undefined;
  }

  #answersAt(path: string): Answers | undefined {
    return this.leases.answers.get(this.leases.files.at(path)?.lease ?? 0);
  }

  #smallFileAt(path: string): SmallFile | undefined {
    const attr = this.leases.files.at(path)?.attr[0];
    if (!attr || (attr.mode & S.IFMT) !== S.IFREG || attr.size > LOOK_BYTES_MAX) return undefined;
    return { replyBytes: attr.size + REPLY_BYTES, isAsked: false };
  }
}

/** Empty for a name without a dot. */
function suffixOf(name: string): string {
  const dot = name.lastIndexOf(".");
  return dot < 0 ? "" : name.slice(dot);
}
