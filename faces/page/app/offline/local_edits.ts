/** Changes of pinned folders while the node is away. Each changes the copies and notes its edit in one transaction. */
import { ApiError } from "../base/api.ts";
import { isWithin, nameOf, parentOf } from "../base/paths.ts";
import { below, type Copy, type Edit, resultOf, type Tables } from "./store.ts";

const NAME_BYTES_MAX = 255;

export interface Write {
  readonly blob: Blob;
  /** The version that it replaces. Absent for a new file. */
  readonly etag?: string;
  readonly modified: string;
}

export async function write(tables: Tables, path: string, { blob, etag, modified }: Write): Promise<Copy> {
  const old = await copyAt(tables, path);
  if (old?.etag !== etag || old && old.type !== "file") {
    throw new ApiError(412, etag ? `${path} has changed: read it again` : `${path} exists already`);
  }
  if (old && !(old.mode & 0o222)) throw new ApiError(403, `${path} is read-only`);
  await checkPlace(tables, path);
  const id = crypto.randomUUID().replaceAll("-", "");
  const copy: Copy = {
    path,
    name: nameOf(path),
    type: "file",
    mode: old?.mode ?? 0o644,
    size: blob.size,
    modified,
    etag: `"offline-${id}"`,
    blob,
  };
  // Saves that follow each other are one edit, and so make one conflict at most. It gets a new key, since the old one may be on its way.
  const edits: Edit[] = await resultOf(tables.edits.getAll());
  const last = edits.findLast((edit) => edit.path === path || edit.kind === "move");
  // An edit outlasts its copy when the session ends. A new file of that name must not replace it.
  const earlier = old && last?.kind === "write" ? last : undefined;
  if (earlier) tables.edits.delete(earlier.key!);
  note(tables, { kind: "write", path, blob, modified, id, base: earlier ? earlier.base : old });
  tables.copies.put(copy);
  return copy;
}

export async function mkdir(tables: Tables, path: string, mayExist = false): Promise<Copy> {
  const old = await copyAt(tables, path);
  if (old?.type === "directory" && mayExist) return old;
  if (old) throw new ApiError(409, `${path} exists already`);
  await checkPlace(tables, path);
  const modified = new Date().toISOString();
  const copy: Copy = { path, name: nameOf(path), type: "directory", size: 0, mode: 0o755, modified };
  note(tables, { kind: "mkdir", path });
  tables.copies.put(copy);
  return copy;
}

/** Each file is an edit of its own, so that the node keeps the files that somebody changed or added meanwhile. */
export async function remove(tables: Tables, path: string): Promise<void> {
  for (const base of (await treeAt(tables, path)).reverse()) {
    // The API follows links, so it could not tell later whether this one is still the same.
    if (base.type === "symlink") {
      throw new ApiError(400, `${base.path} is a symbolic link: delete it when the node is back`);
    }
    note(tables, { kind: "remove", path: base.path, base });
    tables.copies.delete(base.path);
  }
}

export async function transfer(
  tables: Tables,
  verb: "move" | "copy",
  { from, to, overwrite }: { from: string; to: string; overwrite?: boolean },
): Promise<Copy> {
  if (isWithin(to, from) || isWithin(from, to)) {
    throw new ApiError(400, `${from} and ${to} are the same, or one is inside the other`);
  }
  const sources = await treeAt(tables, from);
  await checkPlace(tables, to);
  if (await copyAt(tables, to)) {
    if (!overwrite) throw new ApiError(409, `${to} exists already`);
    await remove(tables, to);
  }
  if (verb === "move") note(tables, { kind: "move", path: from, to });
  for (const source of sources) {
    const path = to + source.path.slice(from.length);
    if (verb === "move") {
      tables.copies.delete(source.path);
      tables.copies.put({ ...source, path, name: nameOf(path) });
    } else if (source.type === "directory") await mkdir(tables, path);
    else await write(tables, path, { blob: contentsOf(source), modified: source.modified });
  }
  return (await copyAt(tables, to))!;
}

export function contentsOf({ path, blob }: Copy): Blob {
  if (blob) return blob;
  throw new ApiError(0, `The node cannot be reached, and this device does not have the contents of ${path}`);
}

function note({ edits }: Tables, edit: Edit): void {
  edits.add(edit);
}

function copyAt({ copies }: Tables, path: string): Promise<Copy | undefined> {
  return resultOf(copies.get(path));
}

/** A file, or a folder and all below it, parents first. */
async function treeAt(tables: Tables, path: string): Promise<Copy[]> {
  const top = await copyAt(tables, path);
  if (!top) throw new ApiError(404, `${path} does not exist`);
  return [top, ...await resultOf<Copy[]>(tables.copies.getAll(below(path)))];
}

async function checkPlace(tables: Tables, path: string): Promise<void> {
  if (new TextEncoder().encode(nameOf(path)).length > NAME_BYTES_MAX) {
    throw new ApiError(400, `A name has at most ${NAME_BYTES_MAX} bytes`);
  }
  if ((await copyAt(tables, parentOf(path)))?.type !== "directory") {
    throw new ApiError(404, `There is no folder ${parentOf(path)}`);
  }
}
