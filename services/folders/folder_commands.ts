import { fetchesByItself } from "../../lib/contents/mod.ts";
import { NineError, Qt, type RequestContext } from "../../9p/mod.ts";
import type { FolderSpec, RunningFolder, TreeAccess } from "./sync/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { splitWords } from "../../lib/text/words.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { gapText } from "../../lib/stages/mod.ts";
import { flushFolder, type KnownFolder } from "./folder_stage.ts";
import type { FolderEntry } from "./settings.ts";
import { storeAt, volumeAt } from "./namespace_access.ts";
import { checkFolder, type FolderLocation } from "./check_place.ts";
import { realPath } from "./real_path.ts";
import { NAMED_PATH, noteNamedPath } from "./links/named_paths.ts";
import { fromShare } from "./from_share.ts";
import { folderIn } from "./edits.ts";
import { checkMode, checkThinAt } from "./check_mode.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { checkTakeBack, forgetFiles, removalRefusal, type ThinSource, thinSourceOf } from "./thin_removal.ts";
import type { FolderMemory } from "./folder_memory.ts";
import type { BackupFolders } from "./backups/backup_folders.ts";
import type { NodeFoldersOptions } from "./options.ts";

const USAGE =
  "add FOLDER PATH [both|receive-only|send-only [thin|ordinary]], name FOLDER LINK, check-thin FOLDER PATH, rm or check-rm FOLDER [force|forget], or pause, resume, wait, scan, reread, confirm, revert or retire and a FOLDER";
/** Without a mode, a folder keeps the one that it has. */
const MODES = [undefined, "thin", "ordinary"];
/** A volume takes the files of a thin folder back by default. With `force` it goes on reading them there, and with `forget` it gives them up. */
const REMOVALS = [undefined, "force", "forget"];
const LOOK_MS = 50;

/** The parts of `NodeFolders` that its commands use. */
interface CommandedFolders {
  readonly access: TreeAccess;
  readonly backups: BackupFolders;
  readonly memory: FolderMemory;
  /** By the path of the folder. */
  readonly running: ReadonlyMap<string, RunningFolder & { readonly spec: FolderSpec }>;
  /** The folders of lux9.yaml. */
  declared(): { readonly entry: FolderEntry; readonly running?: RunningFolder }[];
  /** Why a folder of lux9.yaml has not started. */
  failureOf(entry: FolderEntry): string | undefined;
  /** Throws if the folder overlaps the home or another one that is synced. */
  checkPlace(location: FolderLocation): void;
}

/** The lines of `/folders.ctl`. They edit lux9.yaml, or give an order to a running folder. */
export class FolderCommands {
  readonly #options: NodeFoldersOptions;
  readonly #folders: CommandedFolders;
  readonly #editing = new Set<string>();

  constructor(options: NodeFoldersOptions, folders: CommandedFolders) {
    this.#options = options;
    this.#folders = folders;
  }

  /** Whether a command is editing the folder's entry. Its job has asked about the folder's encryption. */
  isEditing(folder: string): boolean {
    return this.#editing.has(folder);
  }

  /** Carries out a line of `/folders.ctl`. */
  async run(line: string, call: RequestContext): Promise<void> {
    const [verb, folder, ...rest] = splitWords(line);
    if (verb === "add" && rest.length >= 1 && rest.length <= 3 && MODES.includes(rest[2])) {
      const direction = rest.at(1) ?? this.#entries().find((entry) => entry.folder === folder)?.direction;
      return await this.#add(folder, rest[0], direction, rest[2]);
    }
    if (verb === "name" && rest.length === 1) return await this.#noteName(folder, rest[0]);
    if (verb === "check-thin" && rest.length === 1) {
      return await checkThinAt(this.#options, rest[0], { endsLimit: true });
    }
    if (
      (verb === "rm" || verb === "check-rm") && folder !== undefined && rest.length <= 1 &&
      REMOVALS.includes(rest[0])
    ) {
      return await this.#remove(folder, rest[0], verb === "check-rm", call.signal);
    }
    if (folder === undefined || rest.length > 0) throw new NineError("EINVAL", `The lines are: ${USAGE}`);
    if (verb === "retire") return await this.#retire(folder);
    const entry = this.#entryOf(folder);
    const running = this.#folders.running.get(folder);
    const edits = {
      pause: { ...entry, paused: true },
      resume: { ...entry, paused: undefined },
    };
    const orders = {
      wait: () => running!.settled(),
      scan: () => this.#scan({ ...running!.spec, running }, call.signal),
      reread: () => this.#scan({ ...running!.spec, running }, call.signal, { isThorough: true }),
      confirm: () => running!.confirm(),
      revert: () => this.#revert(running!, entry),
    };
    if (!Object.hasOwn({ ...edits, ...orders }, verb)) {
      throw new NineError("EINVAL", `The lines are: ${USAGE}`);
    }
    if (!entry && (!running || verb in edits)) throw notSynced(folder);
    if (verb in edits) return await this.#edit(verb, folder, edits[verb as keyof typeof edits]);
    if (!running) {
      const failure = entry && this.#folders.failureOf(entry);
      throw new NineError("EBUSY", `${folder} is not running: ${failure ?? "lux9 folder resume continues"}`);
    }
    await orAborted(orders[verb as keyof typeof orders](), call.signal);
  }

  /** Throws if changes on their way to or from the folder have stalled. The folder's row has its own problems. */
  async #scan(known: KnownFolder, signal: AbortSignal, { isThorough = false } = {}): Promise<void> {
    const volume = known.direction === "send-only" ? undefined : await volumeAt(this.#options, known.path);
    const before = volume === undefined ? [] : await this.#options.catchUp(volume, signal);
    const own = await flushFolder(known, signal, { isThorough });
    const gaps = [...before, ...own ? [own] : []].filter(({ state }) => state === "behind");
    if (gaps.length > 0) throw new NineError("EIO", `Not in sync, as ${gaps.map(gapText).join("; ")}`);
    // A link has no row, and neither has a folder that was removed meanwhile.
    const hasRow = this.#folders.declared().some(({ running }) =>
      running === known.running && running?.trouble
    );
    if (own && !hasRow) throw new NineError("EIO", `Not in sync, as ${gapText(own)}`);
  }

  async #revert(running: RunningFolder, entry: FolderEntry | undefined): Promise<void> {
    if (entry?.backup && (await running.status()).isContinuing) {
      await this.#folders.backups.noteReverted(entry);
    }
    await running.revert();
  }

  async #retire(folder: string): Promise<void> {
    if (await this.#options.vaults.retireFolder?.(folder)) return;
    if (this.#entryOf(folder)) {
      throw new NineError(
        "EBUSY",
        `${folder} is still synced: first run lux9 folder rm ${shellWord(folder)}`,
      );
    }
    throw new NineError(
      "ENOENT",
      `No backup has lost ${folder}: lux9 status --short names those that were lost`,
    );
  }

  async #remove(
    folder: string,
    how: string | undefined,
    isCheck: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const entry = this.#entryOf(folder);
    const source = how === "force" ? undefined : await thinSourceOf(this.#options, folder, entry?.path);
    if (!entry && !source) throw notSynced(folder);
    if (source && how === "forget") {
      await this.#checkRefetchFits(source);
      if (!isCheck) await this.#detach(source, true, signal);
    } else if (source) {
      try {
        await checkTakeBack(source);
        if (!isCheck) await this.#detach(source, false, signal);
      } catch (thrown) {
        throw removalRefusal(source, entry?.path, thrown);
      }
    }
    if (entry && !isCheck) await this.#edit("rm", folder, undefined);
  }

  /** A whole copy fetches the contents that it has given up from peers and vaults, which must not fill its disk. */
  async #checkRefetchFits({ volume, store, root }: ThinSource): Promise<void> {
    const hasSource = this.#options.copyOf(volume) || this.#options.vaults.hasVault?.(volume);
    if (!hasSource || !fetchesByItself(store.mode)) return;
    if (await ignoreErrno(["ENOSPC"], store.thin.run("checkDetach", [root]).then(() => true))) return;
    throw new NineError(
      "ENOSPC",
      `The volume ${volume} would fetch the folder's files from peers or vaults, and its disk has no room for them. ` +
        "First sync them to a new folder with lux9 folder add NEW PATH --thin, or stop syncing with --force and delete the volume",
    );
  }

  /** The folder is paused meanwhile, since it would free the volume's copies again. */
  async #detach(source: ThinSource, forgets: boolean, signal: AbortSignal): Promise<void> {
    const { folder, store, root } = source;
    const running = this.#entryOf(folder) && this.#folders.running.get(folder);
    if (running) {
      if (!forgets) await flushFolder({ ...running.spec, running }, signal);
      await this.#edit("pause", folder, { paused: true });
    }
    try {
      // A folder that was becoming ordinary may have finished.
      if (!store.thin.roots().some(({ number }) => number === root)) return;
      if (forgets) await forgetFiles(source, signal);
      await store.thin.detach(root, signal);
    } catch (thrown) {
      if (running && this.#entryOf(folder)) await this.#edit("resume", folder, { paused: undefined });
      throw thrown;
    }
  }

  /** The folder's volume may get a vault only later, and by the volume's name. */
  async #noteName(folder: string, path: string): Promise<void> {
    const entry = this.#entryOf(folder);
    if (entry === undefined) throw notSynced(folder);
    const named = NAMED_PATH.safeParse({ path, folder: await fromShare(folder, realPath(folder, false)) });
    if (!named.success) throw new NineError("EINVAL", "LINK must be an absolute path of at most 4095 bytes");
    const volume = await volumeAt(this.#options, entry.path);
    if (volume !== undefined) await noteNamedPath(`${this.#options.volumes.folder}/${volume}`, named.data);
  }

  /** Adds a folder, or changes the settings that `entry` has. */
  add({ folder, path, direction, thin, backup }: FolderEntry, takesOver = false): Promise<void> {
    if (takesOver && !this.#entryOf(folder)) this.#folders.backups.noteTakeOver(folder);
    return this.#add(folder, path, direction, thin ? "thin" : undefined, backup);
  }

  async #add(
    folder: string,
    path: string,
    direction: string | undefined,
    mode: string | undefined,
    backup?: FolderEntry["backup"],
  ): Promise<void> {
    const entries = this.#entries();
    const before = entries.find((entry) => entry.folder === folder);
    if (before && before.path !== path) {
      throw new NineError(
        "EEXIST",
        `${folder} is synced with ${before.path} already: lux9 folder rm ends that`,
      );
    }
    const volume = direction === "receive-only" ? undefined : await volumeAt(this.#options, path);
    if (!before) {
      const real = await fromShare(folder, realPath(folder, false));
      if (volume !== undefined) {
        backup ??= (await this.#folders.memory.formerEntry(volume, { folder, path }))?.backup ??
          await this.#folders.backups.inherited(volume, { folder, path });
      }
      this.#folders.checkPlace({ folder, path, backup, real });
      await fromShare(folder, checkFolder(folder, real));
      await this.#checkPath(path);
    }
    const prepared = volume === undefined
      ? undefined
      : await this.#folders.backups.prepare(volume, folder, before, backup);
    if (prepared) backup = prepared.backup;
    // The edit checks this too, but its refusal would name a line of lux9.yaml that the user has not written.
    if (mode === "thin") await checkThinAt(this.#options, path, { endsLimit: true });
    else if (mode) await checkMode(this.#options, { folder, path }, entries);
    const store = mode === "thin" ? await storeAt(this.#options, path) : undefined;
    // On a disk without a free block, lux9.yaml could not be written.
    store?.makeRoom();
    const edit = async () => {
      await this.#edit("add", folder, {
        folder,
        path,
        direction: direction === "both" ? undefined : direction,
        ...backup && { backup },
        ...mode && { thin: mode === "thin" || undefined },
      });
      await prepared?.commit();
    };
    if (!store?.cache.isBounded) return await edit();
    await this.#options.vaults.replaceLimit!((await volumeAt(this.#options, path))!, async () => {
      await edit();
      if (await this.#becomesThin(folder, store)) return;
      await this.#edit("add", folder, before && { direction: before.direction, thin: before.thin });
      throw new NineError(
        "EAGAIN",
        `${folder} is paused, missing or failing, so the volume keeps its cache limit: see lux9 folder ls`,
      );
    });
  }

  /** Waits until the volume knows a folder as thin. False if the folder cannot start. */
  async #becomesThin(folder: string, store: VolumeStore): Promise<boolean> {
    for (;; await pause(LOOK_MS)) {
      if (store.thin.roots().some((root) => root.folder === folder)) return true;
      const running = this.#folders.running.get(folder);
      if (running === undefined || running.trouble) return false;
    }
  }

  /** The part of the path that exists must be a directory of a volume. */
  async #checkPath(path: string): Promise<void> {
    const { namespace, call } = this.#options;
    for (let at = path;; at = at.slice(0, Math.max(at.lastIndexOf("/"), 1))) {
      const node = await ignoreErrno(at.length > 1 ? ["ENOENT"] : [], namespace.walkPath(at, call));
      if (node === undefined) continue;
      if (!(namespace.server.qid(node).type & Qt.DIR)) {
        throw new NineError("ENOTDIR", `${at} is not a directory`);
      }
      if (await ignoreErrno(["ENOENT"], this.#folders.access.volumeOf(node))) return;
      throw new NineError(
        "EINVAL",
        `${path} is not in a volume: choose a path below /data, or make one with lux9 volume create`,
      );
    }
  }

  async #edit(verb: string, folder: string, entry: object | undefined): Promise<void> {
    this.#editing.add(folder);
    try {
      await this.#options.configuration.edit(
        `folder ${verb} ${folder}`,
        (text) => folderIn(text, folder, entry),
      );
    } finally {
      this.#editing.delete(folder);
    }
  }

  #entries(): FolderEntry[] {
    return this.#folders.declared().map(({ entry }) => entry);
  }

  #entryOf(folder: string): FolderEntry | undefined {
    return this.#entries().find((entry) => entry.folder === folder);
  }
}

function notSynced(folder: string): NineError {
  return new NineError("ENOENT", `${folder} is not synced: lux9 folder ls lists the folders that are`);
}
