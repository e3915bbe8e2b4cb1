/** Applies layers as layer.md of the OCI image specification says. No name or link of a layer leads out of the root. */
import { lutimesSync } from "node:fs";
import { dirname } from "node:path";
import { NineError } from "../../../../os/mod.ts";
import type { TarEntry, TarReader } from "../../../tar/mod.ts";
import { piecesOf } from "./blobs.ts";
import { writeAllSync } from "../../../../lib/io/write_all.ts";

const BYTES_MAX = 64 * 2 ** 30;
const ENTRIES_MAX = 2_000_000;
const SYMLINKS_MAX = 40;
const WHITEOUT = ".wh.";
const OPAQUE = ".wh..wh..opq";

/** All files become the user's. Devices, fifos, extended attributes and setuid bits are left out. */
export class Unpacker {
  #bytes = 0;
  #entries = 0;
  /** The paths of the present layer and the folders above them. A whiteout removes only what lower layers made. */
  #fresh = new Set<string>();

  /** Nobody else may change `root` meanwhile. */
  constructor(readonly root: string) {}

  async apply(layer: TarReader): Promise<void> {
    this.#fresh = new Set();
    for (let entry; (entry = await layer.next());) {
      if ("refused" in entry) refuse(entry.path, entry.refused);
      if (entry.sparse) refuse(entry.path, "it is a sparse file");
      if (++this.#entries > ENTRIES_MAX || (this.#bytes += entry.size) > BYTES_MAX) {
        refuse(entry.path, `an image has at most ${ENTRIES_MAX} files and ${BYTES_MAX} bytes`);
      }
      const { folder, name } = this.#locate(entry.path);
      if (name === undefined) continue;
      if (name === OPAQUE) this.#removeLowerIn(folder);
      else if (!name.startsWith(WHITEOUT)) await this.#make(`${folder}/${name}`, entry, layer);
      else if (/^\.wh\.\.{0,2}$/.test(name)) refuse(entry.path, "it is a whiteout of no file");
      else this.#removeLower(`${folder}/${name.slice(WHITEOUT.length)}`);
    }
  }

  async #make(path: string, entry: TarEntry, layer: TarReader): Promise<void> {
    const { kind, mode, target, mtime } = entry;
    const old = lstat(path);
    if (old && !(old.isDirectory && kind === "directory")) Deno.removeSync(path, { recursive: true });
    Deno.mkdirSync(kind === "directory" ? path : dirname(path), { recursive: true });
    for (let above = path; above !== this.root; above = dirname(above)) this.#fresh.add(above);
    if (kind === "link") {
      const { folder, name } = this.#locate(target);
      const source = lstat(`${folder}/${name ?? "."}`);
      if (!source || source.isDirectory) refuse(entry.path, "it is a hard link to no file of the image");
      return Deno.linkSync(`${folder}/${name}`, path);
    }
    if (kind === "symlink") Deno.symlinkSync(target, path);
    else if (kind === "directory") Deno.chmodSync(path, mode & 0o777 | 0o700);
    else if (kind === "file") {
      using file = Deno.openSync(path, { write: true, createNew: true });
      if (entry.size > 0) { for await (const piece of piecesOf(layer)) writeAllSync(file, piece); }
      Deno.chmodSync(path, mode & 0o777 | 0o400);
    } else return;
    lutimesSync(path, Math.max(0, mtime.sec), Math.max(0, mtime.sec));
  }

  /** The folder of a member, with its symlinks followed as if the root were `/`. The root itself has no name. */
  #locate(path: string): { folder: string; name?: string } {
    const names = path.split("/").filter((name) => name !== "" && name !== ".");
    if (names.includes("..")) refuse(path, "its name has .., which could lead out of the image");
    const name = names.pop();
    let folder = this.root;
    for (let links = 0; names.length > 0;) {
      const next = names.shift()!;
      if (next === "" || next === ".") continue;
      if (next === "..") folder = folder === this.root ? folder : dirname(folder);
      else if (!lstat(`${folder}/${next}`)?.isSymlink) folder += `/${next}`;
      else {
        if (++links > SYMLINKS_MAX) refuse(path, "its symlinks form a loop");
        const target = Deno.readLinkSync(`${folder}/${next}`);
        names.unshift(...target.split("/"));
        if (target.startsWith("/")) folder = this.root;
      }
    }
    return { folder, name };
  }

  #removeLower(path: string): void {
    if (this.#fresh.has(path)) this.#removeLowerIn(path);
    else if (lstat(path)) Deno.removeSync(path, { recursive: true });
  }

  #removeLowerIn(folder: string): void {
    if (!lstat(folder)?.isDirectory) return;
    for (const { name } of [...Deno.readDirSync(folder)]) this.#removeLower(`${folder}/${name}`);
  }
}

/** Any other error is thrown: a symlink that was taken for missing would be followed by the kernel. */
function lstat(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound || thrown instanceof Deno.errors.NotADirectory) {
      return undefined;
    }
    throw thrown;
  }
}

function refuse(path: string, reason: string): never {
  throw new NineError("EINVAL", `a layer has ${JSON.stringify(path.slice(0, 200))}, but ${reason}`);
}
