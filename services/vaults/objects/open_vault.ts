import { NineError } from "../../../os/mod.ts";
import { checksumOf, type Opened, openHead, sealedLength, sealHead } from "../format/mod.ts";
import { formatOf, type Head, type Ref, refsOf } from "../head/mod.ts";
import { GROUPS, HEAD, HEADS, listSizes } from "../store/mod.ts";
import type { LockedStore, Objects } from "./objects.ts";
import { StoredChunks } from "./stored_chunks.ts";
import { Catalog } from "./catalog.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";

/** A long upload writes a head after this many bytes, so that it resumes there. */
const RESUME_BYTES = 256 * 1024 * 1024;
/** A vault with more heads is damaged; an interrupted change leaves four. */
const HEADS_MAX = 16;
const READS_MAX = 4;

export interface FoundHead {
  /** The newest intact head, if the identities open it. */
  readonly opened?: Opened;
  /** Its name without the extension. */
  readonly name?: string;
  /** A file of the head is damaged. */
  readonly isDamaged: boolean;
  /** A sentence if the newest head is lost, and an earlier one was found in its place. */
  readonly loss?: string;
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
  const loss = found && found.name !== headName(files[0])
    ? "Both copies of the vault's newest head are damaged, so this is an earlier state"
    : undefined;
  return {
    isDamaged,
    loss,
    ...found && { name: found.name, opened: await openHead(found.sealed, identities) },
  };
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
export class OpenVault implements AsyncDisposable {
  #chunks: Promise<StoredChunks> | undefined;
  /** The packs that the next commit drops. */
  #dropped: ReadonlySet<string> | undefined;
  /** A commit has failed, and may be in force all the same. */
  isInDoubt = false;
  /** False while a head without the finished work would hide restore points that only the head in force has. */
  savesProgress = true;

  constructor(readonly objects: Objects, public head: Head, readonly writer?: Writer) {
    objects.hasSpares = head.archive !== undefined;
    objects.compresses = () => this.head.format >= 4 && this.head.compresses === true;
  }

  chunks(): Promise<StoredChunks> {
    return this.#chunks ??= Catalog.load(this.objects, this.head.catalog).then((catalog) =>
      new StoredChunks(catalog, () => this.head.archive?.chunkKey)
    );
  }

  /** For a reader that has moved `head` on, or tries again after a failure: loads the missing parts of the catalog. */
  async followCatalog(): Promise<void> {
    const chunks = await this.#chunks?.catch(() => this.#chunks = undefined);
    await (chunks ? chunks.catalog.follow(this.head.catalog) : this.chunks());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A catalog that failed to load has closed itself, and its user got the error.
    (await this.#chunks?.catch(() => undefined))?.catalog[Symbol.dispose]();
  }

  /** Writes a pack if one is full. */
  async flush(): Promise<void> {
    const chunks = await this.chunks();
    await chunks.flush();
    if (chunks.unsavedBytes >= RESUME_BYTES && !this.#dropped && this.savesProgress) {
      await this.commit({ time: this.head.time });
    }
  }

  /** Drops packs at the next `commit`, which must bring a state that does not need them. */
  async dropPacks(names: ReadonlySet<string>): Promise<void> {
    const { catalog, used } = await this.chunks();
    await catalog.drop(this.#dropped = names, { keepsDamagedParts: !!this.head.claims?.length });
    used.clear();
  }

  /** Writes the next head, with the chunks that were added. */
  async commit(changes: Partial<Head>): Promise<void> {
    const { store, uncommitted } = this.objects;
    if (this.writer === undefined) throw new NineError("EROFS", "This node may not change the volume");
    const { secret, key, onCommit } = this.writer;
    const chunks = await this.#chunks;
    await chunks?.save();
    const before = [...refsOf(this.head).map(({ name }) => name), ...this.#dropped ?? []];
    const claims = (changes.claims ?? this.head.claims ?? []).map((claim) => ({
      ...claim,
      released: claim.released.filter((name) => !chunks?.used.has(name)),
    }));
    const serial = this.head.serial + 1;
    const head: Head = {
      ...this.head,
      time: Math.floor(Date.now() / 1000),
      ...changes,
      serial,
      lineage: [...new Map(this.head.lineage).set(key, serial)],
      catalog: chunks?.catalog.parts ?? this.head.catalog,
      claims: claims.length > 0 ? claims : undefined,
      format: formatOf({ format: this.head.format, claims, archive: changes.archive ?? this.head.archive }),
    };
    const sealed = await sealHead(head, secret);
    const name = `${String(serial).padStart(12, "0")}-${checksumOf(sealed)}`;
    const old = await store.list(HEADS);

    // From here on the new head may be in force, even if the call fails.
    for (const { name } of refsOf(head)) uncommitted.delete(name);
    for (const { name } of chunks?.catalog.packs ?? []) uncommitted.delete(name);
    this.isInDoubt = true;
    await store.put(`${name}.head`, sealed);
    await store.put(`${name}.spare`, sealed);
    for (const file of old) await store.remove(file);
    this.head = head;
    this.#dropped = undefined;
    this.isInDoubt = false;
    await onCommit(head, name);
    const used = new Set(refsOf(head).map(({ name }) => name));
    for (const name of new Set([...before, ...chunks?.catalog.replaced.splice(0) ?? []])) {
      if (!used.has(name)) await store.remove(name);
    }
    await chunks?.catalog.tidy();
  }

  /**
   * Notes the objects that are missing. Reads those that are listed with a wrong size, the suspects, and `count` random
   * others. Returns the names of objects that the head does not use, as an interrupted change leaves them.
   */
  async audit(count: number, suspects: ReadonlySet<string> = new Set()): Promise<string[]> {
    const { objects } = this;
    const { catalog } = await this.chunks();
    const others = refsOf(this.head).map((ref) => ({ name: ref.name, ref }));
    const numbers = new Map(GROUPS.map((group) => [group, [] as number[]]));
    for (const { name, number } of catalog.packs) numbers.get(name[0])!.push(number);
    const unused = [] as string[];
    const chosen = [] as { readonly ref: Ref }[];
    let unread = 0;
    for (const group of GROUPS) {
      const found = await listSizes(objects.store, group);
      for (
        const each of [
          ...others.filter(({ name }) => name[0] === group),
          ...numbers.get(group)!.map((number) => catalog.pack(number)!),
        ]
      ) {
        const { name } = each;
        const bytes = found.get(name);
        const hasWrongSize = bytes !== undefined && bytes !== sealedLength(each.ref.bytes);
        const isListed = found.delete(name);
        // Some providers list a new object only after a while, so it is read instead.
        if (!isListed && !objects.uploaded.has(name)) objects.damage.set(name, "missing");
        else if (!isListed || hasWrongSize || suspects.has(name)) await objects.check(each.ref);
        else if (!objects.sound.has(name)) {
          // Reservoir sampling.
          const at = ++unread <= count ? chosen.length : Math.floor(Math.random() * unread);
          if (at < count) chosen[at] = each;
        }
      }
      for (const name of found.keys()) unused.push(name);
    }
    await mapConcurrently(chosen, READS_MAX, ({ ref }) => objects.check(ref));
    return unused;
  }
}

/** Whether the store has any object. Heads do not count. */
export async function hasObjects(store: LockedStore): Promise<boolean> {
  for (const group of GROUPS) if ((await store.list(group)).length > 0) return true;
  return false;
}
