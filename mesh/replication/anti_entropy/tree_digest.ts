import { createHash } from "node:crypto";
import { S } from "../../../9p/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";

const ROOT_INO = 1;
const NAMES_AT_ONCE = 1000;

export interface TreeDigest {
  /** The replica's heads. */
  readonly has: string;
  /** The digest of the whole tree at these heads. Honest replicas with equal heads have equal digests. */
  readonly tree: string;
}

/** Hashes the current tree, without blocking clients. */
export async function treeDigest({ index }: VolumeStore): Promise<TreeDigest> {
  const has = index.heads();
  const seq = index.seq;
  const past = index.past;
  const hash = createHash("sha256");
  const slice = new Slice();
  /** Inode numbers differ between replicas, so a hard-linked file is identified by its first place in the walk. */
  const seen = new Map<number, number>();

  async function directory(ino: number): Promise<void> {
    const names: { readonly name: string; readonly ino: number }[] = [];
    for (let eid = 0;;) {
      const page = past.list(ino, seq, eid, NAMES_AT_ONCE);
      names.push(...page);
      await slice.yieldIfDue();
      if (page.length < NAMES_AT_ONCE) break;
      eid = page[page.length - 1].eid;
    }
    hash.update(`${names.length}/`);
    for (const entry of names.sort((a, b) => a.name < b.name ? -1 : 1)) {
      await slice.yieldIfDue();
      text(entry.name);
      if (file(entry.ino)) await directory(entry.ino);
    }
  }

  /** Hashes a node. Returns true for a directory that is visited for the first time. */
  function file(ino: number): boolean {
    const before = seen.get(ino);
    hash.update(`${before ?? seen.size} `);
    if (before !== undefined) return false;
    seen.set(ino, seen.size);
    const row = past.node(ino, seq);
    if (row === undefined) return false;
    const { mode, uid, gid, flags, size, target, rdev, mtime, content } = row;
    text(JSON.stringify([mode, uid, gid, flags, size, target, rdev, mtime.sec, mtime.nsec]));
    hash.update(content ?? "").update("/");
    for (const [name, value] of [...past.xattrs(ino, seq)].sort(([a], [b]) => a < b ? -1 : 1)) {
      text(name);
      hash.update(`${value.byteLength} `).update(value);
    }
    return (mode & S.IFMT) === S.IFDIR;
  }

  function text(value: string): void {
    hash.update(`${value.length} ${value}`);
  }

  file(ROOT_INO);
  await directory(ROOT_INO);
  return { has, tree: hash.digest("hex") };
}
