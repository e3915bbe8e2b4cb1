import { NineError } from "../../../os/mod.ts";
import { checksumOf, type Opened, openHead, type Pack, sealHead } from "../format/mod.ts";
import type { Head, Ref } from "../head/mod.ts";
import { GROUPS, HEAD, HEADS } from "../store/mod.ts";
import type { LockedStore, Objects } from "./objects.ts";
import { StoredChunks } from "./stored_chunks.ts";

/** A long upload writes a head after this many bytes, so that it resumes there. */
const RESUME_BYTES = 256 * 1024 * 1024;
/** A vault with more heads is damaged; an interrupted change leaves four. */
const HEADS_MAX = 16;

export interface FoundHead {
  /** The newest intact head, if the identities open it. */
  readonly opened?: Opened;
  /** Its name without the extension. */
  readonly name?: string;
  /** A file of the head is damaged. */
  readonly isDamaged: boolean;
}

/** Reads the newest head. It has a `name` but is not `opened` if it is sealed for other keys. */
export async function findHead(store: LockedStore, identities: readonly string[]): Promise<FoundHead> {
  const files = (await store.list(HEADS)).sort().reverse().slice(0, HEADS_MAX);
  let found: { name: string; sealed: Uint8Array } | undefined;
  let isDamaged = false;
  for (const file of files) {
    if (found && headName(file) !== found.name) break;
    const sealed = await store.get(file);
    if (sealed && checksumOf(sealed) === HEAD.exec(file)![2]) found = { name: headName(file), sealed };
    else isDamaged = true;
  }
  return { isDamaged, ...found && { name: found.name, opened: await openHead(found.sealed, identities) } };
}

function headName(file: string): string {
  return file.replace(/\.\w+$/, "");
}

export interface Writer {
  /** The Ed25519 secret that signs heads, and its public key. */
  readonly secret: Uint8Array;
  readonly key: string;
  /** Called when a head is durable. */
  onCommit(head: Head, name: string): Promise<void>;
}

/** A volume in a locked vault. Objects are never changed: a change adds some, replaces the head, and removes the unused. */
export class OpenVault {
  #chunks: Promise<StoredChunks> | undefined;
  /** The packs of `head`, once the catalog is loaded. */
  #packs: readonly Ref[] = [];
  #isDropping = false;

  constructor(readonly objects: Objects, public head: Head, readonly writer?: Writer) {}

  chunks(): Promise<StoredChunks> {
    return this.#chunks ??= StoredChunks.load(this.objects, this.head.catalog).then((chunks) => {
      this.#packs = chunks.packs.map(({ ref }) => ref);
      return chunks;
    });
  }

  /** Writes a pack if one is full. */
  async flush(): Promise<void> {
    const chunks = await this.chunks();
    await chunks.flush();
    if (chunks.unsavedBytes >= RESUME_BYTES && !this.#isDropping) await this.commit({ time: this.head.time });
  }

  /** Drops the other packs at the next `commit`, which must bring a state that does not need them. */
  async keepPacks(isKept: (pack: Pack) => boolean): Promise<void> {
    (await this.chunks()).keepOnly(isKept);
    this.#isDropping = true;
  }

  /** Writes the next head, with the chunks that were added. */
  async commit(changes: Partial<Head>): Promise<void> {
    const { store, uncommitted } = this.objects;
    if (this.writer === undefined) throw new NineError("EROFS", "This node may not change the volume");
    const { secret, key, onCommit } = this.writer;
    const chunks = await this.#chunks;
    const before = this.#refs();
    const serial = this.head.serial + 1;
    const head: Head = {
      ...{ ...this.head, time: Math.floor(Date.now() / 1000), ...changes, serial },
      lineage: [...new Map(this.head.lineage).set(key, serial)],
      catalog: await chunks?.save() ?? this.head.catalog,
    };
    const sealed = await sealHead(head, secret);
    const name = `${String(serial).padStart(12, "0")}-${checksumOf(sealed)}`;
    const old = await store.list(HEADS);
    const packs = chunks?.packs.map(({ ref }) => ref) ?? [];
    // From here on the new head may be in force, even if the call fails.
    for (const each of [...refsOf(head), ...packs]) uncommitted.delete(each.name);
    await store.put(`${name}.head`, sealed);
    await store.put(`${name}.spare`, sealed);
    for (const file of old) await store.remove(file);
    [this.head, this.#packs, this.#isDropping] = [head, packs, false];
    await onCommit(head, name);
    const used = new Set(this.#refs().map(({ name }) => name));
    for (const { name } of before) if (!used.has(name)) await store.remove(name);
    await this.objects.keepCached(head.catalog);
  }

  /**
   * Notes the objects that are missing, and reads the suspects and `count` random others. Returns the names of objects
   * that the head does not use, as an interrupted change leaves them.
   */
  async audit(count: number, suspects: ReadonlySet<string> = new Set()): Promise<string[]> {
    await this.chunks();
    const unused = new Set<string>();
    for (const group of GROUPS) for (const name of await this.objects.store.list(group)) unused.add(name);
    const unread: Ref[] = [];
    for (const ref of this.#refs()) {
      if (!unused.delete(ref.name)) this.objects.damage.set(ref.name, "missing");
      else if (suspects.has(ref.name)) await this.objects.read(ref);
      else if (!this.objects.sound.has(ref.name)) unread.push(ref);
    }
    for (let left = Math.min(count, unread.length); left > 0; left--) {
      const at = Math.floor(Math.random() * unread.length);
      await this.objects.read(unread[at]);
      unread[at] = unread.at(-1)!;
      unread.pop();
    }
    return [...unused];
  }

  #refs(): Ref[] {
    return [...refsOf(this.head), ...this.#packs];
  }
}

function refsOf({ checkpoint, log, catalog }: Head): Ref[] {
  return [...checkpoint?.rows ?? [], ...log.map(({ ref }) => ref), ...catalog];
}
