import { Slice } from "../../../../lib/async/turns.ts";
import { bytesText } from "../../../../lib/text/bytes_text.ts";
import { shellWord } from "../../../../lib/text/shell_word.ts";
import { conflictName } from "../../../../state/entries/mod.ts";
import type { ThinFile } from "../../../../state/store/thin_rows.ts";
import type { KeptContents, SyncedFile } from "../../../../state/volume/mod.ts";
import { split } from "../entry.ts";
import type { TreeFiles } from "./tree_files.ts";

const CONFLICT_HASH_LENGTH = 8;

/** The calls by which a thin folder tells its volume which files it has. It runs in the main isolate. See `ThinJobs`. */
export class ThinSide {
  readonly #files: TreeFiles;
  #present: Set<string> | undefined;

  constructor(files: TreeFiles) {
    this.#files = files;
  }

  async attach(signal: AbortSignal): Promise<number | undefined> {
    const { volume, root, spec: { folder, thin = false } } = this.#files;
    if (thin) volume.checkThin();
    // The index must have the folder's directory.
    await volume.recorded();
    const number = await volume.thin.attach(folder, volume.inoOf(root), thin, signal);
    if (number === undefined && volume.thin.isOn && volume.thin.roots().length === 0) {
      await this.detach(number, signal);
    }
    return number;
  }

  detach(root: number | undefined, signal: AbortSignal): Promise<void> {
    return this.#files.volume.thin.detach(root, signal);
  }

  /** Whether the volume can count on the folder's files. */
  setPresent(isPresent: boolean): void {
    const { folder } = this.#files.spec;
    this.#present?.delete(folder);
    this.#present = isPresent ? this.#files.volume.thin.present.add(folder) : undefined;
  }

  refer(files: readonly SyncedFile[], signal: AbortSignal): Promise<void> {
    return this.#files.volume.thin.refer(files, signal);
  }

  /** Returns the paths of this node's conflict files that have lost their contents with these files. */
  async forget(files: readonly ThinFile[], signal: AbortSignal): Promise<string[]> {
    const { thin, author } = this.#files.volume;
    await thin.run("forget", [files.map(({ number }) => number)], signal);
    return files.flatMap((file) =>
      thin.lostConflicts(file, conflictName(split(file.path)[1], author, "", CONFLICT_HASH_LENGTH))
    );
  }

  keep(
    root: number,
    path: string,
    successor: Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<KeptContents> {
    return this.#files.volume.thin.keep(root, path, successor, signal);
  }

  /** Call while the folder's disk is full. Returns advice if old versions take room. */
  lacksRoom(root: number): string | undefined {
    const { thin, name } = this.#files.volume;
    const bytes = thin.lacksRoom(root);
    const { spared } = thin;
    if (spared) {
      const retention = `lux9 volume retention ${shellWord(name)}`;
      return `History keeps ${
        bytesText(spared.bytes)
      } of replaced or deleted files for a week, because they may be the last copies. ` +
        `If you did not expect these changes, get the files back with lux9 restore. Otherwise make room, or give up the old versions: ` +
        `${retention} --size ${spared.bytesMax} (afterwards, ${retention} --reset returns to the defaults)`;
    }
    if (bytes === 0) return undefined;
    return `Files that other nodes deleted or replaced still take at least ${
      bytesText(bytes)
    } here as history. ` +
      `To free that: lux9 volume purge ${
        shellWord(this.#files.spec.path)
      }, and remove the snapshots that have them`;
  }

  keptWith(content: Uint8Array): string[] {
    return this.#files.volume.thin.keptWith(content);
  }

  compact(): Promise<void> {
    return this.#files.volume.thin.compact();
  }

  /** The volume's rows for these paths, and those of the paths that have rows below them. */
  async filesAt(
    root: number,
    paths: readonly string[],
  ): Promise<{ files: ThinFile[]; directories: string[] }> {
    const found = { files: [] as ThinFile[], directories: [] as string[] };
    const slice = new Slice();
    for (const path of paths) {
      found.files.push(...this.#files.volume.thinRows().filesAt(root, path));
      if (this.filesBelow(root, path, 1).length > 0) found.directories.push(path);
      await slice.yieldIfDue();
    }
    return found;
  }

  filesBelow(root: number, dir: string, max: number, after?: ThinFile): ThinFile[] {
    return this.#files.volume.thinRows().filesBelow(root, dir, max, after);
  }
}
