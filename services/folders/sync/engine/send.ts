import { BLOCK_BYTES, SMALL_PATCH_BLOCKS, split } from "../entry.ts";
import type { Source, TreeChange } from "../tree/tree_writer.ts";
import type { Entry } from "../types.ts";
import { attributesFor } from "./attributes.ts";
import type { Base } from "../bases/base_index.ts";
import { Look } from "../pending/marks.ts";
import type { Pass } from "./pass.ts";
import { hashBlocks, type Name, recorded, type Seen } from "./seen.ts";
import { hasCuts } from "../block_hashes.ts";
import { addToSpool, fillPart, listChunks } from "./ingest.ts";
import { LONG_BYTES } from "../pending/long_jobs.ts";

const decoder = new TextDecoder();

/** A change that needs no further read of the folder. `done` records its result. */
export interface Outgoing {
  readonly change: TreeChange;
  done(entry: Entry | undefined): void;
}

interface OutgoingFile extends Outgoing {
  /** The base after the change, without the id, stamp and version that the tree will give. */
  readonly planned: Base;
}

/** Copies the folder's file or symlink into the tree, in place of `remote` if there is one. */
export async function sendFile(pass: Pass, name: Name, local: Seen, remote: Seen | undefined): Promise<void> {
  if (!pass.maySend(name.path)) return;
  const { change, done, planned } = await prepareSend(pass, name, local, remote);
  pass.noteSend({ path: name.path, base: planned });
  if (change.op === "put" && !("link" in change.source) && !("part" in change.source)) {
    return pass.send(change, done);
  }
  done(await pass.sendNow(change));
}

export async function prepareSend(
  pass: Pass,
  { path, base, isAlone }: Name,
  local: Seen,
  remote: Seen | undefined,
): Promise<OutgoingFile> {
  const { index, tree, disk, thin } = pass.options;
  const { attributes: wanted, record } = attributesFor(local, "folder", remote, base);
  const attributes = wanted.mode === remote?.entry.mode
    ? wanted
    : { ...wanted, mode: disk.modeToSend(local.entry) };
  const common = { path, expected: remote?.entry.stamp, attributes };
  const { kind, size } = local.entry;
  let { hashes } = local;
  const folder = recorded(local.entry, local.xattrs, local.isRacy);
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
  const outgoing = (change: TreeChange): OutgoingFile => {
    const planned = baseWith({ ...local.entry, mode: attributes.mode, id: "", stamp: "" });
    return { change, done, planned };
  };
  const put = (source: Source): OutgoingFile => outgoing({ ...common, op: "put", source });
  const link = local.entry.nlink > 1 ? await otherName(pass, path, local) : undefined;
  if (link) return put(link);
  if (kind === "symlink") return put({ target: decoder.decode(local.bytes) });
  const source = isAlone ? thin.sourceOf(disk, path, local.entry) : undefined;
  if (source && size <= LONG_BYTES) {
    const listed = await listChunks(pass, source, local.entry);
    hashes = listed.hashes;
    return put({ chunks: listed.chunks });
  }
  // In place, the patch would also change the file's other names. In a thin folder, the old bytes around it are gone.
  const blocks = local.changed && !source && !await thin.hasRows(path) && remote?.entry.nlink === 1 &&
      remote.hashes === base?.hashes
    ? local.changed
    : undefined;
  const isSmallEdit = blocks
    ? blocks.size <= SMALL_PATCH_BLOCKS
    : remote !== undefined && size <= BLOCK_BYTES;
  const mayBeLong = isAlone && local.entry.nlink === 1;
  // Within the pass, a file that waits for a slow vault would hold up all later edits.
  const waitsForRoom = mayBeLong && !isSmallEdit && size <= LONG_BYTES &&
    (pass.options.jobs.has("send", path) || !await pass.fitsCache(size));
  if (blocks && !waitsForRoom) return outgoing({ ...common, op: "patch", blocks, size });
  const spool = isAlone && size <= LONG_BYTES && !waitsForRoom ? await pass.sharedSpool(size) : undefined;
  if (spool) {
    const added = await addToSpool(pass, spool, path, local.entry, local.bytes);
    if (!local.bytes) hashes = added.hashes;
    return put({ chunks: added.chunks });
  }
  if (local.bytes && !waitsForRoom) return put({ bytes: local.bytes });
  // The part's directory may be among the queued changes.
  await pass.drainSends();
  const fill = (own: Pass) => fillPart(own, path, local.entry, source);
  const inputs = `${local.entry.stamp} ${local.isRacy}`;
  const filled = await (waitsForRoom || mayBeLong && size > LONG_BYTES
    ? pass.long({
      kind: "send",
      path,
      inputs,
      discard: ({ part }: { part: string; hashes: string }) => tree.dropPart(part),
    }, fill)
    : fill(pass));
  hashes = filled.hashes;
  return put({ part: filled.part, size });
}

/** A hard link of the folder's file that the tree has already, with these contents. */
async function otherName(pass: Pass, path: string, { entry, hashes }: Seen): Promise<Source | undefined> {
  const { index, tree, disk } = pass.options;
  await pass.drainSends();
  for (const other of index.pathsOf("folder", entry.id)) {
    const base = other === path ? undefined : index.get(other);
    if (base?.size !== entry.size || disk.find(other)?.id !== entry.id) continue;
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
