import { errorKindOf, ignoreErrno, NineError } from "../../../os/mod.ts";
import { seal, unseal, unsealAsItIs } from "../format/mod.ts";
import { copiesOf, damageText, type Ref } from "../head/mod.ts";
import type { VaultStore } from "../store/mod.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { expand, halve } from "./halve.ts";

/** The size at which a pack, a bundle or a piece of a checkpoint is full. */
export const FULL_BYTES = 4 * 1024 * 1024;

/** The calls that reach the vault. */
export type LockedStore = Pick<
  VaultStore,
  "list" | "listSizes" | "get" | "put" | "remove" | "sweep" | "checkHead"
>;

/** Unless a pack is authentic, each of its chunks must be proved by its id. */
export interface OpenedPack {
  readonly bytes: Uint8Array;
  readonly isAuthentic: boolean;
}

/** An object that is needed is missing or damaged. */
export class Damaged extends NineError {
  constructor(message: string) {
    super("EIO", message);
  }
}

/** Reads and writes the sealed objects of one volume, and notes each that is not as it was written. */
export class Objects {
  /** The objects that were found missing or changed. */
  readonly damage = new Map<string, "missing" | "changed">();
  /** The objects that were read intact, or written, through this instance. */
  readonly sound = new Set<string>();
  /** Called for each object that was read intact. */
  onSound: ((name: string) => void) | undefined;
  /** The objects that were written through this instance. */
  readonly uploaded = new Set<string>();
  /** Written, and in no head yet. */
  readonly uncommitted = new Set<string>();

  /** Whether `writeMetadata` adds a spare. A release before format 3 would delete it. */
  hasSpares = false;
  /** Whether sizes may depend on contents. An update may turn that on after it has opened the vault. */
  compresses: () => boolean = () => false;

  /** The objects that most exchanges need lie here too, sealed. */
  readonly cache: string | undefined;

  /** The last object of `writeBehind`. If its write has failed, all later writes fail too, so that no head can name it. */
  #behind: { readonly name: string; readonly stored: Promise<void> } | undefined;

  /** `work` is a local folder for this volume and vault. */
  constructor(readonly store: LockedStore, readonly work?: string) {
    this.cache = work && `${work}/cache`;
  }

  /** Undefined if it is damaged, and so is its spare. */
  async read(ref: Ref): Promise<Uint8Array | undefined> {
    for (const copy of copiesOf(ref)) {
      const fetched = await this.#fetch(copy, true);
      if (fetched) return ref.zstd ? expand(fetched.bytes, ref.zstd) : fetched.bytes;
    }
  }

  /** Undefined if the pack is missing. A changed one is returned too, since most of its chunks may be whole. */
  async readPack(ref: Ref): Promise<OpenedPack | undefined> {
    if (this.damage.get(ref.name) === "missing") return undefined;
    if (ref.name === this.#behind?.name) await this.written();
    const sealed = await this.store.get(ref.name);
    const opened = sealed && unsealAsItIs(ref, sealed);
    if (opened === undefined) this.noteRead(ref.name, "missing");
    else this.noteRead(ref.name, opened.isAuthentic ? "sound" : "changed");
    return opened;
  }

  /** Notes the state in which a read has found an object. */
  noteRead(name: string, state: "sound" | "missing" | "changed"): void {
    if (state !== "sound") {
      this.damage.set(name, state);
      return;
    }
    this.sound.add(name);
    this.onSound?.(name);
  }

  /** Reads an object only to note whether it is sound. */
  async check(ref: Ref): Promise<void> {
    try {
      const bytes = await this.read(ref);
      if (bytes) freeNow(bytes.buffer);
    } catch (thrown) {
      if (errorKindOf(thrown) !== "unreadable-object") throw thrown;
      this.noteRead(ref.name, "missing");
    }
  }

  /** Throws Damaged, which names the object by `what`. */
  async need(ref: Ref, what: string): Promise<Uint8Array> {
    const bytes = await this.read(ref);
    if (bytes !== undefined) return bytes;
    throw new Damaged(`${what} is ${this.damage.get(ref.name)} in the vault (${ref.name[0]}/${ref.name})`);
  }

  async readCached(ref: Ref): Promise<Uint8Array | undefined> {
    const cached = this.cache && await ignoreErrno(["ENOENT"], Deno.readFile(`${this.cache}/${ref.name}`));
    const bytes = cached && unseal(ref, cached, cached);
    if (bytes) return bytes;
    const [first] = copiesOf(ref);
    const fetched = await this.#fetch(first, false);
    if (fetched === undefined) return await this.read(ref);
    await this.#keep(ref, fetched.sealed);
    return fetched.bytes;
  }

  async write(bytes: Uint8Array, { isCached = false } = {}): Promise<Ref> {
    const { ref, sealed } = seal(bytes);
    if (isCached) await this.#keep(ref, sealed);
    await this.written();
    await this.#put(ref.name, sealed);
    return ref;
  }

  /** Returns while the object is on its way, so that the caller can compress the next one. At most one is on its way at a time. */
  async writeBehind(bytes: Uint8Array): Promise<Ref> {
    await this.written();
    const { ref, sealed } = seal(bytes);
    this.#behind = { name: ref.name, stored: this.#put(ref.name, sealed) };
    // `written` throws the failure.
    this.#behind.stored.catch(() => {});
    return ref;
  }

  /** Resolves when all objects of `writeBehind` are durable. */
  async written(): Promise<void> {
    await this.#behind?.stored;
  }

  /** Writes an object whose loss would cost more than its own contents. */
  async writeMetadata(bytes: Uint8Array, { isCached = false } = {}): Promise<Ref> {
    const ref = await this.write(bytes, { isCached });
    if (!this.hasSpares) return ref;
    const { name, key } = await this.write(bytes);
    return { ...ref, spare: { name, key } };
  }

  /** Like `writeMetadata`, but may compress. Only a head with an archive may name the result, and only `read` opens it. */
  async writeTable(bytes: Uint8Array): Promise<Ref> {
    const halved = this.hasSpares ? halve(bytes, { padsFinely: this.compresses() }) : undefined;
    if (halved === undefined) return await this.writeMetadata(bytes);
    return { ...await this.writeMetadata(halved.half), zstd: halved.zstd };
  }

  /** Whether the object should be written again, because a copy of it is damaged, or its spare was never made. */
  isWeak(ref: Ref): boolean {
    return this.hasSpares && !ref.spare || copiesOf(ref).some(({ name }) => this.damage.has(name));
  }

  /** Removes all other objects from the cache. */
  async keepCached(refs: readonly Ref[]): Promise<void> {
    if (this.cache === undefined) return;
    const kept = new Set(refs.map(({ name }) => name));
    for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(this.cache))) ?? []) {
      if (!kept.has(name)) await Deno.remove(`${this.cache}/${name}`);
    }
  }

  /** A sentence about the damage so far; undefined if there is none. */
  get damageText(): string | undefined {
    return damageText(this.damage);
  }

  async #put(name: string, sealed: Uint8Array): Promise<void> {
    this.uncommitted.add(name);
    await this.store.put(name, sealed);
    this.sound.add(name);
    this.uploaded.add(name);
  }

  async #fetch(ref: Ref, isInPlace: boolean): Promise<{ bytes: Uint8Array; sealed: Uint8Array } | undefined> {
    if (this.damage.has(ref.name)) return undefined;
    if (ref.name === this.#behind?.name) await this.written();
    const sealed = await this.store.get(ref.name);
    const bytes = sealed && unseal(ref, sealed, isInPlace ? sealed : undefined);
    if (sealed === undefined) this.noteRead(ref.name, "missing");
    else this.noteRead(ref.name, bytes ? "sound" : "changed");
    return bytes && { bytes, sealed: sealed! };
  }

  /** A full disk here must not stop the backup. */
  async #keep({ name }: Ref, sealed: Uint8Array): Promise<void> {
    if (this.cache === undefined) return;
    await Deno.mkdir(this.cache, { recursive: true }).then(() =>
      Deno.writeFile(`${this.cache}/${name}`, sealed)
    )
      .catch(() => {});
  }
}
