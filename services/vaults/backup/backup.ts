import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause, within } from "../../../lib/async/pause.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import type { Gap } from "../../../lib/stages/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { claimOf, damageText, upgradeRefusal } from "../head/mod.ts";
import { incarnationOf, runJob, type UpdateJob, volumeFacts } from "../job/mod.ts";
import { lockWhenFree, type VaultStore, Watchdog } from "../store/mod.ts";
import { type BackupFile, backupName, writeBackup } from "../backup_file.ts";
import { connect, nameOf, shareOf } from "../locations.ts";
import type { VaultRow } from "../vault_row.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { VaultReader } from "./vault_reader.ts";
import { hasAllContents, lacksOnlyHistory, passFrom } from "../absent_contents.ts";
import { changedDisk } from "../changed_disk.ts";
import { readinessOf } from "../format_upgrade.ts";
import { knownPapers, retirePaper } from "../home_paper.ts";
import {
  claimAction,
  hasOfferedAllFiles,
  headsSeen,
  isAuditDue,
  lockModeFor,
  reasonToWrite,
} from "./backup_rules.ts";
import { FirstScans } from "./first_scan.ts";
import { Incidents } from "./incidents.ts";
import { ObjectLocks } from "./object_locks.ts";
import { ReadRefusals } from "./read_refusals.ts";
import { Schedule } from "./schedule.ts";
import { Scrubber } from "./scrubber.ts";
import { exclusionsOf, type SourceFolder, sourceFolders } from "./source_folders.ts";
import { storedRecordsOf, withLatestRecord } from "./stored_records.ts";
import { VaultAccess } from "./vault_access.ts";
import { hasLongerRetention, hasUnstoredChanges, lackingDigest } from "./unstored.ts";
import { type BackupFailure, backupFailureOf, backupRow, incompleteness } from "./backup_row.ts";
import { sighting, VaultAbsent, withDisk } from "./vault_disk.ts";
import { watchFolderCalls } from "./folder_calls.ts";
import { lockWatch, watchedStore } from "./watched_store.ts";

/** `vault sync` lists all objects, and reads this many. */
const SYNC_OBJECTS = 8;

const OPENING_MS = 15_000;
const LOOK_MS = 100;
const MEMBER_UPLOAD_MS = 60_000;
const MEMBER_LOOK_MS = 1000;
/** A node that stops has this long to store its last changes. */
const LAST_MS = 8000;
/** A scan that ends within this time is not worth an update of its own. */
const SHORT_SCAN_MS = 500;

export type Request =
  & Pick<
    UpdateJob,
    | "paper"
    | "replacesPaper"
    | "paperKey"
    | "audit"
    | "claim"
    | "forgets"
    | "checkpoints"
    | "upgrades"
    | "compresses"
    | "prunes"
    | "isWithoutMesh"
    | "takesOver"
    | "onlyBegins"
  >
  & {
    readonly creates?: boolean;
    /** Until this resolves, the update uploads the contents of a first backup. It stores no state. */
    readonly scan?: Promise<void>;
  };

/** Keeps one volume and one vault equal. */
export class Backup {
  readonly access: VaultAccess;
  readonly incidents: Incidents;
  readonly locks: ObjectLocks;
  readonly scrubber: Scrubber;
  readonly refusals: ReadRefusals;
  /** Watches the calls of the running update on the vault. */
  readonly watchdog: Watchdog = new Watchdog();
  readonly #updating = new Serial();
  readonly #evicting = new Serial();
  readonly #saving = new Serial();
  readonly #stop = new AbortController();
  readonly reader: VaultReader = new VaultReader({
    signal: this.#stop.signal,
    open: async (signal) => this.access.openToRead(await this.#volume(), signal),
    known: (store) => ({
      seen: this.file.memory.head,
      writers: this.access.members()?.writers,
      self: incarnationOf(store),
    }),
    onDamage: (damage) => this.incidents.noteDamage(damage),
  });
  /** The heads that the vault had when this node last found it changed. */
  foundHeads: readonly string[] = [];
  /** A command is about to make the volume rely on this vault. */
  #isClaiming = false;
  readonly #schedule = new Schedule();
  #store: { readonly store: VolumeStore; readonly forget: () => void } | undefined;
  /** The heads and members at the end of the last update. */
  #lastVaultState: string | undefined;
  /** The index's last operation and transaction when the last update began. */
  #appliedAtStart = 0;
  #seqAtStart = 0;
  /** A folder's rights or gaps have changed since the last update began. The volume shows neither. */
  #isFolderChanged = false;
  #lastAuditMs = -Infinity;
  /** The bytes that the running update has transferred. Undefined while none runs. */
  #transferredBytes: number | undefined;
  #lastError: BackupFailure | undefined;
  /** An update has ended well since the node's start, and none has failed since. */
  #isKeepingUp = false;
  #absence: VaultAbsent["absence"] | undefined;
  #looking: Promise<void> | undefined;
  readonly #firstScans: FirstScans;

  /** `work` is its folder in the home, and `homeSecret` opens vaults without a mesh. */
  constructor(
    readonly host: VaultsHost,
    readonly work: string,
    public file: BackupFile,
    homeSecret: () => Promise<Uint8Array>,
    /** Called when more of a bounded volume may be safe in the vault. */
    readonly onStored: () => void,
  ) {
    this.access = new VaultAccess(host, this, homeSecret);
    this.#firstScans = new FirstScans(host, this, this.#stop.signal);
    this.incidents = new Incidents(host, {
      signal: this.#stop.signal,
      file: () => this.file,
      save: (changes) => this.save(changes),
      betweenUpdates: (act) => this.betweenUpdates(act),
      hasFailed: () => this.#lastError !== undefined,
      forgetVaultState: () => this.#lastVaultState = undefined,
      wake: () => this.wake(),
    });
    this.locks = new ObjectLocks(host.buckets, this, this.#stop.signal);
    this.refusals = new ReadRefusals({
      signal: this.#stop.signal,
      file: () => this.file,
      peek: (signal) => this.access.peek(signal),
      // On a full disk the refusal stays in memory.
      save: (scrub) => this.save({ memory: { ...this.file.memory, scrub } }).catch(host.onError),
    });
    this.scrubber = new Scrubber({
      work,
      signal: this.#stop.signal,
      file: () => this.file,
      isUpdating: () => this.#transferredBytes !== undefined,
      peek: (signal) => this.access.peek(signal),
      save: (scrub) => this.save({ memory: { ...this.file.memory, scrub } }),
      onDamage: (damage) => this.incidents.suspect([...damage.keys()], damageText(damage)!),
      onError: (errno, text) => this.incidents.report(errno, text),
    });
  }

  get name(): string {
    return nameOf(this.host, this.file.place);
  }

  /** Whether the vault has this replica's claim. */
  get isClaimed(): boolean {
    return claimOf(this.file.memory.head, this.file.incarnation ?? "") !== undefined;
  }

  /** Whether contents have left the replica for this vault. That outlasts the bound, until they are all back. */
  hasContentsOf(store: VolumeStore): boolean {
    const { vault } = store.cache.settings;
    return vault === undefined ? this.isClaimed && !hasAllContents(store) : vault === backupName(this.file);
  }

  /** The records of this incarnation of the replica whose trees the vault has as restore points. */
  storedRecords(incarnation: string): number[] {
    return storedRecordsOf(this.file, incarnation, Date.now() / 1000);
  }

  /** Updates the vault in the background from now on. */
  start(): void {
    if (!this.host.isLasting) return;
    if (this.isFirstUpload) this.#firstScans.hold(this.#resumeFirstScan());
    void this.#schedule.run(
      this.file.place,
      async () => {
        const isDone = await this.#run().then(() => true, () => false);
        if (!isDone && this.#lastError?.state !== "failed") return "unreachable";
        // A vault that takes no more changes, as on a full disk, still has its restore points.
        await this.refusals.retry();
        this.scrubber.resume();
        return isDone ? "done" : "failed";
      },
      this.#stop.signal,
    );
  }

  /** The volume, the members or the vault may have changed. */
  wake(): void {
    this.#schedule.wake();
  }

  /** Compares the remembered folders with lux9.yaml, and returns those that the backup has lost. */
  async noteFolders(): Promise<SourceFolder[]> {
    const declared = await this.host.declaredFolders(this.file.volume);
    const before = this.file.sources;
    const sources = sourceFolders(before ?? [], declared);
    // The settings of a backup that has not begun, or has ended, must not appear in the home.
    const isActive = this.file.memory.head !== undefined && !this.#stop.signal.aborted;
    if (isActive && JSON.stringify(sources) !== JSON.stringify(before)) {
      // On a full disk they stay in memory, and the next update stores them.
      await this.save({ sources }).catch(this.host.onError);
    }
    return sources.filter(({ isLost }) => isLost);
  }

  folderChanged(): void {
    this.noteFolders().catch(this.host.onError);
    const { head } = this.file.memory;
    const recordsRights = this.#transferredBytes !== undefined || head === undefined || head.format >= 4;
    if (!recordsRights || !this.access.mayWrite()) return;
    this.#isFolderChanged = true;
    this.wake();
  }

  /** Waits until the volume has the present files of its folders, and returns their gaps. A first backup uploads contents meanwhile. */
  async awaitScan(request: Request, signal: AbortSignal): Promise<Gap[]> {
    const gaps = this.host.flush(this.file.volume, signal);
    if (!this.isFirstUpload) return await gaps;
    const scan = this.#firstScans.hold(gaps);
    if (!await within(SHORT_SCAN_MS, scan.then(() => true))) {
      // The row shows a failure, and the update after the scan tries again.
      this.#run({ ...request, onlyBegins: true, scan }).catch(() => {});
    }
    await this.#firstScans.ended(await gaps);
    return await gaps;
  }

  /** Updates the vault now. Returns the incidents that it met, and a gap if changes from before the call are not stored. */
  async sync(request: Request = {}): Promise<{ incidents: string[]; gaps: Gap[] }> {
    // The run reports a volume that does not open.
    const last = await this.#volume().then(({ log }) => log.last, () => 0);
    const incidents = await this.#runForCommand({ audit: SYNC_OBJECTS, checkpoints: "to free", ...request });
    await this.refusals.retry();
    if (request.audit !== 0) incidents.push(...await this.#scrubAfterSync());
    await this.locks.keepNow();
    if (this.access.isGuestOfNode) await this.#awaitUpload();
    if (!this.#hasChanges()) return { incidents, gaps: [] };
    if (!this.access.mayWrite()) {
      const reason = this.access.isGuestOfNode
        ? "a guest only reads a vault node, so a member stores these changes once it has them"
        : "this node only reads the volume, so a node that may change it must store the changes";
      return { incidents, gaps: [{ stage: "vault", state: "behind", reason }] };
    }
    const store = this.#store?.store;
    const hasRecordedAll = this.#appliedAtStart >= last && !store?.isFull;
    if (hasRecordedAll && !store?.hasStuckWrites?.()) return { incidents, gaps: [] };
    const reason = hasRecordedAll
      ? "it cannot record writes to damaged or missing contents: see lux9 cat /log/errors"
      : "it cannot record its latest writes, as on a full disk: see lux9 status";
    return { incidents, gaps: [{ stage: "volume", name: this.file.volume, state: "behind", reason }] };
  }

  /** Whether the volume has changes that the vault lacks. Throws if the volume does not open. */
  async lacksChanges(): Promise<boolean> {
    await this.#volume();
    return this.#hasChanges();
  }

  /** Updates the vault now, without an audit. Without a request, only if either side has changed. */
  async send(request?: Request): Promise<void> {
    await this.#runForCommand(request);
  }

  /** Raises the vault's format, also if the versions of some nodes are unknown. */
  async upgrade(): ReturnType<Backup["sync"]> {
    const refusal = upgradeRefusal(readinessOf(this.host, this.file.volume, await this.#volume()));
    if (refusal && !this.file.memory.head?.archive) {
      throw new NineError("EBUSY", `The vault keeps its format: ${refusal}`);
    }
    return await this.sync({ upgrades: true });
  }

  /** Records the replica's claim, and then calls `act`. The vault is read whole before it gets the only copy of anything. */
  async claiming(isRestored: boolean, act: () => Promise<void>): Promise<void> {
    if (this.isClaimed && this.#takesEvicted) return await act();
    try {
      const claim = { name: this.#nodeName };
      await this.#runForCommand({ claim, ...!isRestored && { audit: Infinity, checkpoints: "now" } });
      await act();
    } finally {
      this.#isClaiming = false;
    }
  }

  /** Evicts contents that the vault's present head keeps for the replica. A checkpoint that drops packs never runs meanwhile. */
  async evict({ cache }: VolumeStore): Promise<number> {
    while (this.#transferredBytes !== undefined && this.file.memory.isFreeing) await pause(LOOK_MS);
    return await this.#evicting.run(() => {
      const { isFreeing, damaged } = this.file.memory;
      if (isFreeing || damaged || this.incidents.hasSuspects) {
        throw new NineError("EAGAIN", this.#lastError?.reason ?? "its last update has not ended well");
      }
      return cache.evict(this.reader);
    });
  }

  /** Notices a disk that was unplugged, plugged in or exchanged since the last update. Calls that overlap share one look. */
  look(): Promise<void> {
    return this.#looking ??= this.#look().finally(() => this.#looking = undefined);
  }

  async #look(): Promise<void> {
    const { place } = this.file;
    const lastState = this.#lastVaultState;
    const wasAway = this.#lastError?.state === "away";
    if (!("path" in place) || !wasAway && (lastState === undefined || this.#lastError)) return;
    const vault = await connect(this.host, place, this.#stop.signal);
    try {
      const found = JSON.stringify([await this.access.heads(vault), this.access.members()]);
      if (!wasAway && found === lastState) return;
      if (this.#lastError?.state === "away") this.#lastError = undefined;
      if (this.#lastVaultState === lastState) this.#lastVaultState = undefined;
    } catch (thrown) {
      this.#failed(thrown);
      if (wasAway) return;
    } finally {
      vault.close();
    }
    this.wake();
  }

  /** With `flushes`, first tries to store the last changes. */
  async stop(flushes: boolean): Promise<void> {
    if (
      flushes && this.host.isLasting && this.#lastError === undefined && this.access.mayWrite() &&
      !this.#firstScans.running() && (this.#hasChanges() || this.#isFolderChanged)
    ) {
      // The run reports its own failure, and the next start stores the changes.
      await within(LAST_MS, this.#run().catch(() => {}));
    }
    this.#stop.abort(new NineError("EINTR", "The node has stopped using the vault"));
    await Promise.all([
      this.#updating.idle,
      this.reader.ended,
      this.locks.running,
      this.scrubber.ended,
      this.refusals.ended,
    ]);
    this.#store?.forget();
  }

  async save(changes: Partial<BackupFile>): Promise<void> {
    this.file = { ...this.file, ...changes };
    await this.#saving.run(() => writeBackup(this.work, this.file));
  }

  /** Runs `act` while no update of this node uses the vault. */
  betweenUpdates<T>(act: () => Promise<T>): Promise<T> {
    return this.#updating.run(act);
  }

  /** The volume on this node; undefined if it is gone or does not open, which the updates report. */
  async replica(): Promise<VolumeStore | undefined> {
    const { volume, id } = this.file;
    if (!this.host.volumes.has(volume)) return undefined;
    const store = await this.host.volumes.store(volume).catch(() => undefined);
    return store?.index.meta("volume") === id ? store : undefined;
  }

  row(): VaultRow {
    const store = this.#store?.store;
    const { stall } = this.watchdog;
    const row = backupRow(this.host, this.file, {
      store,
      hasChanges: this.#hasChanges(),
      hasOfferedAll: this.#hasOfferedAll,
      isLackingJudged: this.#isLackingJudged,
      isSettled: this.#lastVaultState !== undefined && !(this.#isFolderChanged && this.access.mayWrite()),
      takesEvicted: store !== undefined && !store.thin.isOn && this.hasContentsOf(store),
      bytes: this.#transferredBytes,
      trouble: stall === undefined ? this.#lastError : { state: "failed", reason: stall },
      isKeepingUp: this.#isKeepingUp,
    });
    return this.refusals.addTo(this.locks.addTo(withDisk(row, this.file, this.#absence)));
  }

  /** Without a running node, only commands can read the vault back. Returns the incidents of a repair. */
  async #scrubAfterSync(): Promise<string[]> {
    if (this.host.isLasting) {
      if ("path" in this.file.place) this.scrubber.release();
      return [];
    }
    await this.scrubber.stepNow();
    return this.file.memory.damaged ? await this.#runForCommand({}) : [];
  }

  /** Gives a member that is online some time to store a guest's changes. */
  async #awaitUpload(): Promise<void> {
    const endMs = performance.now() + MEMBER_UPLOAD_MS;
    while (this.#hasChanges() && this.access.isUploaderOnline() && performance.now() < endMs) {
      await pause(MEMBER_LOOK_MS, this.#stop.signal);
      await this.#runForCommand();
    }
  }

  #hasChanges(): boolean {
    return hasUnstoredChanges(this.#store?.store, this.file.memory, this.access.mayWrite());
  }

  /** The vault had the contents of all current files, when that was last judged. */
  get #hasOfferedAll(): boolean {
    return this.file.lacking?.isOnlyHistory ?? true;
  }

  get #isLackingJudged(): boolean {
    return this.file.lacking?.digest === lackingDigest(this.file.memory.head);
  }

  /** Finds out whether current files need the contents that the vault lacks. The answer must outlast a restart. */
  async #judgeLacking(store: VolumeStore, { wasAudit }: { wasAudit: boolean }): Promise<void> {
    const { head, hasUnreadable = false } = this.file.memory;
    const pieces = head?.lacking ?? [];
    const wasReadOnly = !this.access.mayWrite();
    const isOnlyHistory = await hasOfferedAllFiles({
      lackingCount: pieces.length,
      wasReadOnly,
      wasAudit,
      hadOfferedAll: this.#hasOfferedAll,
      isWhole: !store.mode.isOnDemand,
      isThin: store.thin.isOn,
      hasUnreadable,
      lacksOnlyHistory: () => lacksOnlyHistory(store, pieces, { wasReadOnly }),
    });
    const digest = lackingDigest(head);
    if (digest === this.file.lacking?.digest && isOnlyHistory === this.#hasOfferedAll) return;
    // On a full disk the answer stays in memory, and the update goes on.
    await this.save({ lacking: digest === undefined ? undefined : { digest, isOnlyHistory } })
      .catch(this.host.onError);
  }

  /** Sharing a volume is the consent that other machines change its backup folder. */
  async #isSource(): Promise<boolean> {
    const hasFolder = await this.host.hasOneWayBackup(this.file.volume);
    if (hasFolder && this.file.awaitsFolder) await this.save({ awaitsFolder: undefined });
    return (hasFolder || this.file.awaitsFolder === true) && !this.access.members();
  }

  async #hasSourceChanged(): Promise<boolean> {
    const recorded = this.file.memory.head?.source;
    if (await this.#isSource() !== (recorded !== undefined)) return true;
    const exclusions = recorded && exclusionsOf(await this.host.declaredFolders(this.file.volume));
    return exclusions !== undefined && JSON.stringify(exclusions) !== JSON.stringify(recorded!.exclusions);
  }

  /** The vault has a head, but no state yet. */
  get isFirstUpload(): boolean {
    const { head } = this.file.memory;
    return head !== undefined && head.checkpoint === undefined && this.access.mayWrite();
  }

  get #takesEvicted(): boolean {
    return this.#store?.store.cache.settings.vault === backupName(this.file);
  }

  get #nodeName(): string {
    return this.host.mesh()?.kept.self?.name ?? Deno.hostname();
  }

  #claimFor(store: VolumeStore): UpdateJob["claim"] {
    const action = claimAction({
      takesEvicted: this.#takesEvicted,
      isClaimed: this.isClaimed,
      isClaiming: this.#isClaiming,
      hasAllContents: () => hasAllContents(store),
    });
    if (action === "hold") return { name: this.#nodeName };
    return action === "end" ? "none" : undefined;
  }

  /** Fails when the vault stalls. An update that has not begun by then is dropped, so that those of cron do not pile up. */
  async #runForCommand(request?: Request): Promise<string[]> {
    const dropped = new AbortController();
    try {
      return await this.watchdog.orStalled(this.#run(request, dropped.signal));
    } finally {
      dropped.abort();
    }
  }

  /** A node that was stopped during the scan of a first backup must not store half of the folder as its first restore point. */
  async #resumeFirstScan(): Promise<void> {
    // The scan of a volume with a cache limit may itself wait for an update.
    if ((await this.replica())?.cache.isBounded === false) await this.awaitScan({}, this.#stop.signal);
  }

  /** Without a request, it runs a job only if something has changed, and only after the scan of a first backup. */
  #run(request?: Request, dropped?: AbortSignal): Promise<string[]> {
    const scans = request === undefined ? this.#firstScans.running() : undefined;
    if (scans) return scans.then(() => this.#run(request, dropped));
    return this.#updating.run(async () => {
      const incidents: string[] = [];
      if (dropped?.aborted) return incidents;
      try {
        this.#stop.signal.throwIfAborted();
        const before = incompleteness(this.file, this.#hasOfferedAll);
        await this.#update(request, incidents);
        // Only an update that stores a state ends an earlier failure.
        if (request?.scan) return incidents;
        this.#lastError = undefined;
        this.#isKeepingUp = true;
        if (request === undefined) void this.locks.keep();
        const incomplete = incompleteness(this.file, this.#hasOfferedAll, this.#store?.store.thin.isOn);
        if (incomplete && !before) this.incidents.report(Errno.EIO, incomplete.reason);
        return incidents;
      } catch (thrown) {
        // A wrong paper key or id is the command's failure, and not the vault's.
        if (request?.prunes) this.wake();
        else if (!this.#stop.signal.aborted) this.#failed(thrown);
        else this.#lastError = { state: "failed", reason: reasonOf(this.#stop.signal.reason) };
        // Damage that a command has found must not wait for the next poll.
        if (request && this.file.memory.damaged) this.wake();
        throw thrown;
      } finally {
        this.#transferredBytes = undefined;
      }
    });
  }

  async #update(request: Request | undefined, incidents: string[]): Promise<void> {
    const { volume, place, folder } = this.file;
    const { signal } = this.#stop;
    const store = await this.#volume();
    await orAborted(this.noteFolders(), signal);
    if (!request?.onlyBegins) await this.#firstScans.check(store);
    // The last update was interrupted, or made by an earlier release, and the vault may be away now.
    // Damage in the replica must not keep this update from running, and is reported after it.
    if (!this.#isLackingJudged) await ignoreErrno(["EIO"], this.#judgeLacking(store, { wasAudit: false }));
    if ("node" in place) this.access.checkShare(shareOf(this.host.mesh(), volume)?.id);
    const vault = this.refusals.watch(await connect(this.host, place, signal));
    try {
      const watch = <T>(call: Promise<T>) => this.watchdog.watch(orAborted(call, signal));
      const heads = () => watch(this.access.heads(vault));
      const isAudit = isAuditDue({
        sinceAuditMs: performance.now() - this.#lastAuditMs,
        isBounded: store.cache.isBounded,
        hasOfferedAll: this.#hasOfferedAll,
        hasDamage: this.file.memory.head?.damaged !== undefined,
      });
      const found = request?.creates
        ? await ignoreErrno(["ENOENT"], watch(vault.heads(folder))) ?? []
        : await heads();
      const isVaultUnchanged = !request?.creates &&
        JSON.stringify([found, this.access.members()]) === this.#lastVaultState;
      if (!isVaultUnchanged) {
        this.foundHeads = found;
        const changes = await watch(changedDisk(this.file, found, this.hasContentsOf(store)));
        if (changes) await this.save(changes);
      }
      const hasNewsToWrite = await this.#reasonToWrite(store) !== undefined;
      if (request === undefined && isVaultUnchanged && !isAudit && !hasNewsToWrite) return;
      this.#lastVaultState = undefined;
      this.#transferredBytes = 0;
      const mode = lockModeFor({ mayWrite: this.access.mayWrite(), creates: request?.creates ?? false });
      await this.watchdog.watch(
        orAborted(lockWhenFree(vault, folder, mode, signal), signal),
        lockWatch(place),
      );
      const beganMs = performance.now();
      const job = await this.#prepareJob(store, { ...isAudit && { audit: 0 }, ...request });
      const startMs = Date.now();
      this.#appliedAtStart = store.index.applied;
      this.#seqAtStart = store.index.seq;
      try {
        await this.#runJob(job, store, vault, incidents, request?.scan);
      } finally {
        if (request === undefined) this.#schedule.rest(beganMs);
      }
      if (!job.onlyBegins) {
        if (job.audit === Infinity) await this.scrubber.noteFullRead(startMs).catch(this.host.onError);
        await this.incidents.noteFindings(job, incidents);
      }
      await this.#judgeLacking(store, { wasAudit: job.audit !== undefined });
      const storedRecords = job.volume.isThin && this.#hasOfferedAll && withLatestRecord(this.file);
      if (storedRecords) await this.save({ storedRecords });
      const handled = headsSeen({ before: found, after: await heads(), lastRead: this.file.memory.headName });
      this.#lastVaultState = JSON.stringify([handled, job.members]);
      if (job.members && this.file.incident?.isOutsider) await this.save({ incident: undefined });
      if (job.audit !== undefined && !job.onlyBegins) this.#lastAuditMs = performance.now();
      await orAborted(this.noteFolders(), signal);
      const seen = await watch(sighting(this.host, this.file));
      if (seen) await this.save(seen);
    } finally {
      vault.close();
    }
  }

  #reasonToWrite(store: VolumeStore): ReturnType<typeof reasonToWrite> {
    return reasonToWrite({
      mayWrite: this.access.mayWrite(),
      isFolderChanged: this.#isFolderChanged,
      isGuest: this.file.memory.isGuest ?? false,
      hasOfferedAll: this.#hasOfferedAll,
      hasUnstoredChanges: () => this.#hasChanges(),
      mayEndClaim: () => this.#claimFor(store) === "none",
      hasSourceChanged: () => this.#hasSourceChanged(),
      hasLongerRetention: () => hasLongerRetention(store, this.file.memory.head),
      hasIndexChanged: () => this.#seqAtStart !== store.index.seq,
    });
  }

  /** Runs an update in a Worker, and adds the incidents that it reports to `incidents`. */
  async #runJob(
    job: UpdateJob,
    store: VolumeStore,
    vault: VaultStore,
    incidents: string[],
    scan?: Promise<void>,
  ): Promise<void> {
    using folderCalls = watchFolderCalls();
    const signal = AbortSignal.any([this.#stop.signal, folderCalls.blocked]);
    await runJob(
      "update",
      { ...job, folderCalls: folderCalls.counter },
      {
        store: watchedStore(vault, this.watchdog),
        signal,
        exchange: () => store.exchange(),
        spare: this.host.spare,
        isFollowed: () =>
          store.cache.isDue && job.audit === undefined ||
          job.paperKey !== undefined && job.volume.isOnDemand ||
          this.#isClaiming || job.onlyBegins === true,
        scanEnds: async () => await scan,
        pass: passFrom(store, signal),
        remember: async (memory) => {
          const paper = this.file.memory.head?.paper;
          if (paper && paper !== memory.head?.paper) {
            await retirePaper(this.host.folder, paper);
          }
          const { scrub } = this.file.memory;
          await this.save({ memory: { ...memory, scrub }, incarnation: job.volume.incarnation });
          if (memory.isFreeing) await this.#evicting.idle;
          else if (store.cache.isDue) this.onStored();
        },
        notice: (text) => {
          // A notice that continues the last one, as with its repair, replaces it.
          if (incidents.length > 0 && text.startsWith(incidents.at(-1)!)) incidents.pop();
          incidents.push(text);
          return this.incidents.notice(text, { isOutsider: job.paperKey !== undefined && !job.members });
        },
        onBytes: (bytes) => this.#transferredBytes = (this.#transferredBytes ?? 0) + bytes,
      },
    );
  }

  async #prepareJob(store: VolumeStore, { creates: _, scan, ...requests }: Request): Promise<UpdateJob> {
    const { signal } = this.#stop;
    this.#isFolderChanged = false;
    // First, so that the index has all changes that the folders do not report as gaps.
    // An early upload stores no state, so it need not wait for the busy folders or for the index.
    const folders = scan ? [] : await orAborted(
      this.host.folderReports(this.file.volume, this.file.memory.recorded?.cursors ?? []),
      signal,
    );
    // Without room for the index, the volume still has older changes to store.
    if (!scan) await orAborted(store.caughtUp().catch(() => {}), signal);
    // Just after a start, the replica does not know yet whose records it must refuse.
    for (let ms = 0; this.access.members() && !store.state.options.rights?.members.size; ms += LOOK_MS) {
      if (ms > OPENING_MS) {
        throw new NineError("EAGAIN", "The mesh has not opened the volume: see lux9 mesh status");
      }
      await pause(LOOK_MS, signal);
    }
    const secrets = await this.access.secrets();
    const members = this.access.members();
    this.#isClaiming ||= typeof requests.claim === "object";
    return {
      node: this.#nodeName,
      readiness: readinessOf(this.host, this.file.volume, store),
      volume: volumeFacts(store, this.file.volume),
      memory: this.file.memory,
      folders,
      work: this.work,
      members,
      isSource: await this.#isSource(),
      exclusions: exclusionsOf(await this.host.declaredFolders(this.file.volume)),
      isReadOnly: this.access.isGuestOfNode,
      papers: await knownPapers(this.host.folder),
      secrets,
      claim: this.#claimFor(store),
      uploadsEarly: scan !== undefined,
      ...requests,
    };
  }

  /** The open volume, whose changes wake this backup from then on. */
  async #volume(): Promise<VolumeStore> {
    const { volume, id } = this.file;
    const store = this.host.volumes.has(volume) ? await this.host.volumes.store(volume) : undefined;
    if (store?.index.meta("volume") !== id) {
      throw new NineError(
        "ENOENT",
        `The volume ${volume} is gone: lux9 vault restore brings it back, and lux9 vault rm forgets it`,
      );
    }
    if (this.#store?.store !== store) {
      const ends = [
        store.events.records.subscribe(() => this.wake()),
        store.events.closing.subscribe(() => this.#store?.forget()),
      ];
      this.#store = { store, forget: () => (this.#store = undefined, ends.forEach((end) => end())) };
    }
    return store;
  }

  #failed(thrown: unknown): void {
    const failure = backupFailureOf(thrown);
    this.#isKeepingUp = false;
    this.#absence = thrown instanceof VaultAbsent ? thrown.absence : undefined;
    const isNews = (failure.state === "failed" || this.#absence === "wiped") &&
      failure.reason !== this.#lastError?.reason;
    if (isNews) this.incidents.report(errnoOf(thrown), failure.reason);
    this.#lastError = failure;
  }
}
