/** A record of the users' changes to a shared folder, kept without any code of Lux9. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import * as fs from "node:fs";
import type { Random } from "../fuzz/random.ts";
import { noise } from "../support/noise.ts";

/** Everybody edits this file at any time, so the model knows its versions, but not which one wins. */
export const CONTESTED = "contested.jpg";
const MIB = 1 << 20;
const ACTIONS = {
  create: 4,
  edit: 6,
  overwrite: 2,
  append: 2,
  truncate: 1,
  rename: 4,
  copy: 2,
  remove: 3,
  contest: 2,
};
const NAMES = 5;

/** The digests of files, by path. */
export type Listing = Record<string, string>;

export function listingOf(folder: string): Listing {
  const paths = fs.readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => !path.startsWith(".lux9-00000000") && fs.statSync(`${folder}/${path}`).isFile());
  return Object.fromEntries(
    paths.map((path) => [path, hash("sha256", fs.readFileSync(`${folder}/${path}`))]),
  );
}

export function below(listing: Listing, prefix: string): Listing {
  return Object.fromEntries(Object.entries(listing).filter(([path]) => path.startsWith(prefix)));
}

/** Each album has one user at a time, so its files are known exactly. */
export class PhotoModel {
  /** A folder's index may lag after a crash, so that an old version comes back, and a new one becomes a conflict file. */
  hasCrashed = false;
  readonly #files = new Map<string, Uint8Array>();
  /** The digests of all contents that any file has ever had. A file that is being created is empty. */
  readonly #written = new Set([hash("sha256", "")]);

  constructor(readonly random: Random) {}

  get listing(): Listing {
    return Object.fromEntries([...this.#files].map(([path, bytes]) => [path, hash("sha256", bytes)]));
  }

  /** Checks the albums whose names begin with `prefix`. */
  assertHas(listing: Listing, prefix: string): void {
    for (const [path, digest] of Object.entries(listing)) this.assertWritten(digest, path);
    if (!this.hasCrashed) return assert.deepEqual(below(listing, prefix), below(this.listing, prefix));
    for (const [path, digest] of Object.entries(below(this.listing, prefix))) {
      assert.ok(Object.values(below(listing, path)).includes(digest), `${path} is lost`);
    }
  }

  assertWritten(digest: string, what: string): void {
    assert.ok(this.#written.has(digest), `${what} has bytes that nobody wrote`);
  }

  /** Makes one durable change in an album of a folder, and says which. */
  work(folder: string, album: string, action = this.random.weighted(ACTIONS)): string {
    const { random } = this;
    const paths = [...this.#files.keys()].filter((path) => path.startsWith(album));
    const other = `${album}${random.below(NAMES)}.jpg`;
    const path = paths.length > 0 ? random.pick(paths) : other;
    if (paths.length === 0 || !fs.existsSync(`${folder}/${path}`)) action = "create";
    const old = action === "create" ? new Uint8Array() : fs.readFileSync(`${folder}/${path}`);
    this.assertWritten(hash("sha256", old), path);
    const fresh = (length: number) => noise(length, random.below(2 ** 30));
    const write = (offset: number, bytes: Uint8Array) => {
      writeDurably(`${folder}/${path}`, "r+", bytes, offset);
      const next = new Uint8Array(Math.max(old.length, offset + bytes.length));
      next.set(old);
      next.set(bytes, offset);
      this.#set(path, next);
    };
    const save = (to: string, bytes: Uint8Array) => {
      writeDurably(`${folder}.new`, "w", bytes, 0);
      fs.renameSync(`${folder}.new`, `${folder}/${to}`);
      this.#set(to, bytes);
    };
    const actions = {
      create: () => save(other, fresh(MIB + random.below(2 * MIB))),
      // Small enough for one step of the kernel, so that no reader sees half of it.
      edit: () => write(random.below(old.length >> 12) << 12, fresh(100)),
      overwrite: () => save(path, fresh(old.length)),
      append: () => write(old.length, fresh(4096 - old.length % 4096)),
      truncate: () => {
        const length = Math.max(8192, old.length - random.below(MIB));
        fs.truncateSync(`${folder}/${path}`, length);
        sync(`${folder}/${path}`);
        this.#set(path, old.subarray(0, length));
      },
      rename: () => {
        fs.renameSync(`${folder}/${path}`, `${folder}/${other}`);
        this.#files.delete(path);
        this.#set(other, old);
      },
      copy: () => save(other, random.pick([...this.#files.values()])),
      remove: () => {
        fs.unlinkSync(`${folder}/${path}`);
        this.#files.delete(path);
      },
      contest: () => {
        save(CONTESTED, fresh(MIB + 4096));
        this.#files.delete(CONTESTED);
      },
    };
    actions[action]();
    for (const dir of [folder, `${folder}/${album}`]) sync(dir);
    return `${action} ${path} ${other}`;
  }

  #set(path: string, bytes: Uint8Array): void {
    this.#files.set(path, bytes);
    this.#written.add(hash("sha256", bytes));
  }
}

function writeDurably(path: string, flags: string, bytes: Uint8Array, offset: number): void {
  const fd = fs.openSync(path, flags);
  assert.equal(fs.writeSync(fd, bytes, 0, bytes.length, offset), bytes.length);
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}

function sync(path: string): void {
  using file = Deno.openSync(path);
  file.syncSync();
}
