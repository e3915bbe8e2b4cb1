import type { Attributes, Side } from "../types.ts";
import type { Base, Recorded } from "../bases/base_index.ts";
import { Look } from "../pending/marks.ts";
import type { Pass } from "./pass.ts";
import { type Name, recorded, type Seen } from "./seen.ts";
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
 * have, the tree's wins.
 */
export async function syncAttributes(
  pass: Pass,
  { path, base }: Name,
  local: Seen,
  remote: Seen,
): Promise<void> {
  const { disk, index, direction } = pass.options;
  const kind = local.entry.kind as Base["kind"];
  let folder = recorded(local.entry, local.xattrs, local.isRacy);
  let tree = recorded(remote.entry, remote.xattrs);
  // A chown, chmod or setfacl changes the stamp, but not the time.
  if (
    base?.folder.stamp && base.folder.stamp !== local.entry.stamp && base.folder.mtime === folder.mtime &&
    base.tree.stamp === tree.stamp
  ) pass.options.rights.changedLocally(path);
  const toFolder: Field[] = [];
  const toTree: Field[] = [];
  for (const field of FIELDS[kind]) {
    if (folder[field] === tree[field]) continue;
    if (base ? tree[field] !== base.tree[field] : direction !== "send-only") toFolder.push(field);
    else if (!base || folder[field] !== base.folder[field]) toTree.push(field);
  }
  if (toFolder.length > 0 && await pass.mayReceive(path, "attributes", remote.entry.stamp)) {
    const wanted = pick(remote, toFolder);
    // An edit since the file was read must keep its time, which is the only trace of it.
    if (kind !== "directory" && disk.stat(path)?.stamp !== local.entry.stamp) {
      return pass.options.mark(path, Look.TREE);
    }
    disk.setAttributes(path, local.entry, wanted);
    using file = kind === "symlink" ? undefined : disk.open(path);
    // Without a stamp, so that the next pass reads the file and finds any edit that came between.
    folder = recorded(file?.entry ?? disk.stat(path) ?? local.entry, file?.xattrs() ?? [], true);
    pass.touched.add(split(path)[0]).add(path);
    pass.options.mark(path, 0);
  } else if (toFolder.length > 0) tree = withOld(tree, base?.tree ?? folder, toFolder);
  const isSameVersion = base?.tree.id === tree.id && base.tree.version === tree.version;
  const next = {
    kind,
    size: local.entry.size,
    hashes: local.hashes!,
    content: isSameVersion ? base.content : undefined,
    replaced: base?.hashes === local.hashes ? base?.replaced : undefined,
  };
  if (toTree.length > 0 && pass.maySend(path)) {
    const expected = kind === "directory" ? undefined : remote.entry.stamp;
    const attributes = pick(
      { ...local, entry: { ...local.entry, mode: disk.modeToSend(local.entry) } },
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
  const attributes = { mode: source.entry.mode, mtime: source.entry.mtime, xattrs: source.xattrs };
  if (!target || !base) return { attributes, record: (now) => now };
  const before = base[from === "tree" ? "folder" : "tree"];
  const [ours, theirs] = [source, target].map(({ entry, xattrs }) => recorded(entry, xattrs));
  const kept = (["mode", "xattrs"] as const).filter((field) => ours[field] === base[from][field]);
  const unsent = kept.filter((field) => theirs[field] !== before[field]);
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
