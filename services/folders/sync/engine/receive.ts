import { AT, c } from "../../../../os/libc/mod.ts";
import { EMPTY } from "../../../../servers/host/libc/mod.ts";
import { Errno, errnoOf } from "../../../../os/mod.ts";
import { attempt } from "../disk/disk.ts";
import { type LocalFile, racyMs } from "../disk/local_file.ts";
import { BLOCK_BYTES, blockCount, changedMeanwhile, hashAt, hashOf, isHashOfZeros, split } from "../entry.ts";
import type { Attributes, Entry, Xattrs } from "../types.ts";
import { attributesFor } from "./attributes.ts";
import type { Base } from "./base_index.ts";
import { Look } from "./marks.ts";
import type { Pass, Staged } from "./pass.ts";
import { UnfitName } from "./backlog.ts";
import { isSteady, type Name, recorded, sameBlocks, type Seen } from "./seen.ts";

/** A file under its temporary name. */
interface Written {
  readonly entry: Entry;
  readonly xattrs: Xattrs;
  readonly hashes: string;
  readonly content?: string;
}

const WRITEBACK_BLOCKS = 16;
const decoder = new TextDecoder();

/** Copies the tree's file or symlink into the folder, in place of `local` if there is one, which has the base's contents. */
export async function receiveFile(
  pass: Pass,
  name: Name,
  remote: Seen,
  local: Seen | undefined,
): Promise<void> {
  if (!await pass.mayReceive(name.path, "write", remote.entry.stamp)) return;
  if (local && !isSteady(pass, name.path, local)) return;
  pass.stage(await stageFile(pass, name, remote, local), remote.entry.size);
}

/** Writes the tree's file under a temporary name. */
export async function stageFile(
  pass: Pass,
  name: Name,
  remote: Seen,
  local: Seen | undefined,
): Promise<Staged> {
  const { path, base } = name;
  const { disk, index, replacer, backlog } = pass.options;
  const { attributes, record } = attributesFor(remote, "tree", local, base);
  const staged = replacer.stage(path);
  let written: Written;
  try {
    written = (remote.entry.nlink > 1 ? await linkOtherName(pass, path, staged, remote) : undefined) ??
      await write(pass, name, staged, remote, local, attributes);
  } catch (thrown) {
    replacer.discard(disk, staged);
    throw thrown;
  }
  const { entry, xattrs, hashes, content } = written;
  function place(): void {
    named(pass, path, entry.id, () => replacer.place(disk, staged, entry, path, local?.entry));
    pass.touched.add(split(path)[0]);
    const now = attempt(() => disk.stat(path));
    const isOurs = now?.id === entry.id && now.mode === entry.mode && now.size === entry.size &&
      now.mtime === entry.mtime;
    const folder = record(recorded(isOurs ? now : entry, xattrs, !isOurs || racyMs(entry) > 0));
    const kind = entry.kind as Base["kind"];
    index.set(path, {
      kind,
      size: entry.size,
      hashes,
      content,
      folder,
      tree: recorded(remote.entry, remote.xattrs),
    });
    if (folder.stamp === "") backlog.postpone(path, racyMs(entry));
  }
  return { path, staged, place };
}

/** Runs `give`, which gives the file `id` its name, and explains why a file system may refuse that. */
export function named(pass: Pass, path: string, id: string | undefined, give: () => void): void {
  const { disk } = pass.options;
  const [dir, name] = split(path);
  const refusal = (why: string) => new UnfitName(why);
  try {
    give();
  } catch (thrown) {
    const errno = errnoOf(thrown);
    if (errno === Errno.EEXIST && !disk.list(dir).has(name)) {
      throw refusal("it takes it for another one in the folder");
    }
    if (errno === Errno.ENAMETOOLONG) throw refusal("it is too long");
    // exfat-fuse refuses these characters with ENOENT.
    const isForbidden = errno === Errno.EINVAL || errno === Errno.EILSEQ ||
      errno === Errno.ENOENT && !disk.keepsNames && /[\p{Cc}\\:*?"<>|]/u.test(name);
    throw isForbidden ? refusal("it has a forbidden character") : thrown;
  }
  // FAT drops dots at the end. The shorter name would look like a rename by the user.
  if (disk.keepsNames || disk.list(dir).has(name)) return;
  const made = disk.stat(path);
  if (made === undefined || id !== undefined && made.id !== id) return;
  disk.remove(path, made.kind === "directory");
  throw refusal("it would change it");
}

async function write(
  pass: Pass,
  name: Name,
  staged: string,
  remote: Seen,
  local: Seen | undefined,
  attributes: Required<Attributes>,
): Promise<Written> {
  const { disk } = pass.options;
  const { bytes, entry: { kind, size } } = remote;
  if (kind === "symlink") {
    disk.symlink(staged, decoder.decode(bytes));
    disk.inheritOwner(staged);
    disk.setAttributes(staged, remote.entry, attributes);
    const entry = disk.stat(staged);
    if (entry === undefined) throw changedMeanwhile(name.path);
    return { entry, xattrs: [], hashes: remote.hashes! };
  }
  if (bytes) pass.reserve(size);
  using old = local && disk.open(name.path);
  using file = disk.create(staged);
  if (old) c.fchownat(file.fd, EMPTY, old.owner.uid, old.owner.gid, AT.EMPTY_PATH);
  else disk.inheritOwner(staged);
  if (bytes) file.writeBlock(0, bytes);
  const copied = bytes ? { hashes: remote.hashes! } : await writeBlocks(pass, name, remote.entry, file, old);
  const hasXattrs = attributes.xattrs.length > 0;
  file.setAttributes({ ...attributes, xattrs: hasXattrs ? attributes.xattrs : undefined });
  return { ...copied, entry: file.stat(), xattrs: hasXattrs ? file.xattrs() : [] };
}

/** Takes unchanged blocks from the old file, and the others from the tree. */
async function writeBlocks(
  pass: Pass,
  { path, base }: Name,
  entry: Entry,
  file: LocalFile,
  old: LocalFile | undefined,
): Promise<Pick<Written, "hashes" | "content">> {
  const { size } = entry;
  const count = blockCount(size);
  const { content, same } = await sameBlocks(pass, old && base, entry);
  // With reflinks only the changed blocks need room, so the old file's are checked as they are copied.
  pass.reserve(size - same.reduce((sum, one) => sum + one, 0) * BLOCK_BYTES);
  file.truncate(size);
  let hashes = "";
  let ahead: { block: number; bytes: Promise<Uint8Array> } | undefined;
  let spare: Uint8Array | undefined;
  const fetch = (block: number) => {
    const bytes = pass.options.tree.readBlock(path, entry, block, spare);
    spare = undefined;
    bytes.catch(() => {});
    return { block, bytes };
  };
  for (let block = 0; block < count; block++) {
    const start = block * BLOCK_BYTES;
    let hash = same[block] ? hashAt(base!.hashes, block) : undefined;
    if (hash !== undefined && !isHashOfZeros(hash)) {
      if (block % WRITEBACK_BLOCKS === 0 && pass.options.disk.room() < 0) {
        pass.reserve(BLOCK_BYTES * WRITEBACK_BLOCKS);
      }
      if (!file.copyFrom(old!, start, Math.min(BLOCK_BYTES, size - start))) hash = undefined;
    }
    if (hash === undefined) {
      const wanted = ahead?.block === block ? ahead : fetch(block);
      ahead = block + 1 < count && !same[block + 1] ? fetch(block + 1) : undefined;
      const bytes = await wanted.bytes;
      hash = hashOf(bytes);
      if (!isHashOfZeros(hash)) file.writeBlock(block, bytes);
      spare = bytes;
    }
    hashes += hash;
    if ((block + 1) % WRITEBACK_BLOCKS === 0) {
      file.startWriteback(start - (WRITEBACK_BLOCKS - 1) * BLOCK_BYTES, WRITEBACK_BLOCKS * BLOCK_BYTES);
    }
    await pass.breathe();
  }
  return { hashes, content };
}

/** Links to another name of the tree's file, if the folder has one with these contents. */
async function linkOtherName(
  pass: Pass,
  path: string,
  staged: string,
  remote: Seen,
): Promise<Written | undefined> {
  const { index, disk } = pass.options;
  await pass.drainStaged();
  for (const other of index.pathsOf("tree", remote.entry.id)) {
    const base = other === path ? undefined : index.get(other);
    if (base?.kind !== "file" || base.tree.version !== remote.entry.version) continue;
    const isAsBefore = (now: Entry | undefined): now is Entry =>
      now?.id === base.folder.id && now.size === base.size && now.mtime === base.folder.mtime;
    const before = disk.find(other);
    if (!isAsBefore(before) || base.folder.stamp !== "" && before.stamp !== base.folder.stamp) continue;
    // A rename onto another name of the same file would do nothing.
    if (disk.stat(path)?.id === before.id || !attempt(() => (disk.link(other, staged), true))) continue;
    using file = disk.open(staged);
    if (!isAsBefore(file.entry)) throw changedMeanwhile(path);
    // The link has changed the other name's stamp.
    pass.options.mark(other, Look.TREE);
    return { entry: file.entry, xattrs: file.xattrs(), hashes: base.hashes, content: base.content };
  }
}
