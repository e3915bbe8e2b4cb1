import { BLOCK_BYTES, blockCount, changedMeanwhile, hashOf, isHashOfZeros, split } from "../entry.ts";
import type { Source, TreeChange } from "../tree/tree_writer.ts";
import type { Entry } from "../types.ts";
import { attributesFor } from "./attributes.ts";
import type { Base } from "./base_index.ts";
import { Look } from "./marks.ts";
import type { Pass } from "./pass.ts";
import { type Name, recorded, type Seen } from "./seen.ts";

const decoder = new TextDecoder();

/** A change that needs no further read of the folder. `done` records its result. */
export interface Outgoing {
  readonly change: TreeChange;
  done(entry: Entry | undefined): void;
}

/** Copies the folder's file or symlink into the tree, in place of `remote` if there is one. */
export async function sendFile(pass: Pass, name: Name, local: Seen, remote: Seen | undefined): Promise<void> {
  if (!pass.maySend(name.path)) return;
  const { change, done } = await prepareSend(pass, name, local, remote);
  if (local.bytes && change.op === "put" && !("link" in change.source)) return pass.send(change, done);
  done(await pass.sendNow(change));
}

export async function prepareSend(
  pass: Pass,
  { path, base }: Name,
  local: Seen,
  remote: Seen | undefined,
): Promise<Outgoing> {
  const { index } = pass.options;
  const { attributes, record } = attributesFor(local, "folder", remote, base);
  const common = { path, expected: remote?.entry.stamp, attributes };
  const { kind, size } = local.entry;
  let { hashes } = local;
  const done = (entry: Entry | undefined) => {
    const folder = recorded(local.entry, local.xattrs, local.isRacy);
    const now = record(recorded(entry!, attributes.xattrs));
    index.set(path, { kind: kind as Base["kind"], size, hashes: hashes!, folder, tree: now });
    if (now.stamp === "") pass.options.mark(path, Look.TREE);
  };
  const link = local.entry.nlink > 1 ? await otherName(pass, path, local) : undefined;
  if (link) return { change: { ...common, op: "put", source: link }, done };
  if (local.bytes) {
    const source = kind === "symlink" ? { target: decoder.decode(local.bytes) } : { bytes: local.bytes };
    return { change: { ...common, op: "put", source }, done };
  }
  let change: TreeChange;
  // In place, the patch would also change the file's other names.
  if (local.changed && remote?.entry.nlink === 1 && remote.hashes === base?.hashes) {
    change = { ...common, op: "patch", blocks: local.changed, size };
  } else {
    hashes = await streamPart(pass, path, local.entry);
    change = { ...common, op: "put", source: { isPart: true, size } };
  }
  return {
    change,
    done(entry) {
      done(entry);
      if (entry!.stamp !== "") pass.largeSent.set(path, entry!);
    },
  };
}

/** Fills a temporary file in the tree, and returns the hashes. Blocks of zeros become holes. */
async function streamPart(pass: Pass, path: string, entry: Entry): Promise<string> {
  const { disk, tree } = pass.options;
  await pass.drainSends();
  using file = disk.open(path);
  await tree.beginPart(path);
  let hashes = "";
  let writing: Promise<Uint8Array<ArrayBuffer>> | undefined;
  let spare: Uint8Array<ArrayBuffer> | undefined;
  try {
    for (let block = 0; block < blockCount(entry.size); block++) {
      const bytes = file.readBlock(block, entry.size, spare);
      if (file.stat().stamp !== entry.stamp) throw changedMeanwhile(path);
      const hash = hashOf(bytes);
      hashes += hash;
      spare = await writing;
      writing = bytes.length === BLOCK_BYTES && isHashOfZeros(hash)
        ? undefined
        : tree.writePart(block, bytes);
      writing?.catch(() => {});
      await pass.breathe();
    }
    await writing;
    await tree.endPart(path);
    return hashes;
  } catch (thrown) {
    await writing?.catch(() => {});
    await tree.dropParts();
    throw thrown;
  }
}

/** A hard link of the folder's file that the tree has already, with these contents. */
async function otherName(pass: Pass, path: string, { entry, hashes }: Seen): Promise<Source | undefined> {
  const { index, tree, disk } = pass.options;
  await pass.drainSends();
  for (const other of index.pathsOf("folder", entry.id)) {
    const base = other === path ? undefined : index.get(other);
    if (!base || base.hashes !== hashes || disk.find(other)?.id !== entry.id) continue;
    const [dir, name] = split(other);
    const [found] = await tree.stat(dir, [name]).catch(() => []);
    if (found?.id === base.tree.id && found.version === base.tree.version) {
      return { link: other, stamp: found.stamp };
    }
  }
}
