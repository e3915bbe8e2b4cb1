import { S } from "../../../9p/mod.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { joinPath } from "../../../os/mod.ts";
import type { Files } from "../files/mod.ts";
import { journalSuffixes, type Plan } from "./apply.ts";
import { create } from "./restore.ts";

/** The node restores fewer names than this quickly enough. */
const NAMES_MIN = 20;
const FILE_BYTES_MAX = 16 << 20;
const FILES_AT_ONCE = 8;

/**
 * Speeds up the owner's restore of many files whose folders still exist. The node would stop the whole volume once for each, so
 * those that lose nothing by it are copied first. `applyInNode` then restores whatever is still missing.
 */
export async function copyLooseFiles(files: Files, plans: readonly Plan[]): Promise<void> {
  const sources = new Map<string, string>();
  for (const { past, changes } of plans.filter(({ isExact }) => !isExact)) {
    for (const { action, below, source } of changes) {
      if (action === "create" && source.moment) sources.set(past.path + below, source.path + below);
    }
  }
  const loose = [...sources].filter(([path]) => !sources.has(joinPath(path, "..")));
  if (loose.length < NAMES_MIN) return;
  await mapConcurrently(loose, FILES_AT_ONCE, ([path, source]) =>
    // The node needs no room for contents, creates missing folders, and has its own refusals.
    copyIfPlain(files, source, path).catch(() => {}));
}

async function copyIfPlain(files: Files, source: string, path: string): Promise<void> {
  await using file = await files.tree.walk(source);
  const { mode, nlink, size, mtimeSec, mtimeNsec } = await file.getattr();
  if ((mode & ~0o777) !== S.IFREG || nlink > 1 || size > FILE_BYTES_MAX) return;
  if ((await file.listxattr()).length > 0 || (await journalSuffixes(files, source)).length > 0) return;
  await create(files, path, await files.stat(source));
  await files.tree.setattr(path, { mtime: { sec: mtimeSec, nsec: mtimeNsec } });
}
