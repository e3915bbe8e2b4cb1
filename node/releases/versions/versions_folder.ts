import { z } from "zod";
import { exists, ignoreErrno, joinPath, reasonOf, removeQuietly, replaceFile } from "../../../os/mod.ts";
import { roomAt } from "../../../state/disk/mod.ts";
import { compareVersions, VERSION_TEXT } from "../manifest/mod.ts";
import { STATE, type VersionsState } from "./state.ts";

/**
 * An entry of `withdrawn.json` that is no admin's withdrawal, but a node's refusal to go back. It names the version that
 * has refused, since an older keeper may not know the obstacle. Keepers that are still installed write the two shorter
 * forms, and ignore entries that begin like their own.
 */
const OUTGROWN = /^(?:according to (?<judge>\S+), and |for now, and )?only on this node: (?<reason>.*)/s;

/**
 * `versions/` of a home:
 *
 *     state.json      see state.ts
 *     0.7.0/          a release, which gets this name only when it is whole and on disk
 *     0.7.0.yaml      lux9.yaml as it was when that version was left
 *     replaced.yaml   lux9.yaml as it was before going back replaced it, until the next start has taken it up
 *     unread.yaml     lux9.yaml with settings that the version gone back to cannot read
 *     withdrawn.json  the reason of each withdrawal that this node has seen
 *     starts          see starts.ts
 *     current         a link to the version that runs, which the launcher follows
 */
export class VersionsFolder {
  readonly path: string;

  constructor(readonly home: string) {
    this.path = joinPath(home, "versions");
  }

  folderOf(version: string): string {
    return joinPath(this.path, VERSION_TEXT.parse(version));
  }

  has(version: string): boolean {
    return exists(joinPath(this.folderOf(version), "cli/main.ts"));
  }

  /** Whether the disk has room beyond the reserve of the volumes. */
  get hasRoom(): boolean {
    return roomAt(this.home).free > 0;
  }

  /** Throws for a damaged file. */
  async read(): Promise<VersionsState> {
    const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.#stateFile));
    return text === undefined ? {} : STATE.parse(JSON.parse(text));
  }

  write(state: VersionsState): Promise<void> {
    return replaceFile(this.#stateFile, `${JSON.stringify(state, undefined, 2)}\n`);
  }

  /** The version that the link `current` names. */
  async linked(): Promise<string | undefined> {
    // The last resort after a damaged state, which the keeper reports. Without it the installed version runs.
    const name = await Deno.readLink(joinPath(this.path, "current")).catch(() => undefined);
    return VERSION_TEXT.safeParse(name).data;
  }

  async saveConfig(version: string): Promise<void> {
    const [text, saved] = await Promise.all([
      contentsOf(this.configFile),
      contentsOf(this.savedFile(version)),
    ]);
    if (saved === undefined || !isSame(text, saved)) await replaceFile(this.savedFile(version), text ?? "");
  }

  /** Gives `lux9.yaml` the text that it had when that version was left. */
  async restoreConfig(version: string): Promise<void> {
    const [text, saved] = await Promise.all([
      contentsOf(this.configFile),
      contentsOf(this.savedFile(version)),
    ]);
    if (saved === undefined || isSame(text, saved)) return;
    if (text !== undefined) await replaceFile(this.replacedFile, text);
    await replaceFile(this.configFile, saved);
  }

  /** Leaves `lux9.yaml` as it is, and has that version's next start take out the settings that it cannot read. */
  async requestConfigCheck(version: string): Promise<void> {
    await replaceFile(this.replacedFile, await contentsOf(this.savedFile(version)) ?? "");
  }

  /** The reasons by version. Throws if the file is unreadable for another reason than damage. */
  async withdrawals(): Promise<Record<string, string>> {
    const all = Object.entries(await this.#readWithdrawn());
    return Object.fromEntries(all.filter(([, reason]) => !OUTGROWN.test(reason)));
  }

  /** Why a version cannot run this home any more, if a program newer than `own` has found that. */
  async outgrownForNewer(version: string, own: string): Promise<string | undefined> {
    const { judge, reason } = OUTGROWN.exec((await this.#readWithdrawn())[version] ?? "")?.groups ?? {};
    return VERSION_TEXT.safeParse(judge).success && compareVersions(judge, own) > 0 ? reason : undefined;
  }

  /** Sets the versions that cannot run this home any more, with the reasons that the version `judge` has found. */
  async saveOutgrown(reasons: Readonly<Record<string, string>>, judge: string): Promise<void> {
    const prefix = `according to ${judge}, and only on this node: `;
    const marked = Object.entries(reasons).map(([version, reason]) => [version, prefix + reason]);
    const all = { ...Object.fromEntries(marked), ...await this.withdrawals() };
    if (JSON.stringify(all) !== JSON.stringify(await this.#readWithdrawn())) await this.saveWithdrawals(all);
  }

  async #readWithdrawn(): Promise<Record<string, string>> {
    const text = await ignoreErrno(["ENOENT", "ENOTDIR", "EIO"], Deno.readTextFile(this.#withdrawnFile));
    try {
      return z.record(VERSION_TEXT, z.string()).parse(JSON.parse(text ?? "{}"));
    } catch {
      // The next look at the releases replaces a damaged file.
      return {};
    }
  }

  async saveWithdrawals(reasons: Readonly<Record<string, string>>): Promise<void> {
    await Deno.mkdir(this.path, { recursive: true, mode: 0o700 });
    await replaceFile(this.#withdrawnFile, JSON.stringify(reasons));
  }

  /** Sets the link `current`. `currentFolder` is the program, unless that is in this folder. */
  async link({ current }: VersionsState, currentFolder: string): Promise<void> {
    const link = joinPath(this.path, "current");
    removeQuietly(`${link}.new`);
    const isOwn = current !== undefined && this.has(current.version);
    await Deno.symlink(isOwn ? current.version : currentFolder, `${link}.new`);
    await Deno.rename(`${link}.new`, link);
  }

  /** Sets the link `current`, and removes the versions that neither the state nor a process needs. Returns what went wrong. */
  async tidy({ current, previous }: VersionsState, currentFolder: string): Promise<string | undefined> {
    try {
      await this.link({ current }, currentFolder);
      const commandLines = await runningCommandLines();
      for await (const { name, isDirectory } of Deno.readDir(this.path)) {
        if (!isDirectory || !VERSION_TEXT.safeParse(name).success) continue;
        if (name === current?.version || name === previous?.version) continue;
        // The daemon of a mount outlives the node that started it.
        if (commandLines.includes(`${await Deno.realPath(this.folderOf(name))}/`)) continue;
        await this.remove(name);
      }
    } catch (thrown) {
      return reasonOf(thrown);
    }
  }

  /** The rename comes first, so that a power loss leaves no part of a release under its name. */
  async remove(version: string): Promise<void> {
    const removed = joinPath(this.path, "removed");
    await ignoreErrno(["ENOENT"], Deno.remove(removed, { recursive: true }));
    await ignoreErrno(["ENOENT"], Deno.rename(this.folderOf(version), removed));
    removeQuietly(this.savedFile(version));
    await ignoreErrno(["ENOENT"], Deno.remove(removed, { recursive: true }));
  }

  get #stateFile(): string {
    return joinPath(this.path, "state.json");
  }

  get #withdrawnFile(): string {
    return joinPath(this.path, "withdrawn.json");
  }

  get replacedFile(): string {
    return joinPath(this.path, "replaced.yaml");
  }

  get unreadFile(): string {
    return joinPath(this.path, "unread.yaml");
  }

  get configFile(): string {
    return joinPath(this.home, "lux9.yaml");
  }

  savedFile(version: string): string {
    return `${this.folderOf(version)}.yaml`;
  }
}

function contentsOf(path: string): Promise<Uint8Array | undefined> {
  return ignoreErrno(["ENOENT"], Deno.readFile(path));
}

/** A missing `lux9.yaml` means the same as an empty one. */
function isSame(text: Uint8Array | undefined, saved: Uint8Array): boolean {
  return (text?.length ?? 0) === saved.length && saved.every((byte, at) => byte === text![at]);
}

async function runningCommandLines(): Promise<string> {
  let lines = "";
  for await (const { name } of Deno.readDir("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    // The process may be hidden from this user, or have ended: `errnoOf` gives EIO for ESRCH.
    const reading = Deno.readTextFile(`/proc/${name}/cmdline`);
    lines += await ignoreErrno(["ENOENT", "EIO", "EACCES", "EPERM"], reading) ?? "";
  }
  return lines;
}
