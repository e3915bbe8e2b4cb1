import type { ChunkSource, SpoolWriter } from "../../../../../state/ingest/mod.ts";
import { BLOCK_BYTES, split } from "../../entry.ts";
import type { Source, TreeChange } from "../../tree/tree_writer.ts";
import type { Entry } from "../../types.ts";
import { isGrowing } from "./growing_files.ts";
import { attributesFor } from "../attributes.ts";
import type { Base } from "../../bases/base_index.ts";
import type { SendNote } from "../../bases/send_notes.ts";
import { Look } from "../../pending/marks.ts";
import type { Pass } from "../pass.ts";
import { hashBlocks, type Name, recorded, recordedLocal, type Seen, syncedEntry } from "../seen.ts";
import { hasCuts } from "../../block_hashes.ts";
import { addToSpool, fillPart, listChunks } from "./ingest.ts";
import { chooseSendMethod, type SendMethod } from "./send_method.ts";

const decoder = new TextDecoder();

/** A change that needs no further read of the folder. `done` records its result. */
export interface Outgoing {
  readonly change: TreeChange;
  /** Its base lacks the id, stamp and version that the tree will give. */
  readonly note: SendNote;
  done(entry: Entry | undefined): void;
}

/** Contents that have been read already: a filled temporary file in the tree, or the blocks that differ from the base. */
export type ReadContents = { readonly part: string } | { readonly blocks: ReadonlyMap<number, Uint8Array> };

/** Copies the folder's file or symlink into the tree, in place of `remote` if there is one. */
export async function sendFile(
  pass: Pass,
  name: Name,
  local: Seen,
  remote: Seen | undefined,
  read?: ReadContents,
): Promise<void> {
  if (!pass.maySend(name.path)) return;
  // Before `prepareSend`, after which the change must be queued without a pause.
  const growing = await isGrowing(pass, name, local) ? local.entry : undefined;
  const { change: unmarked, done, note } = await prepareSend(pass, name, local, remote, read);
  const change = growing ? { ...unmarked, growing } : unmarked;
  pass.noteSend(note);
  if (change.op === "put" && !("link" in change.source) && !("part" in change.source)) {
    return pass.send(change, done);
  }
  done(await pass.sendNow(change));
}

/** Reads the file as far as `chooseSendMethod` requires, and returns the change that puts it into the tree. */
export async function prepareSend(
  pass: Pass,
  name: Name,
  local: Seen,
  remote: Seen | undefined,
  read?: ReadContents,
): Promise<Outgoing> {
  const { path, base } = name;
  const { index, disk } = pass.options;
  const { attributes: wanted, record } = attributesFor(local, "folder", remote, base);
  const attributes = wanted.mode === remote?.entry.mode
    ? wanted
    : { ...wanted, mode: disk.modeToSend(syncedEntry(local)) };
  const common = { path, expected: remote?.entry.stamp, attributes };
  const { kind, size } = local.entry;
  let { hashes } = local;
  const folder = recordedLocal(local, local.isRacy);
  const baseWith = (entry: Entry): Base => {
    const now = record(recorded(entry, attributes.xattrs));
    return { kind: kind as Base["kind"], size, hashes: hashes!, folder, tree: now };
  };
  const done = (entry: Entry | undefined) => {
    const next = baseWith(entry!);
    index.set(path, next);
    if (next.tree.stamp === "") pass.options.mark(path, Look.TREE);
    if (size > BLOCK_BYTES && entry!.stamp !== "") pass.largeSent.set(path, entry!);
  };
  const outgoing = (change: TreeChange): Outgoing => {
    const planned = baseWith({ ...local.entry, mode: attributes.mode, id: "", stamp: "" });
    return { change, done, note: { path, base: planned, ...change.op === "patch" && { isPatch: true } } };
  };
  const put = (source: Source): Outgoing => outgoing({ ...common, op: "put", source });
  if (read && "part" in read) return put({ part: read.part, size });
  if (read) return outgoing({ ...common, op: "patch", blocks: read.blocks, size });
  const method = await methodFor(pass, name, local, remote);
  switch (method.kind) {
    case "hard link":
      return put(method.link);
    case "symlink":
      return put({ target: decoder.decode(local.bytes) });
    case "chunk list": {
      const listed = await listChunks(pass, method.thinSource, local.entry);
      hashes = listed.hashes;
      return put({ chunks: listed.chunks });
    }
    case "patch":
      return outgoing({ ...common, op: "patch", blocks: local.changed!, size });
    case "shared spool": {
      const added = await addToSpool(pass, method.spool, path, local.entry, local.bytes);
      if (!local.bytes) hashes = added.hashes;
      return put({ chunks: added.chunks });
    }
    case "inline":
      return put({ bytes: local.bytes! });
    case "temporary file": {
      const filled = await fillTemporaryFile(pass, path, local, method);
      hashes = filled.hashes;
      return put({ part: filled.part, size });
    }
  }
}

function methodFor(
  pass: Pass,
  { path, base, isAlone = false }: Name,
  local: Seen,
  remote: Seen | undefined,
): Promise<SendMethod<Source, ChunkSource, SpoolWriter>> {
  const { disk, thin, jobs } = pass.options;
  const { kind, size, nlink } = local.entry;
  return chooseSendMethod({
    isSymlink: kind === "symlink",
    size,
    nlink,
    isAlone,
    isInMemory: local.bytes !== undefined,
    changedBlocks: local.changed?.size,
    replaced: remote && { nlink: remote.entry.nlink, equalsBase: remote.hashes === base?.hashes },
  }, {
    linkInTree: () => otherName(pass, path, local),
    thinSource: () => thin.sourceOf(disk, path, local.entry),
    hasThinContents: () => thin.hasRows(path),
    hasLongJob: () => jobs.has("send", path),
    fitsCache: () => pass.fitsCache(size),
    sharedSpool: () => pass.sharedSpool(size),
  });
}

/** As a long job, this throws Unfinished until the file is filled. */
async function fillTemporaryFile(
  pass: Pass,
  path: string,
  { entry, isRacy }: Seen,
  { thinSource, isLongJob }: { thinSource: ChunkSource | undefined; isLongJob: boolean },
): Promise<{ part: string; hashes: string }> {
  // The file's directory may be among the queued changes.
  await pass.drainSends();
  const fill = (own: Pass) => fillPart(own, path, entry, thinSource);
  if (!isLongJob) return await fill(pass);
  return await pass.long({
    kind: "send",
    path,
    inputs: `${entry.stamp} ${isRacy}`,
    discard: ({ part }: { part: string; hashes: string }) => pass.options.tree.dropPart(part),
  }, fill);
}

/** A hard link of the folder's file that the tree has already, with these contents. */
async function otherName(pass: Pass, path: string, { entry, hashes }: Seen): Promise<Source | undefined> {
  const { index, tree, disk } = pass.options;
  await pass.drainSends();
  for (const other of index.pathsOf("folder", entry.id)) {
    const base = other === path ? undefined : index.get(other);
    if (base?.size !== entry.size) continue;
    // A name that is gone counts too, since its rename may be followed only later in the pass.
    const now = disk.find(other);
    if (now !== undefined && now.id !== entry.id) continue;
    const mayBeEqual = base.folder.mtime === entry.mtime && (hasCuts(hashes) || hasCuts(base.hashes));
    if (
      base.hashes !== hashes &&
      !(mayBeEqual && (await hashBlocks(pass, path, entry, base.hashes)).hashes === base.hashes)
    ) continue;
    const [dir, name] = split(other);
    // Without the other name, the contents are sent as a file of their own.
    const [found] = await tree.stat(dir, [name]).catch(() => []);
    if (found?.id === base.tree.id && found.version === base.tree.version) {
      return { link: other, stamp: found.stamp };
    }
  }
}
