import { mapConcurrently } from "../../../lib/async/slots.ts";
import { NineError } from "../../../os/mod.ts";
import {
  FOLDER,
  HEAD,
  HEADS,
  type LockMode,
  OBJECT,
  OBJECT_BYTES_MAX,
  type ObjectSizes,
  packState,
  unpackState,
  UNREADABLE_HEAD,
  type VaultStore,
} from "../store/mod.ts";
import { Lease } from "./lease.ts";
import type { S3 } from "./s3.ts";
import { type Found, readState, withHeadFiles } from "./state.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { deleteVersions, expiredVersions } from "./versions.ts";

const UPLOADS_MAX = 4;
const DELETES_MAX = 8;
/** Readers take no lock. They have this long for the objects of their head. */
const TRASH_MS = 86_400_000;
const TRASH_KEYS_MAX = 200_000;
const SWEPT = /^([0-9a-f]\/[0-9a-f]{32}|trash-[0-9a-f-]{36})$/;

interface Listing {
  readonly keys: readonly string[];
  readonly sizes: ObjectSizes;
  readonly trash: ReadonlySet<string>;
}

/** The leases that each client is giving back. Without conditional writes, a late release would undo the next writer's head. */
const releases = new WeakMap<S3, Promise<void>>();

/** A vault in a bucket. Putting a head is the commit, and only `sweep` deletes objects that a head has named (docs/design/vaults.md#buckets). */
export class BucketStore implements VaultStore {
  readonly #closing = new AbortController();
  readonly #signal: AbortSignal;
  #folder: string | undefined;
  #found: Found = { isDamaged: false };
  #lease: Lease | undefined;
  #isPeeking = false;
  /** A failed one stays, so that no head can follow it. */
  readonly #uploads = new Map<string, Promise<unknown>>();
  /** The objects that were put since the last head. */
  readonly #unnamed = new Set<string>();
  #listing: Listing | undefined;

  /** `onClose` gets the release of the lease. */
  constructor(readonly s3: S3, signal: AbortSignal, readonly onClose: (released: Promise<void>) => void) {
    this.#signal = AbortSignal.any([signal, this.#closing.signal]);
  }

  get movedMs(): number {
    return this.s3.movedMs;
  }

  async folders(): Promise<string[]> {
    const names = await this.s3.list("", this.#signal, { folders: true });
    return names.map((name) => name.slice(0, -1)).filter((name) => FOLDER.test(name));
  }

  async heads(folder: string): Promise<string[]> {
    return headsOf(folder === this.#folder ? this.#found : await this.#find(folder, "peek"));
  }

  async lock(folder: string, mode: LockMode): Promise<void> {
    if (mode === "peek") {
      this.#folder = folder;
      this.#isPeeking = true;
      return;
    }
    if (mode !== "read") await releases.get(this.s3);
    const found = this.#found = await this.#find(folder, mode);
    if (mode === "write" && found.state?.isSingleWriter && found.state.writer !== this.s3.settings.writer) {
      throw new NineError(
        "EACCES",
        "Another node is this vault's single writer now: run lux9 vault rm on one of the two",
      );
    }
    if (mode !== "read") this.#lease = await Lease.take(this.s3, folder, found, this.#signal);
    this.#folder = folder;
    if (this.#signal.aborted) this.close();
    if (this.#lease && found.state?.name && found.headFiles?.length) {
      // Taking the lease has moved the head into the state. Its files would still open with a replaced paper key.
      await this.s3.put(this.#pathOf("spare"), packState(this.#lease.state), this.#signal);
      await this.#delete(found.headFiles);
    }
  }

  /** A writer does not see the trash, so no later head names an object that another node may be deleting. */
  async list(group: string): Promise<string[]> {
    if (group === HEADS && this.#isPeeking) this.#found = await this.#find(this.#folder!, "peek");
    if (group === HEADS) return headsOf(this.#found);
    const { keys, trash } = await this.#listed();
    return keys.filter((key) => key.startsWith(`${group}/`) && !trash.has(key)).map((key) => key.slice(2));
  }

  async listSizes(group: string): Promise<ObjectSizes> {
    const { sizes } = await this.#listed();
    return new Map((await this.list(group)).map((name) => [name, sizes.get(`${group}/${name}`)]));
  }

  async get(name: string): Promise<Uint8Array | undefined> {
    if (HEAD.test(name)) {
      return this.#found.isDamaged && name.endsWith(".head") ? undefined : this.#found.state?.head;
    }
    await this.#uploads.get(name);
    return (await this.s3.get(this.#pathOf(keyOf(name)), this.#signal))?.bytes;
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const lease = this.#held();
    if (bytes.length > OBJECT_BYTES_MAX - 1024) {
      throw new NineError(
        "EFBIG",
        `An object has ${bytes.length} bytes; the limit is ${OBJECT_BYTES_MAX - 1024}`,
      );
    }
    if (!HEAD.test(name)) return await this.#upload(name, bytes);
    if (name.endsWith(".spare")) {
      await this.s3.put(this.#pathOf("spare"), packState(lease.state), this.#signal);
      return;
    }
    await Promise.all(this.#uploads.values()).catch(async (thrown) => {
      // The caller must assume that the head is in force. In a full bucket, each attempt would leave less room.
      await Promise.allSettled([...this.#unnamed].map((name) => this.remove(name)));
      throw thrown;
    });
    this.#unnamed.clear();
    await lease.change({ name: name.slice(0, -".head".length), head: bytes });
    this.#found = { state: lease.state, isDamaged: false };
  }

  async remove(name: string): Promise<void> {
    if (!this.#unnamed.delete(name)) return;
    // The object is not wanted any more, so its upload only has to end.
    await this.#uploads.get(name)?.catch(() => {});
    await this.#delete([keyOf(name)]);
  }

  /** Empties a trash that is old enough, and makes the unused objects the next one. */
  async sweep(unused: readonly string[]): Promise<void> {
    const lease = this.#held();
    const { keys, trash } = await this.#listed();
    const before = lease.state.trash;
    if (before && Math.abs(this.s3.nowMs - before.sinceMs) < TRASH_MS) return;
    if (before) {
      await this.#delete(keys.filter((key) => trash.has(key)));
      await this.#delete([before.key]);
      // `vault add` has warned of a bucket that refuses this, and the backup must go on there.
      await deleteVersions(
        this.s3,
        this.#pathOf(""),
        (all) => expiredVersions(all, trash, this.s3.nowMs),
        this.#signal,
      );
    }
    const strayLists = keys.filter((key) =>
      key.startsWith("trash-") && key !== before?.key && !trash.has(key)
    );
    const next = [...strayLists, ...unused.map(keyOf)].slice(0, TRASH_KEYS_MAX);
    this.#listing = undefined;
    if (next.length === 0) return before && await lease.change({ trash: undefined });
    const key = `trash-${crypto.randomUUID()}`;
    await this.s3.put(this.#pathOf(key), new TextEncoder().encode(next.join("\n")), this.#signal);
    await lease.change({ trash: { key, sinceMs: this.s3.nowMs } });
  }

  /** First renews a spare that is lost or outdated, as no other request would notice that. */
  async checkHead(): Promise<void> {
    const state = this.#lease?.state;
    if (state?.name === undefined) return;
    const isKept = async (key: string) => {
      const object = await this.s3.get(this.#pathOf(key), this.#signal);
      return object !== undefined && unpackState(object.bytes)?.name === state.name;
    };
    let hasSpare = await isKept("spare");
    if (!hasSpare) {
      await this.s3.put(this.#pathOf("spare"), packState(state), this.#signal);
      hasSpare = await isKept("spare");
    }
    if (hasSpare && await isKept("state")) return;
    throw new NineError(
      "EIO",
      "The vault has not kept the head that it has just accepted. The next update stores it again",
    );
  }

  async drop(): Promise<void> {
    const lease = this.#held();
    const { keys } = await this.#listed();
    // First, so that a drop that is interrupted leaves no head without its objects.
    await lease.change({ name: undefined, head: new Uint8Array() });
    await this.#delete(["spare", "lock", ...keys]);
    await lease.change({});
    await lease.abandon();
    this.#lease = undefined;
    await this.#delete(["state"]);
  }

  close(): void {
    this.#closing.abort(new NineError("EPIPE", "The vault is closed"));
    if (!this.#lease) return;
    const earlier = releases.get(this.s3);
    const released = this.#lease.release().then(() => earlier);
    releases.set(this.s3, released);
    this.onClose(released);
    this.#lease = undefined;
  }

  async #find(folder: string, mode: LockMode): Promise<Found> {
    let found = await readState(this.s3, folder, this.#signal);
    // Routine updates save the request. A restore and `vault add` also notice a folder that was uploaded over an older state.
    if (!found.state || mode === "read" || mode === "create") {
      found = await withHeadFiles(this.s3, folder, found, this.#signal);
    }
    if (found.state || found.isDamaged || mode === "create") return found;
    throw new NineError("ENOENT", `The bucket has no state of ${folder}`);
  }

  async #upload(name: string, bytes: Uint8Array): Promise<void> {
    while (this.#uploads.size >= UPLOADS_MAX) await Promise.race(this.#uploads.values());
    const upload = this.s3.put(this.#pathOf(keyOf(name)), bytes, this.#signal).then(() => {
      this.#uploads.delete(name);
      freeNow(bytes);
    });
    // A failed upload stays in `#uploads`, and so fails the next head.
    upload.catch(() => {});
    this.#uploads.set(name, upload);
    this.#unnamed.add(name);
    this.#listing = undefined;
  }

  async #listed(): Promise<Listing> {
    if (this.#listing) return this.#listing;
    await Promise.all(this.#uploads.values());
    const { key } = this.#lease?.state.trash ?? {};
    const trash = key === undefined ? undefined : await this.s3.get(this.#pathOf(key), this.#signal);
    const sizes = await this.s3.listSizes(this.#pathOf(""), this.#signal);
    return this.#listing = {
      keys: sizes.keys().filter((key) => SWEPT.test(key)).toArray(),
      sizes,
      trash: new Set(new TextDecoder().decode(trash?.bytes).split("\n", TRASH_KEYS_MAX)),
    };
  }

  async #delete(keys: readonly string[]): Promise<void> {
    await mapConcurrently(keys, DELETES_MAX, (key) => this.s3.delete(this.#pathOf(key), this.#signal));
  }

  #held(): Lease {
    if (this.#lease === undefined) throw new NineError("EACCES", "The vault is not locked to write");
    return this.#lease;
  }

  #pathOf(key: string): string {
    if (this.#folder === undefined) throw new NineError("EACCES", "The vault is not locked to read");
    return `${this.#folder}/${key}`;
  }
}

function keyOf(name: string): string {
  if (!OBJECT.test(name)) throw new NineError("EINVAL", `${JSON.stringify(name)} is no name of an object`);
  return `${name[0]}/${name}`;
}

function headsOf({ state, isDamaged }: Found): string[] {
  const name = state?.name ?? (isDamaged ? UNREADABLE_HEAD : undefined);
  return name === undefined ? [] : [`${name}.head`, `${name}.spare`];
}
