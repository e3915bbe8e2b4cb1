import { hash } from "node:crypto";
import { fetchesByItself } from "../../lib/contents/mod.ts";
import { NineError, Qt, type RequestContext } from "../../9p/mod.ts";
import {
  FolderRunner,
  type FolderSpec,
  idleStatus,
  type RightsCursor,
  type RunningFolder,
  type TreeAccess,
} from "./sync/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Serial } from "../../lib/async/serial.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { splitWords } from "../../lib/text/words.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import { type FolderFacts, type Gap, gapText } from "../../lib/stages/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { shareOf } from "./sync/disk/linked_directory.ts";
import { FolderMonitor } from "./folder_monitor.ts";
import { factsOf, flushFolder, type KnownFolder } from "./folder_stage.ts";
import {
  type AwaitedChanges,
  awaitReceived,
  awaitSent,
  type PendingPaths,
  type SentChanges,
} from "./folder_handover.ts";
import type { FolderEntry, FolderRow } from "./settings.ts";
import { foldersInVolume, namespaceAccess, openingOf, volumeAt } from "./namespace_access.ts";
import { checkFolder, checkPlace, type FolderLocation } from "./check_place.ts";
import { localRealPath, realPath } from "./real_path.ts";
import { missedExclusions } from "./backups/missed_exclusions.ts";
import { linkGaps } from "./links/link_gaps.ts";
import { NAMED_PATH, noteNamedPath } from "./links/named_paths.ts";
import { groupIgnored } from "./backups/group_ignored.ts";
import { type NestedFolder, nestedFolders } from "./backups/nested_folders.ts";
import { folderIn } from "./edits.ts";
import { checkNoDependents, checkThin } from "./check_thin.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { pause, within } from "../../lib/async/pause.ts";
import {
  checkTakeBack,
  findThinSource,
  forgetFiles,
  removalRefusal,
  type ThinSource,
} from "./thin_removal.ts";
import { makesPlainCopy, plainCopyText } from "./plain_copy.ts";
import { FolderMemory } from "./folder_memory.ts";
import { BackupFolders } from "./backups/backup_folders.ts";
import type { NodeFoldersOptions } from "./options.ts";
import { type BackedUpFolder, folderReports } from "./folder_reports.ts";

const USAGE =
  "add FOLDER PATH [both|receive-only|send-only [thin|ordinary]], name FOLDER LINK, check-thin FOLDER PATH, rm or check-rm FOLDER [force|forget], or pause, resume, wait, scan, reread, confirm, revert or retire and a FOLDER";
/** Without a mode, a folder keeps the one that it has. */
const MODES = [undefined, "thin", "ordinary"];
/** A volume takes the files of a thin folder back by default. With `force` it goes on reading them there, and with `forget` it gives them up. */
const REMOVALS = [undefined, "force", "forget"];
const LOOK_MS = 50;
const PREFIX = "folder-";
/** How long a network share may take to resolve a folder's path. */
const SHARE_MS = 5000;
const NO_ANSWER = "Its network share does not answer. The node continues by itself when it does";

/** The plain folders of a node: those of lux9.yaml, and those that other services start. */
export class NodeFolders {
  readonly #options: NodeFoldersOptions;
  readonly #home: string;
  readonly #access: TreeAccess;
  /** Runs the folders on local disks, and looks after the index files of all. */
  readonly #engine: FolderRunner;
  /** By the share's mount point. */
  readonly #shareRunners = new Map<string, FolderRunner>();
  readonly #serial = new Serial();
  /** All that run, by the path of the folder. */
  readonly #running = new Map<string, RunningFolder & { readonly spec: FolderSpec; readonly real: string }>();
  readonly #backups: BackupFolders;
  readonly #memory: FolderMemory;
  /** Their ignore rules stay on the disk, and were not written for a backup around them either. */
  #removedFolders: readonly string[] = [];
  /** The openings of volumes that the index of a removed folder has been told of. */
  readonly #notedOpenings = new Set<string>();
  #declared = new Map<
    string,
    {
      readonly entry: FolderEntry;
      readonly real: string;
      readonly running?: RunningFolder;
      readonly monitor?: FolderMonitor;
      readonly failure?: string;
    }
  >();
  /** The folders whose entries a command is editing. Its job has asked about their encryption. */
  readonly #editing = new Set<string>();
  #isStopped = false;

  constructor(options: NodeFoldersOptions) {
    this.#options = options;
    // An encrypted home's ciphertext is beside it, and changes with every write.
    this.#home = Deno.realPathSync(options.home).replace(/(\.encrypted)\/open\/home$/, "$1");
    this.#access = namespaceAccess(options);
    this.#backups = new BackupFolders(options);
    this.#memory = new FolderMemory(options);
    this.#engine = this.#newRunner();
  }

  #newRunner(): FolderRunner {
    const options = this.#options;
    const runner = new FolderRunner(`${options.home}/folders`, [this.#home]);
    runner.troubled.subscribe(({ folder, path }, error) => options.onError(folder, path, error));
    runner.reportChanged.subscribe(async ({ path }) => {
      const volume = await volumeAt(options, path);
      if (volume !== undefined) options.vaults.reportChanged?.(volume);
    });
    return runner;
  }

  /** A call on a share that hangs blocks its whole Worker, so the folders of each share have their own. */
  #runnerFor(real: string): FolderRunner {
    const share = shareOf(readMounts(), real);
    if (share === undefined) return this.#engine;
    return this.#shareRunners.getOrInsertComputed(share, () => this.#newRunner());
  }

  /** Throws if the folder overlaps the home or another one that is synced. */
  async start(spec: FolderSpec): Promise<RunningFolder> {
    return this.#start(spec, await fromShare(spec.folder, realPath(spec.folder, spec.isSingle ?? false)));
  }

  #start(spec: FolderSpec, real: string): RunningFolder {
    const { folder } = spec;
    this.#checkPlace({ ...spec, real });
    const running = Object.assign(this.#runnerFor(real).start(spec, this.#access), { spec, real });
    this.#running.set(folder, running);
    const ending = (end: () => Promise<void>) => async () => {
      await end();
      if (this.#running.get(folder) === running) this.#running.delete(folder);
    };
    return Object.assign(running, { stop: ending(running.stop), remove: ending(running.remove) });
  }

  /** Deletes the index of a folder that is not running. */
  forget(name: string): void {
    this.#engine.removeIndex(name);
  }

  /** Where the folders of a new lux9.yaml are. One on a share that does not answer is checked again when it starts. */
  locationsOf(entries: readonly FolderEntry[]): Promise<FolderLocation[]> {
    return Promise.all(entries.map(async (entry) => {
      const known = this.#declared.get(nameOf(entry));
      return { ...entry, real: known?.real ?? await within(SHARE_MS, realPath(entry.folder, false)) };
    }));
  }

  checkPlace(location: FolderLocation, others: readonly FolderLocation[]): void {
    checkPlace(location, others, this.#home);
  }

  #checkPlace(location: FolderLocation): void {
    this.checkPlace(location, Array.from(this.#running.values(), ({ spec, real }) => ({ ...spec, real })));
  }

  /** Whether one of `entries` is a backup folder of the volume that other machines must not change. */
  async hasOneWayBackup(volume: string, entries: readonly FolderEntry[]): Promise<boolean> {
    for (const { path, backup } of entries) {
      if (backup && !backup.twoWay && await volumeAt(this.#options, path) === volume) return true;
    }
    return false;
  }

  async entriesIn(volume: string, entries: readonly FolderEntry[]): Promise<FolderEntry[]> {
    const volumes = await Promise.all(entries.map(({ path }) => volumeAt(this.#options, path)));
    return entries.filter((_, i) => volumes[i] === volume);
  }

  nestedIn(volume: string): Promise<NestedFolder[]> {
    const hasVault = (name: string) => this.#options.vaults.hasVault?.(name) ?? false;
    return nestedFolders(this.#options, volume, [...this.#declared.values()], hasVault);
  }

  /** Refuses a folder around a vault of its volume. One that sends already passes, so that it blocks no other edit. */
  async checkNoVault(
    { folder, path, direction = "both" }: FolderEntry,
    declared: readonly FolderEntry[],
  ): Promise<void> {
    const before = declared.find((entry) => entry.folder === folder && entry.path === path);
    if (before && before.direction !== "receive-only") return;
    const volume = await volumeAt(this.#options, path);
    if (volume !== undefined) await this.#options.vaults.checkFolder?.(volume, { folder, direction });
  }

  /** Throws if a new entry of lux9.yaml would copy encrypted files into a plain data directory without saying so. */
  async checkEncryption(entry: FolderEntry, declared: readonly FolderEntry[]): Promise<void> {
    const { folder, path, allowPlainCopy } = entry;
    const isNew = !declared.some((one) => one.folder === folder) && !this.#editing.has(folder);
    if (!isNew || allowPlainCopy) return;
    const { namespace, call, volumes } = this.#options;
    const volume = await volumeAt(this.#options, path);
    const hasPath = async (): Promise<boolean> =>
      await ignoreErrno(["ENOENT", "ENOTDIR"], namespace.walkPath(path, call)) !== undefined;
    if (!await makesPlainCopy(folder, `${volumes.folder}/${volume ?? ""}`, hasPath)) return;
    throw new NineError(
      "EPERM",
      `${
        plainCopyText(folder, this.#home)
      }. To accept the plain copy, add allowPlainCopy: true to this folder`,
    );
  }

  /** Throws if a folder cannot become thin, or ordinary again. One that keeps its mode passes. */
  async checkMode(
    { folder, path, thin = false }: FolderEntry,
    declared: readonly FolderEntry[],
  ): Promise<void> {
    const before = declared.find((entry) => entry.folder === folder && entry.path === path);
    if (thin === (before?.thin ?? false)) return;
    const store = await this.#storeAt(path);
    if (thin) return await this.#checkThin(path);
    const root = store?.thin.roots().find((root) => root.folder === folder);
    if (root) await store!.thin.run("checkDetach", [root.number]);
  }

  async #checkThin(path: string, { endsLimit = false } = {}): Promise<void> {
    checkThin(await this.#storeAt(path), { endsLimit });
    const volume = await volumeAt(this.#options, path);
    if (volume !== undefined) await checkNoDependents(this.#options.copyOf(volume));
  }

  /** Warns of the thin folders that an edit of lux9.yaml removes while their volumes still read from them. */
  async removalWarnings(next: readonly FolderEntry[], declared: readonly FolderEntry[]): Promise<string[]> {
    const warnings: string[] = [];
    for (
      const { folder, path } of declared.filter((entry) => !next.some((one) => nameOf(one) === nameOf(entry)))
    ) {
      const source = await this.#thinSource(folder, path);
      if (source === undefined) continue;
      warnings.push(
        `the volume ${source.volume} has its large files only in ${folder}: lux9 folder rm copies them into the volume`,
      );
    }
    return warnings;
  }

  async #thinSource(folder: string, path: string | undefined): Promise<ThinSource | undefined> {
    const { volumes } = this.#options;
    const volume = path && await volumeAt(this.#options, path);
    return await findThinSource(volumes, volume ? [volume] : volumes.served(), folder);
  }

  #entries(): FolderEntry[] {
    return Array.from(this.#declared.values(), ({ entry }) => entry);
  }

  #entryOf(folder: string): FolderEntry | undefined {
    return this.#entries().find((entry) => entry.folder === folder);
  }

  async #storeAt(path: string): Promise<VolumeStore | undefined> {
    const volume = await volumeAt(this.#options, path);
    return volume === undefined
      ? undefined
      : await ignoreErrno(["ENOENT"], this.#options.volumes.store(volume));
  }

  /** Starts, stops and restarts the folders of lux9.yaml that differ. */
  declare(entries: readonly FolderEntry[]): Promise<void> {
    return this.#serial.run(() => this.#declare(entries));
  }

  async #declare(entries: readonly FolderEntry[]): Promise<void> {
    const wanted = new Map(entries.map((entry) => [nameOf(entry), entry]));
    const stays = (name: string): boolean => {
      const { entry, failure } = this.#declared.get(name) ?? {};
      return failure === undefined && JSON.stringify(wanted.get(name)) === JSON.stringify(entry);
    };
    // First, so that the status lacks no folder while a share takes its time.
    const reals = await Promise.all(
      Array.from(wanted, ([name, entry]) => stays(name) ? undefined : this.#resolve(entry)),
    );
    for (const [name, { entry, running }] of this.#declared) {
      if (stays(name)) continue;
      const isSynced = running !== undefined && running.trouble === undefined;
      await running?.stop();
      this.#declared.delete(name);
      if (wanted.has(name)) continue;
      await this.#memory.note(entry, isSynced);
      await this.#backups.updateMark(entry, "removed");
    }
    this.#engine.retireIndexes((name) => name.startsWith(PREFIX) && !wanted.has(name));
    const before = this.#declared;
    this.#declared = new Map(
      [...wanted].map(([name, entry], i) => [name, before.get(name) ?? this.#begin(name, entry, reals[i])]),
    );
    for (const [name, entry] of wanted) {
      if (before.has(name)) continue;
      if (entry.paused) await this.#notePaused(name, entry);
      if (entry.direction !== "receive-only") await this.#backups.updateMark(entry, "added");
      await this.#memory.note(entry);
    }
    await this.#keepRemoved(entries);
  }

  /** Keeps the indexes of removed folders while their volumes exist. Like paused ones, they must hear of a volume that has gone back. */
  async #keepRemoved(declared: readonly FolderEntry[]): Promise<void> {
    const removed = await this.#memory.noteRemovals(declared);
    this.#removedFolders = removed.map(({ entry }) => entry.folder);
    // A folder that has just been added has yet to take its index.
    this.#engine.expireIndexes(new Set([...removed.map(({ entry }) => entry), ...declared].map(nameOf)));
    for (const { entry, store } of removed) {
      const key = store && `${nameOf(entry)} ${openingOf(store).id}`;
      if (key === undefined || this.#notedOpenings.has(key)) continue;
      await this.#engine.noteRetired(nameOf(entry), openingOf(store!)).then(
        () => this.#notedOpenings.add(key),
        (thrown) => this.#options.onError(entry.folder, entry.path, reasonOf(thrown)),
      );
    }
  }

  /** Undefined if the folder's share does not answer in time. The folders that have failed start again once it does. */
  async #resolve({ folder, path }: FolderEntry): Promise<string | undefined> {
    const lookup = realPath(folder, false);
    const real = await within(SHARE_MS, lookup);
    if (real !== undefined) return real;
    lookup.then(() => this.#serial.run(async () => this.#isStopped || await this.#declare(this.#entries())))
      .catch((thrown) => this.#options.onError(folder, path, reasonOf(thrown)));
  }

  async #notePaused(name: string, { folder, path }: FolderEntry): Promise<void> {
    try {
      const store = await this.#storeAt(path);
      if (store) await this.#engine.notePaused(name, openingOf(store));
    } catch (thrown) {
      this.#options.onError(folder, path, reasonOf(thrown));
    }
  }

  #begin(name: string, entry: FolderEntry, resolved: string | undefined) {
    const { paused, ...spec } = entry;
    const real = resolved ?? localRealPath(entry.folder, false);
    const coverage = () => this.#backups.coverageOf({ entry, real }, [...this.#declared.values()]);
    const placeInVolume = async () => {
      const volume = await volumeAt(this.#options, spec.path);
      const [place] = volume === undefined ? [] : await foldersInVolume(this.#options, volume, [spec]);
      return place && { volumeFolder: (await this.#options.volumes.store(volume!)).folder, top: place.path };
    };
    try {
      if (resolved === undefined && !paused) throw new NineError("ETIMEDOUT", NO_ANSWER);
      const running = paused ? undefined : this.#start({ name, coverage, placeInVolume, ...spec }, real);
      return { entry, real, running, monitor: running && new FolderMonitor(running, real) };
    } catch (thrown) {
      this.#options.onError(entry.folder, entry.path, reasonOf(thrown));
      return { entry, real, failure: reasonOf(thrown) };
    }
  }

  rows(): Promise<FolderRow[]> {
    const synced = [...this.#declared.values(), ...this.#running.values()].map(({ real }) => real);
    return Promise.all(
      [...this.#declared.values()].map(async ({ entry, real, running, monitor, failure }) => {
        await monitor?.noticeMounts();
        const { folder, path, direction = "both", thin, backup } = entry;
        const { ignoredBelow = [], outsideLinks, ...status } = await running?.status() ??
          idleStatus(failure === undefined ? "paused" : "failing", failure);
        const isStalled = status.state !== "failing" && await monitor?.isStalled();
        const missed = await missedExclusions(this.#options, entry);
        return {
          folder,
          path,
          direction,
          ...thin && { thin },
          ...backup && { backup },
          ...status,
          ...groupIgnored(real, ignoredBelow, backup ? [...synced, ...this.#removedFolders] : []),
          ...missed.length > 0 && { missedExclusions: missed },
          ...await linkGaps(this.#options, { entry, real }, { ...status, outsideLinks }, [
            ...this.#declared.values(),
          ]),
          ...isStalled && { isStalled },
        };
      }),
    );
  }

  /** The facts of a volume's folders and links. */
  async facts(volume: string): Promise<FolderFacts[]> {
    return await Promise.all((await this.#foldersOf(volume)).map((one) => factsOf(one)));
  }

  async reports(volume: string, cursors: readonly RightsCursor[]): Promise<BackedUpFolder[]> {
    return await folderReports(this.#options, volume, await this.#foldersOf(volume), cursors);
  }

  /** Waits until the volume has the present files of all folders that send to it. Returns those that failed. */
  async flush(volume: string, signal: AbortSignal): Promise<Gap[]> {
    const sending = (await this.#foldersOf(volume)).filter(({ direction }) => direction !== "receive-only");
    return (await Promise.all(sending.map((one) => flushFolder(one, signal)))).flatMap((gap) => gap ?? []);
  }

  async pendingPaths(volume: string): Promise<PendingPaths> {
    const pending = new Map<string, string[]>();
    for (const { folder, running } of await this.#foldersOf(volume)) {
      // A Worker that has ended is reported by the waits below.
      pending.set(folder, await running?.pendingPaths().catch(() => []) ?? []);
    }
    return pending;
  }

  /** Waits until the volume has what was changed in its folders while a command ran. Returns why it has not. */
  async awaitSent(
    volume: string,
    { pending, ...times }: SentChanges,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const waits = (await this.#foldersOf(volume)).map((one) =>
      awaitSent(one, { ...times, pendingBefore: pending?.get(one.folder) ?? [] }, signal)
    );
    return (await Promise.all(waits)).find(Boolean);
  }

  /** Waits until the volume's folders show these changes. Returns why one does not. */
  async awaitReceived(
    volume: string,
    changes: AwaitedChanges,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    for (const one of await this.#foldersOf(volume)) {
      const [place] = one.isSingle ? [] : await foldersInVolume(this.#options, volume, [one]);
      const trouble = await awaitReceived(one, place?.path, changes, signal);
      if (trouble) return trouble;
    }
  }

  async #foldersOf(volume: string): Promise<KnownFolder[]> {
    // A folder that is being paused is in neither list.
    await this.#serial.idle;
    const all = [
      ...this.#running.values().map((running) => ({ ...running.spec, running })),
      ...this.#declared.values().flatMap(({ entry, running, failure }) =>
        running ? [] : [{ ...entry, failure }]
      ),
    ];
    const volumes = await Promise.all(all.map(({ path }) => volumeAt(this.#options, path)));
    return all.filter((_, i) => volumes[i] === volume);
  }

  /** Throws if changes on their way to or from the folder have stalled. The folder's row has its own problems. */
  async #scan(known: KnownFolder, signal: AbortSignal, { isThorough = false } = {}): Promise<void> {
    const volume = known.direction === "send-only" ? undefined : await volumeAt(this.#options, known.path);
    const before = volume === undefined ? [] : await this.#options.catchUp(volume, signal);
    const own = await flushFolder(known, signal, { isThorough });
    const gaps = [...before, ...own ? [own] : []].filter(({ state }) => state === "behind");
    if (gaps.length > 0) throw new NineError("EIO", `Not in sync, as ${gaps.map(gapText).join("; ")}`);
    // A link has no row, and neither has a folder that was removed meanwhile.
    const hasRow = this.#declared.values().some(({ running }) =>
      running === known.running && running?.trouble
    );
    if (own && !hasRow) throw new NineError("EIO", `Not in sync, as ${gapText(own)}`);
  }

  /** For `/status`, which other users may read too, so it names no file. */
  errorCount(): number {
    return [...this.#declared.values()].filter(({ running, failure }) => failure ?? running?.trouble).length;
  }

  /** Carries out a line of `/folders.ctl`. */
  async command(line: string, call: RequestContext): Promise<void> {
    const [verb, folder, ...rest] = splitWords(line);
    if (verb === "add" && rest.length >= 1 && rest.length <= 3 && MODES.includes(rest[2])) {
      const direction = rest.at(1) ?? this.#entries().find((entry) => entry.folder === folder)?.direction;
      return await this.#add(folder, rest[0], direction, rest[2]);
    }
    if (verb === "name" && rest.length === 1) return await this.#noteName(folder, rest[0]);
    if (verb === "check-thin" && rest.length === 1) {
      return await this.#checkThin(rest[0], { endsLimit: true });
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
    const running = this.#running.get(folder);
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
      const failure = entry && this.#declared.get(nameOf(entry))?.failure;
      throw new NineError("EBUSY", `${folder} is not running: ${failure ?? "lux9 folder resume continues"}`);
    }
    await orAborted(orders[verb as keyof typeof orders](), call.signal);
  }

  async #revert(running: RunningFolder, entry: FolderEntry | undefined): Promise<void> {
    if (entry?.backup && (await running.status()).isContinuing) await this.#backups.noteReverted(entry);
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
    const source = how === "force" ? undefined : await this.#thinSource(folder, entry?.path);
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
    const running = this.#entryOf(folder) && this.#running.get(folder);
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
    if (takesOver && !this.#entryOf(folder)) this.#backups.noteTakeOver(folder);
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
        backup ??= (await this.#memory.formerEntry(volume, { folder, path }))?.backup ??
          await this.#backups.inherited(volume, { folder, path });
      }
      this.#checkPlace({ folder, path, backup, real });
      await fromShare(folder, checkFolder(folder, real));
      await this.#checkPath(path);
    }
    const prepared = volume === undefined
      ? undefined
      : await this.#backups.prepare(volume, folder, before, backup);
    if (prepared) backup = prepared.backup;
    // The edit checks this too, but its refusal would name a line of lux9.yaml that the user has not written.
    if (mode === "thin") await this.#checkThin(path, { endsLimit: true });
    else if (mode) await this.checkMode({ folder, path }, entries);
    const store = mode === "thin" ? await this.#storeAt(path) : undefined;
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
      const running = this.#running.get(folder);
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
      if (await ignoreErrno(["ENOENT"], this.#access.volumeOf(node))) return;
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

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#serial.idle;
    await Promise.all([...this.#running.values()].map((running) => running.stop()));
    await Promise.all([this.#engine, ...this.#shareRunners.values()].map((runner) => runner.close()));
  }
}

/** Fails if a call on the folder does not return in time. */
async function fromShare<T>(folder: string, call: Promise<T>): Promise<T> {
  const answer = await within(SHARE_MS, call.then((value) => ({ value })));
  if (answer) return answer.value;
  throw new NineError(
    "ETIMEDOUT",
    `${folder} has not answered for ${SHARE_MS / 1000} s: check its disk or network share, and try again`,
  );
}

function notSynced(folder: string): NineError {
  return new NineError("ENOENT", `${folder} is not synced: lux9 folder ls lists the folders that are`);
}

function nameOf({ folder, path }: FolderEntry): string {
  return PREFIX + hash("sha256", `${folder}\0${path}`, "hex").slice(0, 16);
}
