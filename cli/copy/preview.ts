import { S } from "../../9p/client_only.ts";
import type { CopyLocation } from "../../9p/mod.ts";
import { joinPath, NineError } from "../../os/mod.ts";
import { print, visible } from "../base/output.ts";

/** For `--dry-run`: prints the files that a copy would create or replace. A new directory stands for its files. */
export async function previewCopy(
  source: CopyLocation,
  target: CopyLocation,
  how: { recursive?: boolean; clobber?: boolean },
): Promise<void> {
  const from = await source.side.stat(source.path, !how.recursive);
  if (from === undefined) throw new NineError("ENOENT", `${visible(source.path)}: No such file or directory`);
  const to = await target.side.stat(target.path);
  if (to === undefined || [from, to].some(({ mode }) => (mode & S.IFMT) !== S.IFDIR)) {
    return await previewWrite(target, how.clobber);
  }
  for await (const { name } of source.side.entries(source.path)) {
    const below = ({ side, path }: CopyLocation) => ({ side, path: joinPath(path, name) });
    await previewCopy(below(source), below(target), how);
  }
}

export async function previewWrite({ side, path }: CopyLocation, clobber = true): Promise<void> {
  const isThere = await side.stat(path) !== undefined;
  if (!isThere || clobber) print(`Would ${isThere ? "replace" : "create"} ${visible(path)}`);
}
