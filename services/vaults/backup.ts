import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { backOffMs, Errno, errnoOf, NineError, reasonOf, unless } from "../../os/mod.ts";
import { secretInPem } from "../../lib/signing/mod.ts";
import type { Gap } from "../../lib/stages/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { type Claim, claimOf, type Head, LACKING_MAX, longestRetention, paperName } from "./head/mod.ts";
import { incarnationOf, runJob, snapshotsDigest, type UpdateJob, volumeFacts } from "./job/mod.ts";
import { folderName, lockWhenFree, type VaultStore } from "./store/mod.ts";
import { type BackupFile, backupName, writeBackup } from "./backup_file.ts";
import { connect, membersOf, nameOf, shareOf } from "./places.ts";
import type { VaultRow } from "./vault_row.ts";
import type { VaultsHost } from "./vaults_host.ts";
import { VaultReader, type VaultReaderOptions } from "./cache/vault_reader.ts";
import { hasAllContents, lacksOnlyHistory, passFrom } from "./absent_contents.ts";
import { changedDisk } from "./changed_disk.ts";
import { readinessOf, upgradeAdvice, upgradeRefusal } from "./format_upgrade.ts";
import { retirePaper } from "./home_paper.ts";

/** How often a backup looks for a new head, or for a disk that has come back. */
const POLL_MS = { path: 10_000, node: 60_000, bucket: 15 * 60_000 };
/** Changes gather for this long. Each update then costs a rest of a multiple of its time, of which some may be owed. */
const GATHER_MS = 2000;
/** A provider bills each request. */
const BUCKET_GATHER_MS = 15_000;
const REST_FACTOR = 10;
const REST_OWED_MS = 2 * 60_000;
const REST_MS_MAX = 5 * 60_000;
const RETRY = { firstMs: 2000, lastMs: 60_000 };
/** An audit lists all objects, and reads a few. */
const AUDIT_MS = 86_400_000;
const AUDIT_OBJECTS = 8;

/** How often a bounded volume looks again for contents that the vault lacks. */
const LACKING_MS = 5 * 60_000;
const OPENING_MS = 15_000;
const LOOK_MS = 100;
/** A node that stops has this long to store its last changes. */
const LAST_MS = 8000;

export type Request =
  & Pick<
    UpdateJob,
    | "paper"
    | "replacesPaper"
    | "dropsReaders"
    | "paperKey"
    | "audit"
    | "claim"
    | "forgets"
    | "checkpoints"
    | "upgrades"
    | "prunes"
    | "isWithoutMesh"
  >
  & {
    readonly creates?: boolean;
  };

/** Keeps one volume and one vault equal. */
export class Backup {
  readonly #turn = new Serial();
  readonly #evicting = new Serial();
  readonly #saving = new Serial();
  readonly #stop = new AbortController();
  readonly reader: VaultReader = new VaultReader({
    signal: this.#stop.signal,
    open: (signal) => this.#openToRead(signal),
    known: (store) => ({
      seen: this.file.memory.head,
      writers: this.#members()?.writers,
      self: incarnationOf(store),
    }),
  });
  /** The heads that the vault had when this node last found it changed. */
  foundHeads: readonly string[] = [];
  /** A command is about to make the volume rely on this vault. */
  #isClaiming = false;
  #wake = new AbortController();
  #store: { readonly store: VolumeStore; readonly forget: () => void } | undefined;
  /** The heads and members at the end of the last update. */
  #settled: string | undefined;
  /** The index's last operation and transaction when the last update began. */
  #applied = 0;
  #seq = 0;
  /** The last update could give the vault the contents of all current files. */
  #hasOfferedAll = true;
  #auditMs = -Infinity;
  #restMs = -Infinity;
  #bytes: number | undefined;
  #trouble: { readonly state: "away" | "paused" | "failed"; readonly reason: string } | undefined;

  /** `work` is its folder in the home, and `homeSecret` opens vaults without a mesh. */
  constructor(
    readonly host: VaultsHost,
    readonly work: string,
    public file: BackupFile,
    readonly homeSecret: () => Promise<Uint8Array>,
    /** Called when more of a bounded volume may be safe in the vault. */
    readonly onStored: () => void,
  ) {}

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

  /** Updates the vault in the background from now on. */
  start(): void {
    if (this.host.isLasting) void this.#loop();
  }

  /** The volume, the members or the vault may have changed. */
  stir(): void {
    this.#wake.abort();
  }

  /** Updates the vault now. Returns the incidents that it met, and a gap if changes from before the call are not stored. */
  async sync(request: Request = {}): Promise<{ incidents: string[]; gaps: Gap[] }> {
    // The run reports a volume that does not open.
    const last = await this.#volume().then(({ log }) => log.last, () => 0);
    const incidents = await this.#run({ audit: AUDIT_OBJECTS, checkpoints: "to free", ...request });
    if (!this.#hasChanges()) return { incidents, gaps: [] };
    if (!this.mayWrite()) {
      const reason = "this node only reads the volume, so a node that may change it must store the changes";
      return { incidents, gaps: [{ stage: "vault", state: "behind", reason }] };
    }
    const store = this.#store?.store;
    const isKeepingUp = this.#applied >= last && !store?.isFull;
    if (isKeepingUp && !store?.hasStuckWrites?.()) return { incidents, gaps: [] };
    const reason = isKeepingUp
      ? "it cannot record writes to damaged or missing contents: see lux9 cat /log/errors"
      : "it cannot record its latest writes, as on a full disk: see lux9 status";
    return { incidents, gaps: [{ stage: "volume", name: this.file.volume, state: "behind", reason }] };
  }

  /** Updates the vault now, without an audit. Without a request, only if either side has changed. */
  async send(request?: Request): Promise<void> {
    await this.#run(request);
  }

  /** Raises the vault's format, also if the versions of some nodes are unknown. */
  async upgrade(): ReturnType<Backup["sync"]> {
    const refusal = upgradeRefusal(readinessOf(this.host, this.file.volume, await this.#volume()));
    if (refusal && !this.file.memory.head?.archive) {
      throw new NineError("EBUSY", `The vault keeps its format: ${refusal}`);
    }
    return await this.sync({ upgrades: true });
  }

  /** Reports damage that a check or a restore found. The next update reads these objects, and repairs them. */
  async suspect(objects: readonly string[], reason: string): Promise<void> {
    const known = new Set(this.file.memory.head?.damaged);
    if (objects.every((name) => known.has(name))) return;
    await this.#turn.run(async () => {
      const { memory, isRemoved } = this.file;
      if (isRemoved || this.#stop.signal.aborted) return;
      this.#settled = undefined;
      await this.save({
        memory: { ...memory, damaged: [...new Set([...memory.damaged ?? [], ...objects])] },
      });
      await this.#notice(reason);
    }).catch(this.host.onTrouble);
    this.stir();
  }

  /** Records the replica's claim, and then calls `act`. The vault is read whole before it gets the only copy of anything. */
  async claiming(isRestored: boolean, act: () => Promise<void>): Promise<void> {
    if (this.isClaimed && this.#takesEvicted) return await act();
    try {
      const claim = { name: this.#nodeName, isForced: isRestored };
      await this.#run({ claim, ...!isRestored && { audit: Infinity, checkpoints: "now" } });
      await act();
    } finally {
      this.#isClaiming = false;
    }
  }

  /** Evicts contents that the vault's present head keeps for the replica. A checkpoint that drops packs never runs meanwhile. */
  async evict({ cache }: VolumeStore): Promise<number> {
    while (this.#bytes !== undefined && this.file.memory.isFreeing) await pause(LOOK_MS);
    return await this.#evicting.run(() => {
      const { isFreeing, damaged } = this.file.memory;
      if (isFreeing || damaged) {
        throw new NineError("EAGAIN", this.#trouble?.reason ?? "its last update has not ended well");
      }
      return cache.evict(this.reader);
    });
  }

  /** The claims of other replicas in a locked vault. */
  async otherClaims(store: VaultStore, signal: AbortSignal): Promise<Claim[]> {
    let found: Pick<Head, "claims"> | undefined;
    for (const secret of await this.#secrets()) {
      found ??= await unless(["EIO"], runJob("describe", { secret }, { store, signal }));
    }
    return (found ?? this.file.memory.head)?.claims?.filter(({ by }) => by !== this.file.incarnation) ?? [];
  }

  /** Notices a disk that was unplugged, plugged in or exchanged since the last update. */
  async look(): Promise<void> {
    const [{ place }, settled] = [this.file, this.#settled];
    const wasAway = this.#trouble?.state === "away";
    if (!("path" in place) || !wasAway && (settled === undefined || this.#trouble)) return;
    const vault = await connect(this.host, place, this.#stop.signal);
    try {
      const found = JSON.stringify([await this.#heads(vault), this.#members()]);
      if (!wasAway && found === settled) return;
      if (this.#trouble?.state === "away") this.#trouble = undefined;
      if (this.#settled === settled) this.#settled = undefined;
    } catch (thrown) {
      this.#failed(thrown);
      if (wasAway) return;
    } finally {
      vault.close();
    }
    this.stir();
  }

  /** With `flushes`, first tries to store the last changes. */
  async stop(flushes: boolean): Promise<void> {
    if (
      flushes && this.host.isLasting && this.#trouble === undefined && this.mayWrite() && this.#hasChanges()
    ) {
      await within(LAST_MS, this.#run().catch(() => {}));
    }
    this.#stop.abort(new NineError("EINTR", "The node has stopped using the vault"));
    await Promise.all([this.#turn.idle, this.reader.ended]);
    this.#store?.forget();
  }

  async save(changes: Partial<BackupFile>): Promise<void> {
    this.file = { ...this.file, ...changes };
    await this.#saving.run(() => writeBackup(this.work, this.file));
  }

  /** Runs `act` while no update of this node uses the vault. */
  betweenUpdates<T>(act: () => Promise<T>): Promise<T> {
    return this.#turn.run(act);
  }

  /** The volume on this node; undefined if it is gone or does not open, which the updates report. */
  async replica(): Promise<VolumeStore | undefined> {
    const { volume, id } = this.file;
    if (!this.host.volumes.has(volume)) return undefined;
    const store = await this.host.volumes.store(volume).catch(() => undefined);
    return store?.index.meta("volume") === id ? store : undefined;
  }

  row(): VaultRow {
    const { volume, place, memory: { head }, incident } = this.file;
    const hasChanges = this.#hasChanges();
    const isAway = "node" in place && this.host.mesh()?.peer(place.node)?.way === "away";
    const date = (sec: number) => new Date(sec * 1000).toISOString();
    const lacks = head?.lacking.length
      ? "The vault lacks contents of earlier versions, which this node does not have either"
      : undefined;
    const failure = this.#trouble?.state === "failed" ? this.#trouble : this.#incomplete();
    return {
      ...{ volume, vault: nameOf(this.host, place), hasChanges },
      // A retry does not end a failure before it has succeeded.
      ...this.#bytes !== undefined
        ? { ...failure ?? { state: "working" }, bytes: this.#bytes }
        : isAway
        ? { state: "away" }
        : this.#trouble ?? failure ??
          { state: hasChanges || this.#settled === undefined ? "behind" : "current", reason: lacks },
      ...head?.checkpoint && { time: date(head.time) },
      ..."bucket" in place && { requests: this.host.buckets.requestsOf(place) },
      ...head && { paperKey: paperName(head.paper) },
      ...head?.archive && { retention: head.retention },
      ...head?.checkpoint && !head.archive && this.#store &&
        {
          upgrade: upgradeAdvice(head, readinessOf(this.host, volume, this.#store.store), volume, this.name),
        },
      ...this.#store && this.hasContentsOf(this.#store.store) && { takesEvicted: true },
      ...head?.claims &&
        {
          claims: head.claims.map(({ by, name, time }) => ({
            id: by.slice(0, 8),
            node: name,
            time: date(time),
            isThis: by === this.file.incarnation,
          })),
        },
      ...incident && { incident: { time: date(incident.time), text: incident.text } },
    };
  }

  /** The failure of a vault that lacks the contents of files. */
  #incomplete(): { state: "failed"; reason: string } | undefined {
    const { volume, memory: { head, hasUnreadable } } = this.file;
    if (!head?.lacking.length || !hasUnreadable && this.#hasOfferedAll) return;
    const reason = head.damaged
      ? "The vault has lost contents that have left this node: lux9 vault check names the files. Replace each with lux9 put, or remove it with lux9 rm"
      : hasUnreadable
      ? `The vault lacks contents that are damaged on this node, and has the rest: lux9 volume verify ${volume} names them`
      : "The vault lacks contents that this node cannot give it: connect the vault that has them, run lux9 vault sync on a node with all contents, or fetch them. " +
        "Only if no node and no vault has them, lux9 vault check names the files: replace each with lux9 put, or remove it with lux9 rm";
    return { state: "failed", reason };
  }

  get #takesEvicted(): boolean {
    return this.#store?.store.cache.settings.vault === backupName(this.file);
  }

  get #nodeName(): string {
    return this.host.mesh()?.kept.self?.name ?? Deno.hostname();
  }

  /** The claim ends only when the replica has all contents again, history included. */
  #claimFor(store: VolumeStore): UpdateJob["claim"] {
    if (this.#takesEvicted) return { name: this.#nodeName };
    return this.isClaimed && !this.#isClaiming && hasAllContents(store) ? "none" : undefined;
  }

  async #openToRead(signal: AbortSignal): ReturnType<VaultReaderOptions["open"]> {
    const { volume, place, folder } = this.file;
    const [store, mesh, secrets] = [await this.#volume(), this.host.mesh(), await this.#secrets()];
    if ("node" in place) this.#checkShare(shareOf(mesh, volume)?.id);
    const vault = await connect(this.host, place, signal);
    try {
      if ("path" in place) await this.#heads(vault);
      const isOlder = "node" in place && !mesh?.about(place.node)?.abilities?.includes("claims");
      await orAborted(vault.lock(folder, isOlder ? "read" : "peek"), signal);
    } catch (thrown) {
      vault.close();
      throw thrown;
    }
    return { vault, store, job: { secrets, work: this.work }, spare: this.host.spare };
  }

  /** The first one signs. */
  async #secrets(): Promise<Uint8Array[]> {
    const [own, mesh] = [await this.homeSecret(), this.host.mesh()];
    const member = mesh ? [secretInPem(mesh.kept.secret)] : [];
    return this.#members() ? [...member, own] : [own, ...member];
  }

  async #loop(): Promise<void> {
    const { signal } = this.#stop;
    const { place } = this.file;
    const isBucket = "bucket" in place;
    for (let failures = 0; !signal.aborted;) {
      this.#wake = new AbortController();
      failures = await this.#run().then(
        () => 0,
        () => isBucket || this.#trouble?.state === "failed" ? failures + 1 : 0,
      );
      const pollMs = "path" in place ? POLL_MS.path : isBucket ? POLL_MS.bucket : POLL_MS.node;
      if (failures > 0) await pause(backOffMs(RETRY, failures), signal);
      else await pause(pollMs, AbortSignal.any([signal, this.#wake.signal]));
      await pause(
        Math.max(isBucket ? BUCKET_GATHER_MS : GATHER_MS, this.#restMs - performance.now()),
        signal,
      );
    }
  }

  /** Without a request, it runs a job only if something has changed. */
  #run(request?: Request): Promise<string[]> {
    return this.#turn.run(async () => {
      const incidents: string[] = [];
      try {
        this.#stop.signal.throwIfAborted();
        const before = this.#incomplete();
        await this.#update(request, incidents);
        this.#trouble = undefined;
        const incomplete = this.#incomplete();
        if (incomplete && !before) this.#report(Errno.EIO, incomplete.reason);
        return incidents;
      } catch (thrown) {
        // A wrong paper key or id is the command's failure, and not the vault's.
        if (request?.prunes) this.stir();
        else if (!this.#stop.signal.aborted) this.#failed(thrown);
        else this.#trouble = { state: "failed", reason: reasonOf(this.#stop.signal.reason) };
        throw thrown;
      } finally {
        this.#bytes = undefined;
      }
    });
  }

  async #update(request: Request | undefined, incidents: string[]): Promise<void> {
    const { volume, place, folder } = this.file;
    const { signal } = this.#stop;
    const store = await this.#volume();
    if ("node" in place) this.#checkShare(shareOf(this.host.mesh(), volume)?.id);
    const vault = await connect(this.host, place, signal);
    try {
      const heads = () => orAborted(this.#heads(vault), signal);
      const isAudit = performance.now() >
        this.#auditMs +
          (store.cache.isBounded && !this.#hasOfferedAll && !this.file.memory.head?.damaged
            ? LACKING_MS
            : AUDIT_MS);
      const found = request?.creates
        ? await unless(["ENOENT"], orAborted(vault.heads(folder), signal)) ?? []
        : await heads();
      const isSame = !request?.creates && JSON.stringify([found, this.#members()]) === this.#settled;
      if (!isSame) {
        this.foundHeads = found;
        const changes = await orAborted(changedDisk(this.file, found, this.hasContentsOf(store)), signal);
        if (changes) await this.save(changes);
      }
      // Contents may have arrived without a change.
      const isDue = this.mayWrite() &&
        (this.#hasChanges() || this.#claimFor(store) === "none" || this.#hasLongerRetention(store) ||
          !this.#hasOfferedAll && this.#seq !== store.index.seq);
      if (request === undefined && isSame && !isAudit && !isDue) {
        return;
      }
      this.#settled = undefined;
      this.#bytes = 0;
      const mode = !this.mayWrite() ? "read" : request?.creates ? "create" : "write";
      await orAborted(lockWhenFree(vault, folder, mode, signal), signal);
      const beganMs = performance.now();
      const job = await this.#job(store, { ...isAudit && { audit: AUDIT_OBJECTS }, ...request });
      [this.#applied, this.#seq] = [store.index.applied, store.index.seq];
      await runJob("update", job, {
        ...{ store: vault, signal, exchange: () => store.exchange() },
        spare: this.host.spare,
        isFollowed: () =>
          store.cache.isDue && job.audit === undefined || job.paperKey !== undefined && !job.volume.isWhole ||
          this.#isClaiming,
        pass: passFrom(store, signal),
        remember: async (memory) => {
          const paper = this.file.memory.head?.paper;
          if (paper && paper !== memory.head?.paper) await retirePaper(this.host.folder, paper);
          await this.save({ memory, incarnation: job.volume.incarnation });
          if (memory.isFreeing) await this.#evicting.idle;
          else if (store.cache.isDue) this.onStored();
        },
        notice: (text) => {
          // A notice that continues the last one, as with its repair, replaces it.
          if (incidents.length > 0 && text.startsWith(incidents.at(-1)!)) incidents.pop();
          incidents.push(text);
          return this.#notice(text, job.paperKey !== undefined && !job.members);
        },
        onBytes: (bytes) => this.#bytes = (this.#bytes ?? 0) + bytes,
      }).finally(() => request === undefined && this.#rest(beganMs));
      const lacking = this.file.memory.head?.lacking.length ?? 0;
      // A full list stands for more contents, which only a checkpoint finds.
      const isListed = lacking < LACKING_MAX ||
        job.volume.isWhole && (job.audit !== undefined || this.#hasOfferedAll);
      this.#hasOfferedAll = lacking === 0 ||
        isListed && mode !== "read" && await lacksOnlyHistory(store, this.file.memory.head!.lacking);
      this.#settled = JSON.stringify([await heads(), job.members]);
      if (job.members && this.file.incident?.isOutsider) await this.save({ incident: undefined });
      if (job.audit !== undefined) this.#auditMs = performance.now();
    } finally {
      vault.close();
    }
  }

  async #job(store: VolumeStore, { creates: _, ...wishes }: Request): Promise<UpdateJob> {
    const { signal } = this.#stop;
    // Without room for the index, the volume still has older changes to store.
    await orAborted(store.caughtUp().catch(() => {}), signal);
    // Just after a start, the replica does not know yet whose records it must refuse.
    for (let ms = 0; this.#members() && !store.state.options.rights?.members.size; ms += LOOK_MS) {
      if (ms > OPENING_MS) {
        throw new NineError("EAGAIN", "The mesh has not opened the volume: see lux9 mesh status");
      }
      await pause(LOOK_MS, signal);
    }
    const [secrets, members] = [await this.#secrets(), this.#members()];
    this.#isClaiming ||= typeof wishes.claim === "object";
    return {
      node: this.#nodeName,
      readiness: readinessOf(this.host, this.file.volume, store),
      ...{ volume: volumeFacts(store, this.file.volume), memory: this.file.memory, work: this.work, members },
      ...{ secrets, claim: this.#claimFor(store), ...wishes },
    };
  }

  #rest(beganMs: number): void {
    const nowMs = performance.now();
    const restedMs = Math.max(this.#restMs, beganMs - REST_OWED_MS) + (nowMs - beganMs) * REST_FACTOR;
    this.#restMs = Math.min(restedMs, nowMs + REST_MS_MAX);
  }

  /** Undefined unless the volume is shared. */
  #members(): UpdateJob["members"] {
    const share = shareOf(this.host.mesh(), this.file.volume);
    return share && membersOf(this.host, share, this.file.volume);
  }

  mayWrite(): boolean {
    return this.#members()?.writers.includes(this.host.mesh()!.kept.key) ?? true;
  }

  #checkShare(share: string | undefined): void {
    const { volume, place, folder } = this.file;
    if (share === undefined || folderName(share) !== folder) {
      throw new NineError(
        "EACCES",
        `${volume} is no longer shared as it was stored: ${
          this.isClaimed
            ? `lux9 share ${volume} or lux9 subscribe ${volume} brings its evicted contents back. ` +
              `So does lux9 vault add ${volume} DIR, with a copy of vaults/stored from the home of ${this.name}`
            : "lux9 vault rm, and then add it again"
        }`,
      );
    }
    if (this.host.mesh()!.settings.copies[share].isPaused) {
      throw new NineError("ENOTCONN", `${volume} is paused here: lux9 mesh resume ${volume}`);
    }
    if (!this.host.volumes.maySync(nameOf(this.host, place), volume)) {
      throw new NineError("EACCES", `A policy does not let this node exchange ${volume} with the vault`);
    }
  }

  async #heads(vault: VaultStore): Promise<string[]> {
    const { volume, place, folder } = this.file;
    const heads = await unless(["ENOENT"], vault.heads(folder));
    if (heads !== undefined) return heads;
    const advice = "lux9 vault add stores it again";
    throw "path" in place
      ? new NineError(
        "EHOSTUNREACH",
        `${place.path} has no copy of ${volume}: mount its disk. If the copy is lost, ${advice}`,
      )
      : new NineError("ENOENT", `The vault no longer has ${volume}: ${advice}, and lux9 vault rm forgets it`);
  }

  /** The open volume, whose changes stir this backup from then on. */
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
        store.events.records.subscribe(() => this.stir()),
        store.events.closing.subscribe(() => this.#store?.forget()),
      ];
      this.#store = { store, forget: () => (this.#store = undefined, ends.forEach((end) => end())) };
    }
    return store;
  }

  #hasChanges(): boolean {
    const { head, snapshots = "" } = this.file.memory;
    const store = this.#store?.store;
    if (head?.checkpoint === undefined) return true;
    if (store === undefined) return false;
    const stored = new Map(head.vector);
    const { index } = store;
    return index.applied < store.log.last || (store.unrecorded?.().files ?? 0) > 0 ||
      index.authors().some(({ author, number }) => number > (stored.get(author)?.number ?? 0)) ||
      this.mayWrite() && (index.meta("contents") !== "on-demand" || store.cache.isBounded) &&
        snapshotsDigest(store) !== snapshots;
  }

  #hasLongerRetention({ retention }: VolumeStore): boolean {
    const stored = this.file.memory.head?.retention;
    return stored !== undefined &&
      JSON.stringify(longestRetention(retention, stored)) !== JSON.stringify(stored);
  }

  #failed(thrown: unknown): void {
    const errno = errnoOf(thrown);
    const state = errno === Errno.EHOSTUNREACH ? "away" : errno === Errno.ENOTCONN ? "paused" : "failed";
    const reason = reasonOf(thrown);
    if (state === "failed" && reason !== this.#trouble?.reason) this.#report(errno, reason);
    this.#trouble = { state, reason };
  }

  async #notice(text: string, isOutsider?: boolean): Promise<void> {
    if (text !== this.file.incident?.text || this.#trouble === undefined) this.#report(Errno.EIO, text);
    await this.save({ incident: { time: Math.floor(Date.now() / 1000), text, isOutsider } });
  }

  #report(errno: number, text: string): void {
    this.host.onTrouble(
      new NineError(errno, `${this.file.volume} in ${nameOf(this.host, this.file.place)}: ${text}`),
    );
  }
}
