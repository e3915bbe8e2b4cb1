import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { errnoOf, exists, isPresent, NineError, reasonOf, removeQuietly, syncFile } from "../../../os/mod.ts";

/** With the old version's time to stop, it fits into the step `stop`. */
const COPY_MS = 6000;
/** Files that are copied at once. */
const BATCH = 16;

/**
 * A server's state folder as it was before a new version opened it, in `before-swap/files` beside it. While the file
 * `before-swap/due-BOOT` exists, the copy is put back before any version starts, also by the next node. Clients wait for
 * the copy, so it is not synced, and counts only in the boot that made it.
 *
 * No process of the server may run during `take` and `putBack`: it could replace a file by a symlink.
 */
export class StateCopy {
  readonly #top: string;
  readonly #files: string;
  readonly #due: string;
  readonly #turn = new Serial();
  #isWhole = false;

  constructor(readonly stateFolder: string) {
    this.#top = join(dirname(stateFolder), "before-swap");
    this.#files = join(this.#top, "files");
    this.#due = join(this.#top, `due-${Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim()}`);
  }

  /** Makes a copy that is due. */
  async take(): Promise<void> {
    const signal = AbortSignal.timeout(COPY_MS);
    const copying = this.#turn.run(async () => {
      await this.#remove();
      await Deno.mkdir(this.#files, { recursive: true, mode: 0o700 });
      await copyFolder(this.stateFolder, this.#files, signal);
      this.#isWhole = true;
      this.setDue(true);
    });
    await orAborted(copying, signal).catch(async (thrown) => {
      // On a full disk the next version needs the room.
      await orAborted(this.discard(), signal).catch(() => {});
      const reason = signal.aborted ? `it takes more than ${COPY_MS / 1000} s` : reasonOf(thrown);
      throw new NineError(errnoOf(thrown), `its state folder cannot be copied for the way back (${reason})`);
    });
  }

  setDue(isDue: boolean): void {
    if (!isDue) removeQuietly(this.#due);
    else if (this.#isWhole) Deno.writeFileSync(this.#due, new Uint8Array());
  }

  /** Puts a copy back if it is due, and returns whether it was. The folder itself stays: Landlock has granted its inode. */
  async putBack(): Promise<boolean> {
    if (!exists(this.#due)) return false;
    await this.#turn.run(async () => {
      if (!exists(this.#due)) return;
      for (const name of await readdir(this.stateFolder)) {
        checkReachable(join(this.stateFolder, name));
        await rm(join(this.stateFolder, name), { recursive: true });
      }
      // Links need no room, and leave the copy whole for another attempt after a crash.
      await copyEntries(this.#files, this.stateFolder, async (from, to) => {
        await Deno.link(from, to).catch(() => copyFile(from, to));
        await syncFile(to);
      }, syncFile);
      await this.#remove();
    });
    return true;
  }

  /** Removes a copy that is not due. Never rejects. */
  discard(): Promise<void> {
    return this.#turn.run(() => exists(this.#due) ? undefined : this.#remove()).catch(() => {});
  }

  async #remove(): Promise<void> {
    this.#isWhole = false;
    this.setDue(false);
    await rm(this.#top, { recursive: true, force: true });
  }
}

/** Copies a state folder that no process uses into an empty folder. */
export async function copyFolder(folder: string, into: string, signal?: AbortSignal): Promise<void> {
  await copyEntries(folder, into, (from, to) => {
    signal?.throwIfAborted();
    return copyFile(from, to);
  });
  signal?.throwIfAborted();
}

/** Sockets and fifos are left out: they hold no state. */
async function copyEntries(
  from: string,
  to: string,
  copy: (from: string, to: string) => Promise<void>,
  onFilled?: (folder: string) => Promise<void>,
): Promise<void> {
  const files: [string, string][] = [];
  for await (const { name, isFile, isSymlink, isDirectory } of Deno.readDir(from)) {
    const source = join(from, name);
    const target = join(to, name);
    checkReachable(source);
    if (isFile) files.push([source, target]);
    else if (isSymlink) await Deno.symlink(await Deno.readLink(source), target);
    else if (isDirectory) {
      await Deno.mkdir(target, { mode: (await Deno.stat(source)).mode! & 0o777 | 0o700 });
      await copyEntries(source, target, copy, onFilled);
    }
  }
  for (let at = 0; at < files.length; at += BATCH) {
    const results = await Promise.allSettled(files.slice(at, at + BATCH).map((paths) => copy(...paths)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }
  await onFilled?.(to);
}

/** Deno lists the bytes of a name that are not UTF-8 as U+FFFD, and then cannot find the file. */
function checkReachable(path: string): void {
  if (!path.includes("\ufffd") || isPresent(path)) return;
  throw new NineError("EILSEQ", `The name of ${path} is not UTF-8: rename or remove it`);
}

async function copyFile(from: string, to: string): Promise<void> {
  const { atime, mtime } = await Deno.stat(from);
  await Deno.copyFile(from, to);
  await Deno.utime(to, atime!, mtime!);
}
