import { dirname } from "node:path";
import type { Duplex } from "../../9p/mod.ts";
import { within } from "../../lib/async/pause.ts";
import type { Key } from "../../mesh/membership/mod.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import { type FolderFacts, folderGap } from "../../lib/stages/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import type { FolderEntry } from "../folders/settings.ts";
import { shareOf, storedFolder } from "./locations.ts";
import { Restores } from "./restores.ts";
import { VaultServer } from "./serve_vault.ts";
import { type VaultRow, withGaps } from "./vault_row.ts";
import { judgeVault } from "./vault_verdict.ts";
import type { VaultsHost } from "./vaults_host.ts";
import { Caches } from "./cache/caches.ts";
import { checkNotSynced } from "./check_not_synced.ts";
import { LastCopyGuard } from "./guard/last_copy_guard.ts";
import { Aliases } from "./identity/aliases.ts";
import { compareStores } from "./identity/compare_stores.ts";
import { Backups } from "./backups.ts";
import { Discovery } from "./discovery.ts";
import { answer } from "./control/answer.ts";
import type { VaultParts } from "./control/vault_parts.ts";

/** How often the node asks the vaults of its mesh whether they have one of its volumes. */
const DISCOVER_MS = 60_000;
/** `/status` mentions a vault that is away and has lacked changes for this long. */
const WEEK_MS = 7 * 86_400_000;
/** How long a report waits for a vault's disk. */
const LOOK_MS = 1000;
/** A thief may hold a vault's lock, and must not delay a revocation for longer. */
const CATCH_UP_MS = 30_000;

/** The vaults of one node. */
export class NodeVaults implements VaultParts {
  readonly restores: Restores;
  readonly caches: Caches;
  readonly guard: LastCopyGuard;
  readonly aliases: Aliases;
  readonly backups: Backups;
  readonly discovery: Discovery;
  readonly #server: VaultServer;
  readonly #stop = new AbortController();
  readonly stopped: AbortSignal = this.#stop.signal;
  #timer: ReturnType<typeof setInterval> | undefined;

  private constructor(readonly host: VaultsHost) {
    // The cache's status reports an eviction that fails.
    this.backups = new Backups(host, (volume) => void this.caches.evict(volume).catch(() => {}));
    this.discovery = new Discovery(host, this.backups, this.stopped);
    this.caches = new Caches(
      host,
      () => this.backups.active,
      this.stopped,
      async (one, other) => (await compareStores(one, other, this.stopped)).kind === "separate",
    );
    this.guard = new LastCopyGuard(host, () => this.backups.all, this.stopped);
    this.aliases = new Aliases(() => this.backups.active, this.stopped);
    this.#server = new VaultServer(storedFolder(host));
    this.restores = new Restores(
      host,
      (place, folder) => this.backups.get({ place, folder }),
    );
  }

  static async open(host: VaultsHost): Promise<NodeVaults> {
    const vaults = new NodeVaults(host);
    await vaults.backups.load();
    if (host.isLasting) {
      vaults.#timer = setInterval(() => {
        // The first attempt has reported the errors.
        void vaults.backups.loadUnread();
        vaults.discovery.soon();
      }, DISCOVER_MS);
    }
    vaults.meshChanged();
    return vaults;
  }

  /** The members, the shares or who is there have changed. */
  meshChanged(): void {
    for (const backup of this.backups.active) backup.wake();
    if (this.host.isLasting) this.discovery.soon();
  }

  /** Takes the news from the vaults of the volumes that a member holds. Reports those that cannot be read in time. */
  async catchUpWith(member: Key): Promise<void> {
    const mesh = this.host.mesh();
    const backups = this.backups.active.filter(({ file }) => shareOf(mesh, file.volume)?.holders.has(member));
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
      this.host.onError(new NineError("EIO", `${backup.file.volume} in ${backup.name}: ${text}`));
    }));
  }

  /** Refuses a folder that would send one of the volume's vaults to the volume. */
  async checkFolder(volume: string, folder: Pick<FolderFacts, "folder" | "direction">): Promise<void> {
    for (const { file } of this.backups.active) {
      if (file.volume !== volume || !("path" in file.place)) continue;
      await checkNotSynced(`${file.place.path}/${file.folder}`, [folder], dirname(this.host.folder));
    }
  }

  /** The settings of a backup folder that the volume's vaults have lost, for its return to the same or a new place. */
  async lostSettings(volume: string, { folder, path }: FolderEntry): Promise<FolderEntry["backup"]> {
    const backups = this.backups.active.filter(({ file }) => file.volume === volume);
    const lost = (await Promise.all(backups.map((backup) => backup.noteFolders()))).flat();
    return (lost.find((one) => one.folder === folder) ?? lost.find((one) => one.path === path))?.backup;
  }

  /** Accepts that the vaults which have lost a folder get no more of its changes. Returns whether there was such a vault. */
  retireFolder(folder: string): Promise<boolean> {
    return this.backups.turn.run(async () => {
      let isFound = false;
      for (const backup of this.backups.active) {
        if (!(await backup.noteFolders()).some((one) => one.folder === folder)) continue;
        await backup.save({ sources: backup.file.sources?.filter((one) => one.folder !== folder) });
        isFound = true;
      }
      return isFound;
    });
  }

  serve(key: Key, duplex: Duplex): void {
    const mesh = this.host.mesh();
    if (mesh === undefined) return duplex.close();
    this.#server.serve(mesh, key, duplex).catch((thrown) => (duplex.close(), this.host.onError(thrown)));
  }

  rows(): VaultRow[] {
    return this.backups.active.map((backup) => this.aliases.rowOf(backup));
  }

  /** The rows after a look at the vaults' disks, and at the folders that send to the volumes. `isPassive`: it dials nobody. */
  report(isPassive = false): Promise<VaultRow[]> {
    return Promise.all(this.backups.active.map(async (backup) => {
      const [folders] = await Promise.all([
        this.host.foldersOf(backup.file.volume),
        backup.noteFolders(),
        within(
          LOOK_MS,
          backup.look().then(() => isPassive ? undefined : ignoreErrno(["EINTR"], this.aliases.survey()))
            .catch(
              this.host.onError,
            ),
        ),
      ]);
      const sending = folders.filter(({ direction }) => direction !== "receive-only");
      return withGaps(this.aliases.rowOf(backup), sending.flatMap((one) => folderGap(one) ?? []));
    }));
  }

  /** A line for `/status` if a vault needs attention. */
  get summary(): string | undefined {
    const [first, ...others] = this.rows().flatMap((row) => {
      const { state, problems } = judgeVault(row);
      let text = problems.find(({ kind }) => kind !== "evicted-away")?.text;
      if (state.kind === "failed") text = state.reason;
      else if (state.kind === "out-of-reach" && row.time && Date.now() - Date.parse(row.time) >= WEEK_MS) {
        text ??= `its state is of ${row.time.slice(0, 10)}`;
      }
      return text ? [`${row.volume} in ${row.vault}: ${text}`] : [];
    });
    return first && `${first}${others.length > 0 ? `, and ${others.length} more` : ""} (see lux9 vault ls)`;
  }

  /** Answers a line of `/vaults.ctl`. */
  answer(line: string, signal: AbortSignal): Promise<unknown> {
    return answer(this, line, signal);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#stop.abort(new NineError("EINTR", "The node stops"));
    await this.backups.turn.idle;
    await Promise.all([
      this.restores.idle,
      this.aliases.idle,
      ...this.backups.active.map((backup) => backup.stop(true)),
    ]);
    this.host.spare.end();
    await this.host.buckets.released;
  }
}
