import { modeWithMask } from "../../../../lib/rights/mod.ts";
import type { Attributes, Side } from "../types.ts";
import type { Base, Recorded } from "../bases/base_index.ts";
import { Look } from "../pending/marks.ts";
import type { Pass } from "./pass.ts";
import { type Name, recorded, recordedLocal, type Seen, syncedEntry } from "./seen.ts";
import { modeOf } from "../disk/local_file.ts";
import { split } from "../entry.ts";

type Field = keyof Attributes;

/** A directory's time changes with each name in it. */
const FIELDS = {
  file: ["mode", "mtime", "xattrs"],
  symlink: ["mtime"],
  directory: ["mode", "xattrs"],
} as const;

/**
 * Records a name whose contents are equal on both sides, and copies each attribute that one side has changed. Where both
 * have, the tree's wins, except that it reopens nothing.
 */
export async function syncAttributes(
  pass: Pass,
  { path, base }: Name,
  local: Seen,
  remote: Seen,
): Promise<void> {
  const { disk, index, direction, backlog } = pass.options;
  const kind = local.entry.kind as Base["kind"];
  let folder = recordedLocal(local, local.isRacy);
  let tree = recorded(remote.entry, remote.xattrs);
  // A chown, chmod or setfacl changes the stamp, but not the time.
  if (
    base?.folder.stamp && base.folder.stamp !== local.entry.stamp && base.folder.mtime === folder.mtime &&
    base.tree.stamp === tree.stamp
  ) pass.options.rights.changedLocally(path);
  const toFolder: Field[] = [];
  const toTree: Field[] = [];
  const closed = reopenedBits(remote, local, base);
  const mode = modeForFolder(remote, local, base) & ~closed;
  for (const field of FIELDS[kind]) {
    // A chmod may leave an ACL's mask to be narrowed, although the modes look equal.
    if (folder[field] === tree[field] && (field !== "mode" || mode === local.entry.mode)) continue;
    if (base ? tree[field] !== base.tree[field] : direction !== "send-only") toFolder.push(field);
    else if (!base || folder[field] !== base.folder[field]) toTree.push(field);
    else if (field === "mode" && hasNarrowedMask(local, base)) toTree.push(field);
  }
  if (toFolder.length > 0 && await pass.mayReceive(path, "attributes", remote.entry.stamp)) {
    const wanted = pick({ ...remote, entry: { ...remote.entry, mode } }, toFolder);
    // An edit since the file was read must keep its time, which is the only trace of it.
    if (kind !== "directory" && disk.stat(path)?.stamp !== local.entry.stamp) {
      return pass.options.mark(path, Look.TREE);
    }
    const isRefused = !disk.setAttributes(path, local.entry, wanted) && mode !== local.entry.mode;
    if (isRefused) {
      // The base keeps the change pending, so each scan and each change of the file tries again.
      tree = withOld(tree, base?.tree ?? folder, ["mode"]);
      backlog.note(path, "skipped", refusedModeReason(mode), { isFailure: true, isIncoming: true });
    }
    if (!isRefused || toFolder.length > 1) {
      using file = kind === "symlink" ? undefined : disk.open(path);
      const entry = file?.entry ?? disk.stat(path) ?? local.entry;
      // Without a stamp, so that the next pass reads the file and finds any edit that came between.
      folder = recordedLocal({ entry, xattrs: [], ...file?.syncedAttributes() }, true);
      // The next pass then finds the narrower mode, and sends it.
      if (closed) folder = withOld(folder, base!.folder, ["mode"]);
      pass.touched.add(split(path)[0]).add(path);
      pass.options.mark(path, 0);
    }
  } else if (toFolder.length > 0) tree = withOld(tree, base?.tree ?? folder, toFolder);
  const isSameVersion = base?.tree.id === tree.id && base.tree.version === tree.version;
  const next = {
    kind,
    size: local.entry.size,
    hashes: local.hashes!,
    content: isSameVersion ? base.content : undefined,
    replaced: base?.hashes === local.hashes ? base?.replaced : undefined,
    isRead: base?.isRead,
  };
  if (toTree.length > 0 && pass.maySend(path)) {
    const expected = kind === "directory" ? undefined : remote.entry.stamp;
    const attributes = pick(
      { ...local, entry: { ...local.entry, mode: disk.modeToSend(syncedEntry(local)) } },
      toTree,
    );
    return pass.send({ op: "attributes", path, expected, attributes }, (entry) => {
      const now = recorded(entry!, attributes.xattrs ?? remote.xattrs);
      index.set(path, { ...next, folder, tree: tree.stamp === "" ? withOld(now, tree, toFolder) : now });
    });
  }
  if (toTree.length > 0) folder = withOld(folder, base!.folder, toTree);
  index.set(path, { ...next, folder, tree });
}

/** Whether a chmod has narrowed an ACL's mask. That need not change the mode without the ACL, but the tree's may be wider. */
function hasNarrowedMask({ entry, modeWithoutAcl }: Seen, base: Base): boolean {
  return modeWithoutAcl !== undefined && (modeOf(base.folder) & ~entry.mode) !== 0;
}

function refusedModeReason(mode: number): string {
  const octal = mode.toString(8).padStart(3, "0");
  return `Its mode was changed in the volume, but the node may not change it here. Have its owner run chmod ${octal} on it. ` +
    "If the node could not read it then, chown it to the node's user instead, or name it in .lux9ignore";
}

/** The permissions that a chmod in the folder has taken from the group or others, and that a concurrent one in the tree would give back. */
function reopenedBits(remote: Seen, local: Seen, base: Base | undefined): number {
  if (!base || remote.entry.mode === base.tree.mode) return 0;
  return base.folder.mode & ~syncedEntry(local).mode & remote.entry.mode & 0o077;
}

/** The tree's mode as the folder's file gets it. With an ACL, it keeps its mask unless a chmod has changed the group's access. */
function modeForFolder(remote: Seen, { entry, modeWithoutAcl }: Seen, base: Base | undefined): number {
  if (modeWithoutAcl === undefined) return remote.entry.mode;
  const before = base?.folder.mode === modeWithoutAcl ? base.tree.mode : modeWithoutAcl;
  return modeWithMask(entry.mode, before, remote.entry.mode);
}

/** Whether a file's attributes differ from those that one side of its base has. */
export function hasNewAttributes(before: Recorded, { entry, xattrs }: Seen): boolean {
  const now = recorded(entry, xattrs);
  return FIELDS.file.some((field) => now[field] !== before[field]);
}

/**
 * The attributes for new contents that replace `target`'s. Those that the source's side has not changed stay as the
 * target has them. `record` keeps the target's own changes visible, so that the next pass copies them back.
 */
export function attributesFor(
  source: Seen,
  from: Side,
  target: Seen | undefined,
  base: Base | undefined,
): { attributes: Required<Attributes>; record(now: Recorded): Recorded } {
  const isIncoming = from === "tree" && target !== undefined;
  const closed = isIncoming ? reopenedBits(source, target, base) : 0;
  const mode = isIncoming ? modeForFolder(source, target, base) & ~closed : syncedEntry(source).mode;
  const attributes = { mode, mtime: source.entry.mtime, xattrs: source.xattrs };
  if (!target || !base) return { attributes, record: (now) => now };
  const before = base[from === "tree" ? "folder" : "tree"];
  const [ours, theirs] = [source, target].map((seen) => recorded(syncedEntry(seen), seen.xattrs));
  const kept = (["mode", "xattrs"] as const).filter((field) => ours[field] === base[from][field]);
  const unsent = kept.filter((field) => theirs[field] !== before[field]);
  if (closed) unsent.push("mode");
  return {
    attributes: { ...attributes, ...pick(target, kept) },
    record: (now) => unsent.length > 0 ? withOld(now, before, unsent) : now,
  };
}

function pick({ entry: { mode, mtime }, xattrs }: Seen, fields: readonly Field[]): Attributes {
  const all = { mode, mtime, xattrs };
  return Object.fromEntries(fields.map((field) => [field, all[field]]));
}

function withOld(now: Recorded, old: Recorded, fields: readonly Field[]): Recorded {
  return { ...now, ...Object.fromEntries(fields.map((field) => [field, old[field]])), stamp: "" };
}
