import { crc32 } from "node:zlib";
import { decodeDescriptor, type Descriptor, List } from "../../../state/chunks/mod.ts";
import type { DiskSpace } from "../../space/disk_space.ts";
import { EXACT_BYTES, MEDIA } from "../../space/distinct_bytes.ts";
import { needOn, type Shortage, shortageOf } from "../../space/shortage.ts";
import { startOf, unpackEntry } from "./entry.ts";
import type { Entries } from "./parts.ts";

/** Reading a list may fetch its whole pack. The files that are left after this time stay in doubt. */
const READING_MS = 20_000;

export interface RestoreTarget {
  readonly disk: DiskSpace;
  /** A volume stores equal chunks once, and ordinary files do not. */
  readonly isVolume: boolean;
  /** The bytes that an interrupted restore may have left there. */
  begunBytes(): number;
}

/** Whether the entries of a restore point would fill a disk. If their sizes say so, their lists of chunks tell for certain. */
export async function restoreShortage(
  entries: Entries,
  read: (id: Uint8Array) => Promise<Uint8Array | undefined>,
  { disk, isVolume, begunBytes }: RestoreTarget,
): Promise<Shortage | undefined> {
  const bytes = entries.values().reduce((sum, packed) => sum + startOf(packed).size, 0);
  if (bytes <= disk.freeBytes) return undefined;
  const begun = begunBytes();
  const endMs = performance.now() + READING_MS;
  const seen = new Set<number | string>();
  const isFirst = (key: number | string) => seen.size < seen.add(key).size;
  let certain = 0;
  const isOver = () => certain - begun > disk.freeBytes || performance.now() > endMs;

  async function count({ id, depth, size }: Descriptor, isDense = false): Promise<void> {
    if (id === undefined || isOver() || isVolume && !isFirst(crc32(id))) return;
    if (depth === 0 || isDense) {
      certain += size;
      return;
    }
    const packed = await read(id);
    if (packed === undefined) return;
    const list = new List(packed.slice(), size);
    for (let i = 0; i < list.count; i++) {
      await count({ id: list.id(i), depth: depth - 1, size: list.ends[i] - list.start(i) });
    }
  }

  const mayBeCertain = disk.kind === "plain" && bytes - begun > disk.freeBytes;
  for (const [path, packed] of mayBeCertain ? entries : []) {
    const { content, link } = unpackEntry(packed);
    if (content === null || link !== "" && !isFirst(link)) continue;
    await count(decodeDescriptor(content), certain > EXACT_BYTES && MEDIA.test(path));
  }
  return shortageOf([needOn(disk, bytes - begun, certain - begun)]);
}
