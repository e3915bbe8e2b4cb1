import { hash } from "node:crypto";
import { NineError } from "../../9p/mod.ts";
import {
  FolderRunner,
  type FolderSpec,
  idleStatus,
  type RightsCursor,
  type RunningFolder,
  type TreeAccess,
} from "./sync/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { ignoreErrno, reasonOf } from "../../os/mod.ts";
import type { FolderFacts, Gap } from "../../lib/stages/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { shareOf } from "./sync/disk/linked_directory.ts";
import { FolderCommands } from "./folder_commands.ts";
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
import { foldersInVolume, namespaceAccess, openingOf, storeAt, volumeAt } from "./namespace_access.ts";
import { checkPlace, type FolderLocation } from "./check_place.ts";
import { localRealPath, realPath } from "./real_path.ts";
import { missedExclusions } from "./backups/missed_exclusions.ts";
import { linkGaps } from "./links/link_gaps.ts";
import { groupIgnored } from "./backups/group_ignored.ts";
import { type NestedFolder, nestedFolders } from "./backups/nested_folders.ts";
import { fromShare, SHARE_MS } from "./from_share.ts";
import { checkMode } from "./check_mode.ts";
import { within } from "../../lib/async/pause.ts";
import { removalWarnings } from "./thin_removal.ts";
import { makesPlainCopy, plainCopyText } from "./plain_copy.ts";
import { FolderMemory } from "./folder_memory.ts";
import { BackupFolders } from "./backups/backup_folders.ts";
import type { NodeFoldersOptions } from "./options.ts";
import { type BackedUpFolder, folderReports } from "./folder_reports.ts";

const PREFIX = "folder-";
const NO_ANSWER = "Its network share does not answer. The node continues by itself when it does";

/** The plain folders of a node: those of lux9.yaml, and those that other services start. */
export class NodeFolders {
  readonly commands: FolderCommands;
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
  #isStopped = false;

  constructor(options: NodeFoldersOptions) {
    this.#options = options;
    // An encrypted home's ciphertext is beside it, and changes with every write.
    this.#home = Deno.realPathSync(options.home).replace(/(\.encrypted)\/open\/home$/, "$1");
    this.#access = namespaceAccess(options);
    this.#backups = new BackupFolders(options);
    this.#memory = new FolderMemory(options);
    this.#engine = this.#newRunner();
    this.commands = new FolderCommands(options, {
      access: this.#access,
      backups: this.#backups,
      memory: this.#memory,
      running: this.#running,
      declared: () => [...this.#declared.values()],
      failureOf: (entry) => this.#declared.get(nameOf(entry))?.failure,
      checkPlace: (location) => this.#checkPlace(location),
    });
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
    const isNew = !declared.some((one) => one.folder === folder) && !this.commands.isEditing(folder);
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

  checkMode(entry: FolderEntry, declared: readonly FolderEntry[]): Promise<void> {
    return checkMode(this.#options, entry, declared);
  }

  removalWarnings(next: readonly FolderEntry[], declared: readonly FolderEntry[]): Promise<string[]> {
    return removalWarnings(this.#options, next, declared);
  }

  #entries(): FolderEntry[] {
    return Array.from(this.#declared.values(), ({ entry }) => entry);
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
      const store = await storeAt(this.#options, path);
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

  /** For `/status`, which other users may read too, so it names no file. */
  errorCount(): number {
    return [...this.#declared.values()].filter(({ running, failure }) => failure ?? running?.trouble).length;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#serial.idle;
    await Promise.all([...this.#running.values()].map((running) => running.stop()));
    await Promise.all([this.#engine, ...this.#shareRunners.values()].map((runner) => runner.close()));
  }
}

function nameOf({ folder, path }: FolderEntry): string {
  return PREFIX + hash("sha256", `${folder}\0${path}`, "hex").slice(0, 16);
}
