import { pathOfText, reasonOf } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { exists } from "../../os/mod.ts";
import { isVimSwapFile, type UnsavedFile } from "./temporary_file.ts";

/** A folder in the state folder. Clients never see this name, since a server may serve its state folder. */
export const STORE_NAME = ".lux9-temporary";
const NEWLINE = 10;

/**
 * Keeps temporary files on disk, because one that is never renamed may be somebody's only copy. Each is a line of JSON and then
 * its contents. The folder exists only while it has files, since a swap is quicker with an empty state folder.
 */
export class TemporaryStore {
  readonly #folder: string;

  constructor(stateFolder: string) {
    this.#folder = `${stateFolder}/${STORE_NAME}`;
  }

  /** The stored files with their slots. */
  *load(): Generator<[string, UnsavedFile]> {
    for (const entry of exists(this.#folder) ? Deno.readDirSync(this.#folder) : []) {
      if (entry.name.endsWith(".part")) continue;
      const path = `${this.#folder}/${entry.name}`;
      try {
        const stored = Deno.readFileSync(path);
        const end = stored.indexOf(NEWLINE);
        const [slot, folder, name, user] = JSON.parse(new TextDecoder().decode(stored.subarray(0, end))).map(
          String,
        );
        if (end < 0 || user === undefined) throw new Error("its first line is incomplete");
        yield [slot, { folder, name, user, bytes: stored.slice(end + 1) }];
      } catch (thrown) {
        console.error(`The temporary file in ${path} cannot be read: ${reasonOf(thrown)}`);
      }
    }
  }

  put(slot: string, { folder, name, user, bytes }: Required<UnsavedFile>): void {
    // vim syncs it every few seconds, and has the text itself.
    if (isVimSwapFile(name)) return;
    const head = new TextEncoder().encode(`${JSON.stringify([slot, folder, name, user])}\n`);
    const path = this.#pathOf(slot);
    Deno.mkdirSync(this.#folder, { recursive: true });
    try {
      Deno.writeFileSync(`${path}.part`, concatenate([head, bytes]));
      Deno.renameSync(`${path}.part`, path);
    } catch (thrown) {
      this.#removeFiles([`${path}.part`]);
      throw thrown;
    }
  }

  remove(slot: string): void {
    const path = this.#pathOf(slot);
    this.#removeFiles([path, `${path}.part`]);
  }

  #removeFiles(paths: string[]): void {
    for (const file of paths.filter((one) => exists(one))) Deno.removeSync(file);
    if (exists(this.#folder) && [...Deno.readDirSync(this.#folder)].length === 0) {
      Deno.removeSync(this.#folder);
    }
  }

  #pathOf(slot: string): string {
    return `${this.#folder}/${pathOfText(slot)}`;
  }
}
