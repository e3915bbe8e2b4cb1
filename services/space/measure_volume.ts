import { namesOf, S } from "../../9p/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { Slice } from "../../lib/async/turns.ts";
import { ignoreErrnoSync } from "../../os/mod.ts";
import { inoAt } from "../../state/store/ino_at.ts";
import type { NodeRow } from "../../state/store/mod.ts";
import type { UsageReport, VolumeStore } from "../../state/volume/mod.ts";
import { textOf } from "../../lib/text/saved_text.ts";
import { IGNORE_FILE, IgnoreRules } from "../folders/sync/ignore/ignore_rules.ts";
import { fileKey, mayBeThin, NO_SIZE, type VolumeSize } from "./volume_size.ts";

export const KEYS_MAX = 50_000;
const KEYED_BYTES_MIN = 64 * 1024;
const NAMES_AT_ONCE = 256;
const RULES_BYTES_MAX = 64 * 1024;
/** Looking for a hole reads all lists of a file at once, so a larger file counts only in `distinctBytes`. */
const SEARCHED_BYTES_MAX = 1024 ** 3;
const LAG_MS = 1000;
/** Raw photos and zip files are missing here, since some of them are stored without compression. */
const COMPRESSED = /\.(jpe?g|heic|avif|webp|png|mp[34]|m4[av]|mkv|webm|flac|ogg|opus|t?gz|xz|zst|bz2)$/i;

/** Walks a directory in the volume's index, in slices. An exact measurement also wakes the volume's Worker. */
export async function measureVolume(
  store: VolumeStore,
  path: string,
  isExact: boolean,
  isTotalEnough = false,
): Promise<VolumeSize> {
  await within(LAG_MS, Promise.resolve(store.lag()));
  const { contentBytes, folderBytes = 0 } = store.index.counts();
  const size = {
    ...NO_SIZE,
    keys: [] as number[],
    // Another copy or a vault gets the contents of thin folders too.
    storedBytes: contentBytes + folderBytes,
    isPartial: store.hasAbsent,
  };
  const ino = inoAt(store.index, path);
  if (ino === undefined || (store.index.node(ino)!.mode & S.IFMT) !== S.IFDIR) return size;
  size.isDirectory = true;
  if (isTotalEnough && !size.isPartial) return size;
  let ignoredBytes = 0;
  await forEachFile(store, ino, (below, file, isIgnored) => {
    if (isIgnored) {
      ignoredBytes += file.size;
      return;
    }
    size.files++;
    size.bytes += file.size;
    if (mayBeThin(below, file.size)) size.thinBytes += file.size;
    if (COMPRESSED.test(below)) size.compressedBytes += file.size;
    if (!isExact) return;
    size.denseBytes += bytesBeforeHole(store, file) / (file.nlink || 1);
    if (file.size < KEYED_BYTES_MIN || size.keys.length === KEYS_MAX) return;
    size.keys.push(fileKey(below, file.size));
    size.keyedBytes += file.size;
  });
  if (isExact) {
    const { current, inFolders = 0 } = await store.report("usage", namesOf(path)) as UsageReport;
    size.distinctBytes = Math.min(size.bytes, Math.max(0, current + inFolders - ignoredBytes));
    size.denseBytes = Math.max(size.denseBytes, size.distinctBytes);
  }
  return size;
}

interface Directory {
  readonly ino: number;
  readonly path: string;
  readonly isIgnored: boolean;
  /** Those of the directories above. */
  readonly rules?: IgnoreRules;
}

async function forEachFile(
  store: VolumeStore,
  top: number,
  visit: (below: string, file: NodeRow, isIgnored: boolean) => void,
): Promise<void> {
  const slice = new Slice();
  const pending: Directory[] = [{ ino: top, path: "", isIgnored: false }];
  for (let dir = pending.pop(); dir !== undefined; dir = pending.pop()) {
    const rules = rulesOf(store, dir);
    for (let after = 0;;) {
      const page = store.index.list(dir.ino, after, NAMES_AT_ONCE);
      for (const { name, ino, node } of page) {
        const path = dir.path === "" ? name : `${dir.path}/${name}`;
        const type = node.mode & S.IFMT;
        const isIgnored = dir.isIgnored || rules?.ignores(path, type === S.IFDIR) === true;
        if (type === S.IFDIR) pending.push({ ino, path, isIgnored, rules });
        else if (type === S.IFREG) visit(path, node, isIgnored);
        await slice.yieldIfDue();
      }
      if (page.length < NAMES_AT_ONCE) break;
      after = page[page.length - 1].eid;
    }
    await slice.yieldIfDue();
  }
}

/** Rules that cannot be read might ignore anything. */
function rulesOf(store: VolumeStore, { ino, path, rules }: Directory): IgnoreRules | undefined {
  const edge = store.index.edge(ino, IGNORE_FILE);
  const { content, size = 0 } = edge && store.index.node(edge.ino) || {};
  if (!content) return rules;
  const text = size > RULES_BYTES_MAX ? undefined : ignoreErrnoSync(["EIO"], () => {
    const bytes = new Uint8Array(size);
    store.openContent(content).read(0, bytes);
    return textOf(bytes)?.text;
  });
  return new IgnoreRules(text ?? "*", path, rules);
}

function bytesBeforeHole(store: VolumeStore, { content, size }: NodeRow): number {
  if (content === null || size > SEARCHED_BYTES_MAX) return 0;
  return ignoreErrnoSync(["EIO"], () => store.openContent(content).seek("hole", 0)) ?? 0;
}
