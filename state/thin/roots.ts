/** Adds and removes thin folders. The volume has the thin format for as long as it has any. */
import { bytesText } from "../../lib/text/bytes_text.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { isPresent, NineError } from "../../os/mod.ts";
import { roomAt } from "../disk/mod.ts";
import { diskUsage } from "../collect/mod.ts";
import { isKept, isThin, OWN_ROOT, setThin, THIN_HISTORY_BYTES, type ThinRoot } from "../store/thin_rows.ts";
import { removeKept } from "./keep.ts";
import type { Steps, ThinParts } from "./parts.ts";
import { protect, renewPins } from "./pins.ts";
import { forget } from "./refer.ts";
import { storeChunks } from "./take_back.ts";

/** Unless the user sets a limit, history may grow by this part of the folder's disk. Young last copies may exceed it. */
const HISTORY_PART = 1 / 10;
const SAMPLE_FILES = 64;

export function* attach(
  parts: ThinParts,
  folder: string,
  ino: number,
  becomesThin: boolean,
): Steps<number | undefined> {
  const { db, index, rows, contents, write, makeDurable } = parts;
  const roots = isThin(db) ? rows.roots() : [];
  const known = roots.find((root) => root.folder === folder) ??
    roots.find((root) => root.ino === ino && hasMoved(parts, root, folder));
  if (!known && !becomesThin) return undefined;
  write(() => {
    if (!isThin(db)) setThin(db, true);
    parts.onThin();
    db.prepare("REPLACE INTO thin_root VALUES(?, ?, ?)").run(known?.number ?? null, folder, ino);
    if (known) return;
    // The history so far is added, so that becoming thin deletes none of it.
    const bytes = diskUsage(db, contents, []).history + Math.floor(roomAt(folder).bytes * HISTORY_PART);
    index.setMeta(THIN_HISTORY_BYTES, Math.max(bytes, Number(index.meta(THIN_HISTORY_BYTES) ?? 0)));
  });
  if (known?.ino !== ino) renewPins(parts);
  makeDurable();
  yield* protect(parts);
  return rows.roots().find((root) => root.folder === folder)!.number;
}

/** Whether a folder's files have left their place for `folder`. A disk that is only unplugged keeps its rows. */
function hasMoved({ rows }: ThinParts, root: ThinRoot, folder: string): boolean {
  const sample = rows.filesBelow(root.number, "", SAMPLE_FILES);
  const hasSome = (place: string) => sample.some(({ path }) => isPresent(`${place}/${path}`));
  return !hasSome(root.folder) && hasSome(folder);
}

export function checkDetach({ db, rows, external }: ThinParts, root: number): void {
  const bytes = db.prepare(
    "SELECT total(length) AS bytes FROM thin_file CROSS JOIN chunk ON pack = -number WHERE root = ?",
  ).get(root)!.bytes as number;
  const { free } = roomAt(external.volume);
  if (bytes <= free) return;
  const { folder } = rows.roots().find(({ number }) => number === root)!;
  throw new NineError(
    "ENOSPC",
    `The volume needs ${
      bytesText(bytes)
    } for its own copy of ${folder}, but the disk of ${external.volume} has ` +
      `${bytesText(free)} free. Make room there, or keep the folder thin: lux9 folder add ${
        shellWord(folder)
      } --thin`,
  );
}

/** Without a root, it only ends the thin format if no folder needs it. */
export function* detach(parts: ThinParts, root: number | undefined): Steps {
  const { db, rows, write, makeDurable } = parts;
  if (root !== undefined) {
    checkDetach(parts, root);
    yield* takeBackRoot(parts, root);
    write(() => db.prepare("DELETE FROM thin_root WHERE number = ?").run(root));
    renewPins(parts);
  }
  if (rows.roots().length === 0) yield* takeBackRoot(parts, OWN_ROOT);
  // Another folder may have become thin meanwhile.
  if (rows.roots().length === 0) write(() => setThin(db, false));
  makeDurable();
}

function* takeBackRoot(parts: ThinParts, root: number): Steps {
  const { rows, external } = parts;
  for (let file; ([file] = rows.filesBelow(root, "", 1)).length > 0;) {
    if (!(yield* storeChunks(parts, rows.externalChunksOf(file.number))) && root !== OWN_ROOT) {
      throw new NineError(
        "EIO",
        `${external.pathOf(file)} has changed or cannot be read, so the volume has no copy of it yet. ` +
          "If that lasts, the file is damaged: replace it, or move it out of the folder",
      );
    }
    if (isKept(file)) removeKept(parts, file);
    yield* forget(parts, [file.number]);
  }
}
