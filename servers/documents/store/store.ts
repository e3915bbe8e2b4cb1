import { errnoOf, NineError, O, reasonOf, type Tree } from "lux9";
import { ignoreErrno } from "../../../os/mod.ts";
import { isId, randomHex, sha256 } from "../merge/mod.ts";

export const CHUNK_BYTES_MAX = 16 << 20;
/** In a document's folder, this file tells every node to delete the chunks and to take no new ones. */
export const ERASED = "erased";
const CHUNK = /^\d{13}-([0-9a-f]{32})-/;
const PART = /^\.(\d{13})-/;
const PART_AGE_MS = 86_400_000;
/** A replica may wait for another node to send a file's contents. */
const READ_MS = 5000;

/**
 * The files of a store. `names/NAME.json` holds a document's id, and `chunks/ID/TIME-HASH-RANDOM` holds Automerge's bytes.
 * A chunk never changes, so replicas of the volume cannot conflict over it. No name is used twice, or two nodes that compact
 * at once could each remove the other's snapshot.
 */
export class Store {
  /** The last write has succeeded. */
  isKnownWritable = false;

  constructor(readonly tree: Tree, readonly path: string) {}

  async prepare(): Promise<void> {
    if (await ignoreErrno(["ENOENT"], this.tree.stat(this.path))) return;
    await this.tree.mkdir(this.path, 0o700).catch((thrown) => {
      throw new NineError(
        errnoOf(thrown),
        `The store ${this.path} does not exist: create or subscribe to it first`,
      );
    });
  }

  folderOf(id: string): string {
    return `${this.path}/chunks/${id}`;
  }

  async *ids(): AsyncGenerator<string> {
    for await (const name of this.#list(`${this.path}/chunks`)) if (isId(name)) yield name;
  }

  names(): AsyncGenerator<string> {
    return this.#list(`${this.path}/names`);
  }

  /** Oldest first. */
  async chunksOf(id: string): Promise<string[]> {
    return (await Array.fromAsync(this.#list(this.folderOf(id)))).sort();
  }

  /** Undefined if it is gone. EINVAL if it is damaged. */
  async readChunk(id: string, name: string): Promise<Uint8Array | undefined> {
    const hash = CHUNK.exec(name)?.[1];
    if (!hash) throw new NineError("EINVAL", "It does not have the name of a chunk");
    const bytes = await this.#read(`${this.folderOf(id)}/${name}`, CHUNK_BYTES_MAX);
    if (bytes && hashOf(bytes) !== hash) {
      throw new NineError("EINVAL", "Its contents differ from the hash in its name");
    }
    return bytes;
  }

  /** Resolves with the chunk's name once it is durable. */
  async addChunk(id: string, bytes: Uint8Array): Promise<string> {
    const name = `${timeText()}-${hashOf(bytes)}-${randomHex(4)}`;
    await this.#write(this.folderOf(id), name, bytes);
    return name;
  }

  /** Also removes the unfinished files that a crash has left. */
  async removeChunks(id: string, names: readonly string[]): Promise<void> {
    const folder = this.folderOf(id);
    const all = await Array.fromAsync(this.tree.list(folder), ({ name }) => name);
    const parts = all.filter((name) => Number(PART.exec(name)?.[1]) < Date.now() - PART_AGE_MS);
    for (const name of [...names, ...parts]) {
      await ignoreErrno(["ENOENT"], this.tree.remove(`${folder}/${name}`));
    }
  }

  markErased(id: string): Promise<void> {
    return this.#write(this.folderOf(id), ERASED, new Uint8Array());
  }

  /** Undefined if there is no such name, or it holds no id. */
  async idOf(name: string): Promise<string | undefined> {
    const bytes = await ignoreErrno(["EFBIG", "EISDIR"], this.#read(`${this.path}/names/${name}`, 100));
    const id = new TextDecoder().decode(bytes).trim();
    return isId(id) ? id : undefined;
  }

  setName(name: string, id: string): Promise<void> {
    return this.#write(`${this.path}/names`, name, new TextEncoder().encode(`${id}\n`));
  }

  async removeName(name: string): Promise<void> {
    await this.#explained(ignoreErrno(["ENOENT"], this.tree.remove(`${this.path}/names/${name}`)));
  }

  #read(path: string, bytesMax: number): Promise<Uint8Array | undefined> {
    return this.#explained(
      ignoreErrno(["ENOENT"], this.tree.readFile(path, bytesMax, AbortSignal.timeout(READ_MS))),
    );
  }

  async *#list(folder: string): AsyncGenerator<string> {
    await using open = await this.#explained(ignoreErrno(["ENOENT", "ENOTDIR"], this.tree.open(folder)));
    // A store that is not mounted must not pass for an empty one.
    if (!open) await this.#explained(this.tree.stat(this.path));
    for await (const { name } of open?.isDirectory ? open.list() : []) if (!name.startsWith(".")) yield name;
  }

  /** The file gets its name when it is whole, so that a shorter one is known to be damaged. */
  async #write(folder: string, name: string, bytes: Uint8Array): Promise<void> {
    const { tree } = this;
    const part = `${folder}/.${timeText()}-${randomHex(4)}`;
    async function writePart(): Promise<void> {
      await using file = await tree.create(part, 0o600, O.WRONLY);
      for (let at = 0; at < bytes.length;) at += await file.write(at, bytes.subarray(at));
    }
    try {
      if (!await ignoreErrno(["ENOENT"], writePart().then(() => true))) {
        for (const path of [`${this.path}/chunks`, folder]) {
          await ignoreErrno(["EEXIST"], tree.mkdir(path, 0o700));
        }
        await writePart();
      }
      await tree.rename(part, `${folder}/${name}`);
      await using dir = await tree.walk(folder);
      await dir.fsync();
      this.isKnownWritable = true;
    } catch (thrown) {
      this.isKnownWritable = false;
      await Promise.allSettled([tree.remove(part)]);
      await this.#explained(Promise.reject(thrown));
    }
  }

  /** Clients get the reason only of the server's own errors. */
  #explained<T>(work: Promise<T>): Promise<T> {
    return work.catch((thrown) => {
      const isMissing = thrown instanceof NineError && thrown.code === "ENOENT";
      throw new NineError(
        isMissing ? "EIO" : errnoOf(thrown),
        `The store ${this.path} answers: ${reasonOf(thrown)}`,
      );
    });
  }
}

function hashOf(bytes: Uint8Array): string {
  return sha256(bytes).toHex().slice(0, 32);
}

function timeText(): string {
  return `${Date.now()}`.padStart(13, "0");
}
