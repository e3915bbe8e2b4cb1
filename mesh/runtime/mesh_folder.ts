import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import { type NameBindings, newSecretKey, type Operation } from "../membership/mod.ts";
import { RightsReserve } from "../../lib/rights_reserve.ts";
import { errnoOf, ignoreErrnoSync, isPresent, NineError, reasonOf } from "../../os/mod.ts";
import { type Disk, realDisk } from "../../state/disk/mod.ts";
import { fileIdentity, hasIdentity } from "../../state/guard/mod.ts";
import { type LocalSettings, NO_SETTINGS, parseSettings } from "./local_settings.ts";

/** The member's secret key, PKCS#8 as PEM. It stays the same as long as the node is in the mesh. */
const KEY = "key";
/** The mesh's signed operations, as far as this node knows them. */
const OPERATIONS = "operations";
/** This node's `LocalSettings`. */
const SETTINGS = "settings.json";
/** Two lines that a clone does not share: the identity of the key's file, and a hash of the machine's id. */
const PLACE = "place";
/** When each member was last there. */
const SEEN = "seen.json";

/** The keys behind the names in lux9.yaml. Like that file, it stays when the node leaves its mesh. */
const NAMES = "names.json";
const BINDINGS = z.array(z.tuple([z.string(), z.string()]));

/** The first line of the operations file, by the mesh's rule set. A release that does not know the rules refuses the file. */
const HEADERS = ["lux9 mesh operations 1\n", "lux9 mesh operations 2\n"];
const HEADER_BYTES = HEADERS[0].length;
const SUM_BYTES = 32;
const FILE_BYTES_MAX = 256 * 1024 * 1024;

export interface StoredOperations {
  /** The signed bytes of each, in the order in which they were stored. */
  readonly operations: readonly Uint8Array[];
  /** Set if the file is damaged, so that operations may be missing. */
  readonly damage?: string;
}

/** The folder `mesh` of a home. Each file is replaced atomically and durably. */
export class MeshFolder {
  readonly #disk: Disk;
  /** The number of calls of `save`, by which `saveLater` sees that it was overtaken. */
  #kept = 0;

  constructor(readonly path: string, disk: Disk = realDisk(path)) {
    this.#disk = disk;
  }

  static of(home: string): MeshFolder {
    return new MeshFolder(join(home, "mesh"));
  }

  /** Whether the home is in a mesh. */
  get exists(): boolean {
    return isPresent(join(this.path, OPERATIONS));
  }

  get seenFile(): string {
    return join(this.path, SEEN);
  }

  /** The member's secret key, which is created if it is missing. */
  secret(): string {
    this.#disk.makeFolder("");
    const found = this.#read(KEY);
    if (found !== undefined && found.byteLength > 0) return new TextDecoder().decode(found);
    const secret = newSecretKey();
    this.#write(KEY, new TextEncoder().encode(secret));
    this.forgetPlace();
    this.notePlace();
    return secret;
  }

  /** How the folder came from the place of its key, if it did: as copied files, or with a clone of the whole disk. */
  get copiedAs(): "files" | "disk" | undefined {
    const [file, machine] = new TextDecoder().decode(this.#read(PLACE)).split("\n");
    if (machine === undefined) return undefined;
    if (!hasIdentity(join(this.path, KEY), file)) return "files";
    return machine === "" || machine === machineHash() ? undefined : "disk";
  }

  /** For a new key, or a stored one that has no mark yet. */
  notePlace(): void {
    try {
      if (this.#read(PLACE) === undefined) this.#writePlace();
    } catch { /* A node has to start on a full disk too. */ }
  }

  /** For a home that has moved. Its next start notes the new place. */
  forgetPlace(): void {
    rmSync(join(this.path, PLACE), { force: true });
  }

  /** For a clone that kept even the machine's id, and has met its twin. */
  noteClonedDisk(): void {
    this.#writePlace("another");
  }

  #writePlace(machine = machineHash()): void {
    this.#write(PLACE, Buffer.from(`${fileIdentity(join(this.path, KEY))}\n${machine}`));
  }

  /** Takes over the identity in another folder, and removes that folder. */
  replaceBy(next: MeshFolder): void {
    this.remove();
    this.#write(KEY, Buffer.from(next.secret()));
    this.#writePlace();
    this.saveSettings(next.settings());
    this.#write(OPERATIONS, next.#read(OPERATIONS)!);
    rmSync(next.path, { recursive: true });
  }

  operations(): StoredOperations {
    const file = this.#read(OPERATIONS);
    if (file === undefined) return { operations: [] };
    const text = new TextDecoder().decode(file.subarray(0, HEADER_BYTES));
    if (!HEADERS.includes(text)) {
      throw new NineError(
        "EINVAL",
        `${
          join(this.path, OPERATIONS)
        } is of another version of lux9: start the newest one that this data directory had`,
      );
    }
    const end = file.byteLength - SUM_BYTES;
    const isWhole = end >= HEADER_BYTES &&
      Buffer.compare(sumOf(file.subarray(0, end)), file.subarray(end)) === 0;
    const operations = [...framesIn(file.subarray(HEADER_BYTES, Math.max(end, HEADER_BYTES)))];
    if (isWhole) return { operations };
    return {
      operations,
      damage: `${join(this.path, OPERATIONS)} is damaged: other members have what is missing`,
    };
  }

  /** Replaces the stored operations by these, and blocks until they are on disk. */
  save(operations: Iterable<Operation>, ruleSet = 1): void {
    this.#kept++;
    const bytes = fileOf(operations, ruleSet);
    const write = () => this.#write(OPERATIONS, bytes);
    try {
      write();
    } catch (thrown) {
      new RightsReserve(dirname(this.path)).retry(thrown, bytes.byteLength, write);
    }
  }

  /** `save` without blocking, for operations that peers have too. It gives way to a `save` that came meanwhile. */
  async saveLater(operations: Iterable<Operation>, ruleSet = 1): Promise<void> {
    const kept = this.#kept;
    const next = `${OPERATIONS}.later`;
    const file = this.#disk.open(next, { create: true });
    try {
      file.truncate(0);
      file.pwrite(fileOf(operations, ruleSet), 0);
      await file.sync();
    } finally {
      file.close();
    }
    if (kept !== this.#kept) return this.#disk.remove(next);
    this.#disk.rename(next, OPERATIONS);
    await this.#disk.syncFolder("");
  }

  /** A damaged file counts as missing: nothing in it is worth refusing to start. */
  settings(onDamage?: (reason: string) => void): LocalSettings {
    const file = this.#read(SETTINGS);
    const settings = file === undefined ? NO_SETTINGS : parseSettings(new TextDecoder().decode(file));
    if (settings !== undefined) return settings;
    onDamage?.(
      `${join(this.path, SETTINGS)} is damaged, so this node has forgotten its subscriptions and pauses: ` +
        "set those again that lux9.yaml does not declare",
    );
    return NO_SETTINGS;
  }

  saveSettings(settings: LocalSettings): void {
    this.#write(SETTINGS, new TextEncoder().encode(`${JSON.stringify(settings, null, 2)}\n`));
  }

  /** Throws if the file is damaged. */
  nameBindings(): NameBindings {
    const file = this.#read(NAMES);
    return new Map(file && BINDINGS.parse(JSON.parse(new TextDecoder().decode(file))));
  }

  saveNameBindings(bindings: NameBindings): void {
    this.#write(NAMES, Buffer.from(JSON.stringify([...bindings])));
  }

  /** Takes the home out of its mesh. The key is deleted too: in another mesh the node has a new identity. */
  remove(): void {
    // The operations go first: their file marks the home as being in a mesh.
    for (const name of [OPERATIONS, SETTINGS, SEEN, PLACE, KEY]) {
      if (this.#disk.list("").includes(name)) this.#disk.remove(name);
    }
    this.#disk.syncFolderBlocking("");
  }

  #read(name: string): Uint8Array | undefined {
    if (!this.#disk.list("").includes(name)) return undefined;
    const file = this.#disk.open(name);
    try {
      const size = file.size();
      if (size > FILE_BYTES_MAX) {
        throw new NineError(
          "EFBIG",
          `${join(this.path, name)} has ${size} bytes; the limit is ${FILE_BYTES_MAX}`,
        );
      }
      const bytes = new Uint8Array(size);
      return bytes.subarray(0, file.pread(bytes, 0));
    } finally {
      file.close();
    }
  }

  #write(name: string, bytes: Uint8Array): void {
    const next = `${name}.new`;
    try {
      const file = this.#disk.open(next, { create: true });
      try {
        file.truncate(0);
        file.pwrite(bytes, 0);
        file.syncBlocking();
      } finally {
        file.close();
      }
      this.#disk.rename(next, name);
      this.#disk.syncFolderBlocking("");
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${join(this.path, name)} cannot be written: ${reasonOf(thrown)}`);
    }
  }
}

/** machine-id(5) asks that the id itself is not passed on. Empty if the machine has none. */
function machineHash(): string {
  // A passing failure must throw, or the node would take itself for a clone.
  const id = ignoreErrnoSync(
    ["ENOENT", "EISDIR", "EACCES", "EPERM"],
    () => readFileSync("/etc/machine-id", "utf8").trim(),
  );
  return id ? sumOf(Buffer.from(`lux9 ${id}`)).toHex() : "";
}

function fileOf(operations: Iterable<Operation>, ruleSet: number): Uint8Array {
  const parts: Uint8Array[] = [Buffer.from(HEADERS[ruleSet - 1])];
  for (const { bytes } of operations) {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(bytes.byteLength);
    parts.push(length, bytes);
  }
  const all = Buffer.concat(parts);
  return Buffer.concat([all, sumOf(all)]);
}

function sumOf(bytes: Uint8Array): Uint8Array {
  return createHash("sha256").update(bytes).digest();
}

/** Stops at a truncated frame. */
function* framesIn(bytes: Uint8Array): Generator<Uint8Array> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at + 4 <= bytes.byteLength;) {
    const end = at + 4 + view.getUint32(at, true);
    if (end > bytes.byteLength) return;
    yield bytes.subarray(at + 4, end);
    at = end;
  }
}
