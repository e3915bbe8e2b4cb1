import { ApiError, type FileInfo } from "../base/api.ts";
import { isWithin } from "../base/paths.ts";
import { messageOf } from "../parts/controls.ts";
import { download, getFromNode, ignoreStatus } from "./node_calls.ts";
import {
  type Copy,
  type Edit,
  FILE_BYTES_MAX,
  pathsOf,
  type Pin,
  resultOf,
  type Store,
  type Tables,
} from "./store.ts";

const ENTRIES_MAX = 10_000;
const BYTES_MAX = 1_000_000_000;

/** Brings the copies of a pinned folder up to date. It fetches only files that changed, and leaves those with edits alone. */
export async function copyFolder(store: Store, top: string, translators: Pin["translators"]): Promise<void> {
  const isPinned = (tables: Tables) => resultOf<Pin | undefined>(tables.pins.get(top));
  const describe = (change: Partial<Pin>) =>
    store.change(async (tables) => {
      const pin = await isPinned(tables);
      if (pin) tables.pins.put({ ...pin, trouble: undefined, ...change });
    });
  /** False if the folder was unpinned meanwhile. */
  const replace = (path: string, copy?: Copy) =>
    store.change(async (tables) => {
      if (!await isPinned(tables)) return false;
      const edits = await resultOf<Edit[]>(tables.edits.getAll());
      const isEdited = edits.flatMap(pathsOf).some((one) =>
        isWithin(path, one) || !copy && isWithin(one, path)
      );
      if (isEdited) return true;
      if (copy) tables.copies.put(copy);
      else tables.copies.delete(path);
      return true;
    }, "relaxed");

  const known = new Map(
    [await store.copy(top) ?? [], await store.copiesBelow(top)].flat().map((one) => [one.path, one]),
  );
  try {
    const infos = await ignoreStatus([403, 404], walk(top));
    const counts = { files: 0, bytes: 0, missing: 0 };
    for (const info of infos ?? []) {
      const old = known.get(info.path);
      known.delete(info.path);
      const isWanted = info.type === "file" && info.etag !== undefined && info.size <= FILE_BYTES_MAX &&
        counts.bytes + info.size <= BYTES_MAX;
      let copy: Copy | undefined = old;
      if (!old || old.etag !== info.etag || old.mode !== info.mode || isWanted !== (old.blob !== undefined)) {
        copy = { ...info, ...isWanted && await ignoreStatus([403, 404, 422, 500], download(info.path)) };
        if (!await replace(info.path, copy)) return;
      }
      if (info.type === "file") counts[copy!.blob ? "files" : "missing"]++;
      counts.bytes += copy!.blob?.size ?? 0;
    }
    for (const path of known.keys()) await replace(path);
    const error = infos ? undefined : "The folder is gone, or you may not read it";
    await describe({
      ...counts,
      trouble: error,
      ...translators && { translators },
      copiedAt: infos && new Date().toISOString(),
    });
  } catch (thrown) {
    if (thrown instanceof ApiError && [0, 401, 407].includes(thrown.status)) throw thrown;
    await describe({ trouble: messageOf(thrown) });
  }
}

/** A folder and all below it. Links are not followed. */
async function walk(top: string): Promise<FileInfo[]> {
  const infos = [await getFromNode<FileInfo>("stat", { path: top })];
  for (const { path, type } of infos) {
    for (let cursor: string | undefined = type === "directory" ? "0" : undefined; cursor;) {
      const listed: Promise<{ entries: FileInfo[]; next?: string }> = getFromNode("list", { path, cursor });
      const page = await ignoreStatus(path === top ? [] : [403, 404], listed);
      if (infos.push(...page?.entries ?? []) > ENTRIES_MAX) {
        throw new Error(
          `It has more than ${ENTRIES_MAX.toLocaleString()} files and folders: pin a smaller one`,
        );
      }
      cursor = page?.next;
    }
  }
  return infos;
}
