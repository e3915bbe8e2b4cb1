import type { Tree } from "../../../9p/mod.ts";
import { localHomeOf, shortageFor } from "../../space/copy_space.ts";
import { diskAt } from "../../space/disk_space.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { FolderRow } from "./folder_files.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { planAt } from "./folder_space.ts";

/** Writers stop a little before the last free byte. */
const FULL_BYTES = 4 * 1024 * 1024;
/** A thin folder or a cache frees space as it goes, so a disk can be full for a moment. */
const STALL_MS = 5000;

/** Tells a command that waits for the node when a full disk is the reason. */
export class FullDiskWatch {
  #mark: unknown;
  #movedMs = performance.now();

  /** `advice` says how the job could need less space. */
  constructor(readonly tree: Tree, readonly advice: string, readonly volume = "") {}

  /** Returns the message once `mark`, a measure of progress, has stood still on a full disk. */
  async look(mark: number | string): Promise<string | undefined> {
    if (mark !== this.#mark) this.#movedMs = performance.now();
    this.#mark = mark;
    if (performance.now() < this.#movedMs + STALL_MS) return undefined;
    this.#movedMs = performance.now();
    const home = await localHomeOf(this.tree);
    const disk = home === undefined ? undefined : diskAt(`${home}/volumes/${this.volume}`);
    if (disk === undefined || disk.freeBytes > FULL_BYTES) return undefined;
    return visible(
      `The disk at ${disk.mount} is full, and the node goes on when it has room. ${this.advice}`,
    );
  }
}

/** The advice for a folder that could not copy some files, if a disk lacks the space for them. */
export async function fullDiskAdvice(tree: Tree, row: FolderRow): Promise<string | undefined> {
  const { folder, path, direction, thin, backup, failures } = row;
  const home = failures > 0 ? await localHomeOf(tree) : undefined;
  const plan = home && await planAt(tree, path);
  if (!plan) return undefined;
  const { disk } =
    await shortageFor(tree, { ...plan, folder, direction, thin, backup }, { readsFiles: false }) ?? {};
  if (disk === undefined) return undefined;
  const advice = disk.device === diskAt(`${home}/volumes/${plan.volume}`).device
    ? folderAdvice(row)
    : "Free space outside the folder: a file that you delete in it is deleted on the other nodes too";
  return visible(`The disk at ${disk.mount} has only ${bytesText(disk.freeBytes)} free. ${advice}`);
}

/** How a synced folder can need less space. */
export function folderAdvice({ folder, thin }: { folder: string; thin?: boolean }): string {
  if (thin) return "To see what frees space: lux9 advise";
  return `To drop the second copy of the folder's large files: lux9 folder add ${shellWord(folder)} --thin`;
}
