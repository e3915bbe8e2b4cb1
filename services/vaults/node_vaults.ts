import { createHash } from "node:crypto";
import { dirname } from "node:path";
import type { Duplex } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import type { Key } from "../../mesh/member/mod.ts";
import { exists, NineError, replaceFile, unless } from "../../os/mod.ts";
import { newSecret, pemOf, secretInPem } from "../../lib/signing/mod.ts";
import { type FolderFacts, folderGap, type Gap } from "../../lib/stages/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { folderName, lockWhenFree } from "./store/mod.ts";
import { Backup } from "./backup.ts";
import { type BackupFile, backupName, readBackup } from "./backup_file.ts";
import { connect, isSamePlace, type Place, shareOf, vaultsThere } from "./places.ts";
import { type RestoreRow, Restores } from "./restores.ts";
import { VaultServer } from "./serve_vault.ts";
import { type VaultRow, withGaps } from "./vault_row.ts";
import type { VaultsHost } from "./vaults_host.ts";
import { Caches } from "./cache/caches.ts";
import { checkNotSynced } from "./check_not_synced.ts";
import { COMMAND, type Command, type VaultArgument } from "./commands.ts";
import { afterCheck } from "./after_check.ts";
import { LastCopyGuard } from "./guard/last_copy_guard.ts";
import { Aliases } from "./identity/aliases.ts";
import { recognize } from "./identity/recognize.ts";
import { compareStores } from "./identity/compare_stores.ts";
import { readSealed } from "./read_sealed.ts";
import { watchForNews } from "./watch_for_news.ts";
import { homePaper, setHomePaper } from "./home_paper.ts";

/** How often the node asks the vaults of its mesh whether they have one of its volumes. */
const DISCOVER_MS = 60_000;
/** `/status` mentions an incident for this long, and a vault that has lacked changes for longer. */
const WEEK_MS = 7 * 86_400_000;
/** How long a report waits for a vault's disk. */
const LOOK_MS = 1000;
/** A thief may hold a vault's lock, and must not delay a revocation for longer. */
const CATCH_UP_MS = 30_000;

/** The answer to `plan`, which precedes `add`. */
export interface VaultPlan {
  /** Neither the vault nor this home has a paper key yet. */
  readonly needsKey: boolean;
}

/** The vaults of one node. */
export class NodeVaults {
  readonly restores: Restores;
  readonly caches: Caches;
  readonly guard: LastCopyGuard;
  readonly #aliases: Aliases;
  readonly #backups = new Map<string, Backup>();
  readonly #server: VaultServer;
  readonly #stop = new AbortController();
  /** Backups are made and removed one at a time. */
  readonly #turn = new Serial();
  #secret: Promise<Uint8Array> | undefined;
  #isDiscoveryDue = false;
  #timer: ReturnType<typeof setInterval> | undefined;

  private constructor(readonly host: VaultsHost) {
    this.caches = new Caches(
      host,
      () => this.#active,
      this.#stop.signal,
      async (one, other) => (await compareStores(one, other, this.#stop.signal)).kind === "separate",
    );
    this.guard = new LastCopyGuard(host, () => [...this.#backups.values()], this.#stop.signal);
    this.#aliases = new Aliases(() => this.#active, this.#stop.signal);
    this.#server = new VaultServer(`${host.folder}/stored`);
    this.restores = new Restores(
      host,
      (place, folder) => this.#backups.get(backupName({ place, folder })),
    );
  }

  static async open(host: VaultsHost): Promise<NodeVaults> {
    const vaults = new NodeVaults(host);
    for (
      const { name } of await unless(["ENOENT"], Array.fromAsync(Deno.readDir(`${host.folder}/links`))) ?? []
    ) {
      await unless(["ENOENT"], readBackup(`${host.folder}/links/${name}`))
        .then((file) => file && vaults.#enter(file), host.onTrouble);
    }
    if (host.isLasting) vaults.#timer = setInterval(() => vaults.#discoverSoon(), DISCOVER_MS);
    vaults.meshChanged();
    return vaults;
  }

  /** The members, the shares or who is there have changed. */
  meshChanged(): void {
    for (const backup of this.#active) backup.stir();
    if (this.host.isLasting) this.#discoverSoon();
  }

  /** Takes the news from the vaults of the volumes that a member holds. Reports those that cannot be read in time. */
  async catchUpWith(member: Key): Promise<void> {
    const mesh = this.host.mesh();
    const backups = this.#active.filter(({ file }) => shareOf(mesh, file.volume)?.holders.has(member));
    await Promise.all(backups.map(async (backup) => {
      if (await within(CATCH_UP_MS, backup.send().then(() => true, () => false))) return;
      const words = [backup.file.volume, backup.name].map(shellWord).join(" ");
      const text = backup.file.memory.head?.archive
        ? `The vault could not be read. Changes that ${
          mesh!.nameOf(member)
        } left only there will not enter the mesh. ` +
          `They stay in the vault as untrusted restore points: lux9 vault history ${words} lists them`
        : `The vault could not be read. Once ${mesh!.nameOf(member)} may not write, ` +
          "the next update deletes the changes that it left only there. " +
          `To keep them, run lux9 vault rm ${words} now on each node that uses the vault, ` +
          `and lux9 vault restore ${words} --as rescued when it can be read`;
      this.host.onTrouble(new NineError("EIO", `${backup.file.volume} in ${backup.name}: ${text}`));
    }));
  }

  /** Refuses a folder that would send one of the volume's vaults to the volume. */
  async checkFolder(volume: string, folder: Pick<FolderFacts, "folder" | "direction">): Promise<void> {
    for (const { file } of this.#active) {
      if (file.volume !== volume || !("path" in file.place)) continue;
      await checkNotSynced(`${file.place.path}/${file.folder}`, [folder], dirname(this.host.folder));
    }
  }

  serve(key: Key, duplex: Duplex): void {
    const mesh = this.host.mesh();
    if (mesh === undefined) return duplex.close();
    this.#server.serve(mesh, key, duplex).catch((thrown) => (duplex.close(), this.host.onTrouble(thrown)));
  }

  rows(): VaultRow[] {
    return this.#active.map((backup) => this.#aliases.rowOf(backup));
  }

  /** The rows after a look at the vaults' disks, and at the folders that send to the volumes. */
  report(): Promise<VaultRow[]> {
    return Promise.all(this.#active.map(async (backup) => {
      const [folders] = await Promise.all([
        this.host.foldersOf(backup.file.volume),
        within(
          LOOK_MS,
          backup.look().then(() => unless(["EINTR"], this.#aliases.survey())).catch(this.host.onTrouble),
        ),
      ]);
      const sending = folders.filter(({ direction }) => direction !== "receive-only");
      return withGaps(this.#aliases.rowOf(backup), sending.flatMap((one) => folderGap(one) ?? []));
    }));
  }

  /** A line for `/status` if a vault needs attention. */
  get summary(): string | undefined {
    const isRecent = (time: string) => Date.now() - Date.parse(time) < WEEK_MS;
    const [first, ...others] = this.rows().flatMap(
      ({ volume, vault, state, reason, hasChanges, time, incident }) => {
        const text = state === "failed"
          ? reason
          : incident && isRecent(incident.time)
          ? incident.text
          : state === "away" && hasChanges && time && !isRecent(time) &&
            `its state is of ${time.slice(0, 10)}`;
        return text ? [`${volume} in ${vault}: ${text}`] : [];
      },
    );
    return first && `${first}${others.length > 0 ? `, and ${others.length} more` : ""} (see lux9 vault ls)`;
  }

  /** Answers a line of `/vaults.ctl`. */
  async answer(line: string, by: AbortSignal): Promise<unknown> {
    const command = COMMAND.safeParse(await Promise.try(() => JSON.parse(line)).catch(() => undefined)).data;
    // The line is not quoted, as it may have a paper key.
    if (command === undefined) throw new NineError("EINVAL", "That is no command of lux9 vault");
    const signal = AbortSignal.any([by, this.#stop.signal]);
    if ("vault" in command && command.vault.settings) {
      const { name: bucket, settings } = command.vault;
      const use = command.do === "plan" || command.do === "restore-bounded"
        ? "add"
        : command.do === "restore"
        ? "restore"
        : "check";
      await this.host.buckets.learn(bucket, settings, {
        use,
        volumes: this.#active.filter(({ file }) => isSamePlace(file.place, { bucket }))
          .map(({ file }) => ({ folder: file.folder, headName: file.memory.headName })),
        signal,
      });
    }
    switch (command.do) {
      case "plan":
        return await this.#plan(command, signal);
      case "add":
        return await orAborted(this.#add(command), signal);
      case "sync":
        return await orAborted(this.#sync(command, signal), signal);
      case "rm":
        return await this.#remove(command, signal);
      case "upgrade":
      case "prune":
        return await orAborted(this.#changePoints(command), signal);
      case "read":
        return await readSealed(this.host, this.#placeOf(command.vault), command, signal);
      case "losses":
        return await orAborted(this.guard.preview(command.change), signal);
      case "forget":
        for (const backup of this.#named(command, false)) {
          await this.guard.check({
            kind: "forget-claim",
            volume: command.volume,
            vault: backup.name,
            id: command.id,
          });
          await orAborted(backup.send({ forgets: command.id, checkpoints: "now" }), signal);
        }
        return {};
      case "bound":
        return await orAborted(
          this.caches.bound({ ...command, place: command.to && this.#placeOf(command.to) }),
          signal,
        );
      case "unbound":
        return await this.caches.unbound(command.volume, signal).then(() => ({}));
      case "pin":
        return await this.caches.pin(command.volume, command.path, command.removes, signal).then(() => ({}));
      case "restore-bounded":
        return await this.#restoreBounded(command, signal);
      default: {
        const [place, isCheck] = [this.#placeOf(command.vault), command.do === "check"];
        const own = this.#active.find(({ file }) =>
          file.volume === command.volume && isSamePlace(file.place, place)
        );
        const rows = await this.restores.run({
          ...command,
          place,
          isCheck,
          isPreview: command.do === "preview",
          signal,
          ...isCheck && { own: own?.file.folder },
        });
        return isCheck
          ? await afterCheck(rows, [...this.#backups.values()], { ...command, place, signal })
          : rows;
      }
    }
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#stop.abort(new NineError("EINTR", "The node stops"));
    await this.#turn.idle;
    await Promise.all([
      this.restores.idle,
      this.#aliases.idle,
      ...this.#active.map((backup) => backup.stop(true)),
    ]);
    this.host.spare.end();
    await this.host.buckets.released;
  }

  #uses(backups: Iterable<Backup>, place: Place): boolean {
    return [...backups].some(({ file }) => isSamePlace(file.place, place));
  }

  get #active(): Backup[] {
    return [...this.#backups.values()].filter(({ file }) => !file.isRemoved);
  }

  async #plan({ volume, vault }: Command<"plan">, signal: AbortSignal): Promise<VaultPlan> {
    const { place, folder } = await this.#fileFor(volume, vault);
    if ("path" in place) {
      if (!await unless(["ENOENT"], Deno.stat(dirname(place.path)))) {
        throw new NineError(
          "ENOENT",
          `There is no folder ${dirname(place.path)}: check its name, or mount its disk`,
        );
      }
      await unless(["EEXIST"], Deno.mkdir(place.path, { mode: 0o700 }));
    }
    const store = await connect(this.host, place, signal);
    try {
      const heads = await unless(["ENOENT"], orAborted(store.heads(folder), signal)) ?? [];
      const isKnown = this.#backups.get(backupName({ place, folder }))?.file.memory.head !== undefined;
      return { needsKey: heads.length === 0 && !isKnown && await homePaper(this.host.folder) === undefined };
    } finally {
      store.close();
    }
  }

  /** `recipient` belongs to a paper key that the user has seen. Without `paperKey` it is new. */
  async #add(
    { volume, vault, recipient, paperKey, isWithoutMesh }: Command<"add">,
    folder?: string,
  ): Promise<VaultRow & { incidents: string[] }> {
    const { backup, isNew } = await this.#turn.run(async () => {
      const file = { ...await this.#fileFor(volume, vault, paperKey), ...folder && { folder } };
      const before = this.#backups.get(backupName(file));
      if (before && !before.file.isRemoved && before.file.volume === volume) {
        return { backup: before, isNew: false };
      }
      await before?.stop(false);
      // The vault may have been used under another address since it was removed here.
      const serialOf = ({ memory }: BackupFile) => memory.head?.serial ?? 0;
      const { memory, incarnation } = before && serialOf(before.file) >= serialOf(file) ? before.file : file;
      const otherDisks = before?.file.otherDisks;
      return { backup: this.#enter({ ...file, memory, incarnation, otherDisks }, false), isNew: true };
    });
    const isNewKey = recipient !== undefined && paperKey === undefined;
    const oldPaper = backup.file.memory.head?.paper;
    if (isNewKey && !isNew) await this.guard.check({ kind: "new-key", volume, vault: backup.name });
    if (isNewKey) await setHomePaper(this.host.folder, recipient);
    const paper = recipient ?? await homePaper(this.host.folder);
    try {
      const before = await this.host.flush(volume, this.#stop.signal);
      const notesOnNews = isNew ? await watchForNews(backup) : undefined;
      const { incidents, gaps } = await backup.sync({
        creates: true,
        isWithoutMesh,
        paper,
        paperKey,
        replacesPaper: recipient !== undefined,
        dropsReaders: isNewKey,
      });
      await backup.save({});
      if (recipient !== undefined) await setHomePaper(this.host.folder, recipient);
      const wasThere = backup.foundHeads.length > 0;
      if (notesOnNews && wasThere) incidents.push(...await notesOnNews());
      if (isNew && wasThere) incidents.push(...await this.#replaceOldAddresses(backup));
      const { place, folder } = backup.file;
      if ("bucket" in place) {
        const isRekeyed = wasThere &&
          (isNewKey || oldPaper !== undefined && oldPaper !== backup.file.memory.head?.paper);
        incidents.push(
          ...await this.host.buckets.deleteVersions(
            place,
            folder,
            isRekeyed ? "rekey" : "add",
            this.#stop.signal,
          ),
        );
      }
      return withGaps({ ...this.#aliases.rowOf(backup), incidents }, [...before, ...gaps]);
    } finally {
      if (backup.file.memory.head === undefined) await this.#forget(backup);
      else if (isNew) backup.start();
    }
  }

  /** Forgets the other addresses of a store that was just added. Returns notes about those, and about any that may be one. */
  async #replaceOldAddresses(added: Backup): Promise<string[]> {
    await this.#aliases.survey({ added });
    const notes: string[] = [];
    for (const old of this.#active.filter((one) => this.#aliases.originalOf(one) === added)) {
      if (old.file.sameAs?.isProven) {
        await this.caches.follow(old, added);
        await this.#turn.run(() => this.#leave(old));
        notes.push(
          `It is the same store as ${old.name}, and no second backup. This node now uses only the new address`,
        );
      } else notes.push(this.#aliases.rowOf(old).reason!);
    }
    await this.caches.releaseOldClaims(added.file.volume);
    return notes;
  }

  async #sync(
    { volume, heals, onlyLists }: Command<"sync">,
    signal: AbortSignal,
  ): Promise<(VaultRow & { incidents: string[] })[]> {
    await this.#turn.run(() => this.#discover());
    const backups = this.#active.filter(({ file }) => volume === undefined || file.volume === volume);
    if (backups.length === 0) {
      throw new NineError(
        "ENOENT",
        `${volume ?? "This node"} has no vault: lux9 vault add VOLUME DIR makes one`,
      );
    }
    const usual = onlyLists ? { audit: 0 } : {};
    const flushes = new Map<string, Promise<Gap[]>>();
    const results = await Promise.all(backups.map(async (backup) => {
      const before = await flushes.getOrInsertComputed(
        backup.file.volume,
        (name) => this.host.flush(name, signal),
      );
      const { incidents, gaps } = await backup.sync(heals ? { audit: Infinity } : usual)
        // The row has the failure.
        .catch(() => ({ incidents: [], gaps: [] }));
      return { backup, incidents, gaps: [...before, ...gaps] };
    }));
    await this.#aliases.survey({ again: true });
    return results.map(({ backup, incidents, gaps }) =>
      withGaps({ ...this.#aliases.rowOf(backup), incidents }, gaps)
    );
  }

  async #changePoints(command: Command<"upgrade" | "prune">): Promise<VaultRow & { incidents: string[] }> {
    const [backup] = this.#named(command, false);
    const before = await this.host.flush(command.volume, this.#stop.signal);
    const { incidents, gaps } = command.do === "upgrade"
      ? await backup.upgrade()
      : await backup.sync({ prunes: command.prunes, checkpoints: "now" });
    return withGaps({ ...this.#aliases.rowOf(backup), incidents }, [...before, ...gaps]);
  }

  /** Restores the names, and goes on using the vault for the contents. */
  async #restoreBounded(command: Command<"restore-bounded">, signal: AbortSignal): Promise<RestoreRow[]> {
    const place = this.#placeOf(command.vault);
    if ("node" in place) {
      throw new NineError(
        "EINVAL",
        "A vault node serves only shared volumes: run lux9 subscribe VOLUME --contents on-demand, and then lux9 volume cache",
      );
    }
    const incidents = new Map<string, string[]>();
    const rows = await this.restores.run({
      ...command,
      place,
      isCheck: false,
      signal,
      bounded: {
        workOf: async (folder) => {
          const name = backupName({ place, folder });
          const file = this.#backups.get(name)?.file;
          if (file) await this.#checkNoTwin({ ...file, volume: "The restored volume" }, command.vault.name);
          return `${this.host.folder}/links/${name}`;
        },
        finish: async (volume, folder) => {
          incidents.set(
            volume,
            (await this.#add({ ...command, do: "add", volume, isWithoutMesh: true }, folder)).incidents,
          );
          await this.caches.bound({ volume, bytes: command.bytes, place, isRestored: true });
        },
      },
    });
    return rows.map((row) => ({
      ...row,
      incidents: [...row.incidents ?? [], ...incidents.get(row.volume) ?? []],
    }));
  }

  #named({ volume, vault }: Pick<Command<"rm">, "volume" | "vault">, withRemoved: boolean): Backup[] {
    const backups = [...this.#backups.values()].filter(({ name, file }) =>
      file.volume === volume && (withRemoved || !file.isRemoved) &&
      (name === vault.name || isSamePlace(file.place, { path: vault.path ?? "" }))
    );
    if (backups.length === 0) {
      throw new NineError("ENOENT", `${volume} has no vault ${vault.name}: see lux9 vault ls`);
    }
    return backups;
  }

  #remove(command: Command<"rm">, signal: AbortSignal): Promise<object> {
    const { drops = false } = command;
    return this.#turn.run(async () => {
      const warnings: string[] = [];
      for (const backup of this.#named(command, drops)) {
        if (drops) {
          warnings.push(...await this.#drop(backup, signal));
          continue;
        }
        if (backup.file.sameAs) await orAborted(this.#aliases.survey({ again: true }), signal);
        const newAddress = this.#aliases.originalOf(backup);
        if (newAddress) await orAborted(this.caches.follow(backup, newAddress), signal);
        await this.guard.check({ kind: "remove-vault", volume: command.volume, vault: backup.name });
        await this.#leave(backup);
      }
      return warnings.length > 0 ? { warnings } : {};
    });
  }

  /** The memory stays, so that an old state is still noticed if the vault is added again. */
  async #leave(backup: Backup): Promise<void> {
    await backup.stop(false);
    await backup.save({ isRemoved: true });
  }

  /** Changes nothing if the vault is away, or refuses. Returns warnings about data that stays. */
  async #drop(backup: Backup, signal: AbortSignal): Promise<string[]> {
    const checkClaims = await orAborted(this.guard.checkDrop(backup), signal);
    const store = await connect(this.host, backup.file.place, signal);
    try {
      await lockWhenFree(store, backup.file.folder, "write", signal);
      checkClaims(await backup.otherClaims(store, signal));
      await this.#leave(backup);
      await store.drop();
    } finally {
      store.close();
    }
    await this.#forget(backup);
    const { place, folder } = backup.file;
    if (!("bucket" in place)) return [];
    const warnings = await this.host.buckets.deleteVersions(place, folder, "drop", signal);
    if (!this.#uses(this.#backups.values(), place)) await this.host.buckets.forget(place);
    return warnings;
  }

  async #forget(backup: Backup): Promise<void> {
    await backup.stop(false);
    this.#backups.delete(backupName(backup.file));
    await unless(["ENOENT"], Deno.remove(backup.work, { recursive: true }));
  }

  #enter(file: BackupFile, starts = true): Backup {
    const name = backupName(file);
    const backup = new Backup(
      this.host,
      `${this.host.folder}/links/${name}`,
      file,
      () => this.#homeSecret(),
      () => void this.caches.evict(file.volume).catch(() => {}),
    );
    this.#backups.set(name, backup);
    if (starts && !file.isRemoved) backup.start();
    return backup;
  }

  async #fileFor(volume: string, vault: VaultArgument, paperKey?: string): Promise<BackupFile> {
    const place = this.#placeOf(vault);
    const id = String((await this.host.volumes.store(volume)).index.meta("volume"));
    const share = shareOf(this.host.mesh(), volume);
    if ("node" in place && share === undefined) {
      throw new NineError(
        "EINVAL",
        `A node stores only shared volumes: run lux9 share ${volume} first. Without --with, that offers it to all nodes`,
      );
    }
    // A vault node finds a member's rights by the share.
    const hash = "node" in place ? share!.id : createHash("sha256").update(`lux9 vault ${id}`).digest("hex");
    const fresh = { volume, id, place, folder: folderName(hash), memory: { admitted: [] } };
    const known = [...this.#backups.values()].map(({ file }) => file);
    const file = await recognize(this.host, fresh, { known, paperKey, signal: this.#stop.signal });
    await this.#checkNoTwin(file, vault.name);
    if ("path" in place) {
      const folders = await this.host.foldersOf(volume);
      await checkNotSynced(`${place.path}/${file.folder}`, folders, dirname(this.host.folder));
    }
    return file;
  }

  /** A restored volume has the id of its original, and so the same folder in a vault. */
  async #checkNoTwin(file: BackupFile, vault: string): Promise<void> {
    const { volumes } = this.host;
    const twin = this.#backups.get(backupName(file))?.file;
    if (twin === undefined || twin.isRemoved || twin.volume === file.volume || !volumes.has(twin.volume)) {
      return;
    }
    // An original that cannot be opened is the usual reason for a restore.
    const original = await volumes.store(twin.volume).catch(() => undefined);
    if (original?.index.meta("volume") !== file.id) return;
    throw new NineError(
      "EEXIST",
      `${file.volume} is a copy of ${twin.volume}, and ${vault} can store only one of them: ` +
        `lux9 vault rm ${twin.volume} ${vault} stops storing ${twin.volume} there`,
    );
  }

  #placeOf({ name, path }: VaultArgument): Place {
    if (path === undefined) return { bucket: name };
    const mesh = this.host.mesh();
    const member = mesh?.kept.members.find((one) => one.name === name);
    if (member === undefined) {
      if (name.includes("/") || exists(path)) return { path };
      throw new NineError(
        "ENOENT",
        `${name} is neither a node nor a folder: write ./${name} for a new folder`,
      );
    }
    if (member.isVault) {
      return member.key === mesh!.kept.key ? { path: this.#server.root } : { node: member.key };
    }
    throw new NineError(
      "EINVAL",
      `${name} is no vault: lux9 mesh role ${name} vault makes it one and ends its access to files, and ./${name} is a folder`,
    );
  }

  #discoverSoon(): void {
    if (this.#isDiscoveryDue || this.#stop.signal.aborted) return;
    this.#isDiscoveryDue = true;
    this.#turn.run(() => (this.#isDiscoveryDue = false, this.#discover())).catch(this.host.onTrouble);
  }

  /** Begins to use the vaults in which another holder has stored one of this node's shared volumes. */
  async #discover(): Promise<void> {
    const mesh = this.host.mesh();
    const { signal } = this.#stop;
    for (const node of vaultsThere(mesh)) {
      const place = { node };
      const files = Object.values(mesh!.settings.copies).flatMap(({ name }): BackupFile[] => {
        const share = shareOf(mesh, name);
        if (!share?.holders.has(mesh!.kept.key)) return [];
        return [{
          volume: name,
          id: share.volume,
          place,
          folder: folderName(share.id),
          memory: { admitted: [] },
        }];
      }).filter((file) => !this.#backups.has(backupName(file)));
      // A vault that cannot be reached is asked again later.
      const store = files.length > 0 && await connect(this.host, place, signal).catch(() => undefined);
      if (!store) continue;
      for (const file of files) {
        const heads = await orAborted(store.heads(file.folder), signal).catch(() => []);
        if (heads.length > 0) this.#enter(file);
      }
      store.close();
    }
  }

  #homeSecret(): Promise<Uint8Array> {
    const path = `${this.host.folder}/key`;
    return this.#secret ??= unless(["ENOENT"], Deno.readTextFile(path)).then(async (pem) => {
      if (pem === undefined) await replaceFile(path, pem = pemOf(newSecret()));
      return secretInPem(pem);
    }).catch((thrown) => (this.#secret = undefined, Promise.reject(thrown)));
  }
}
