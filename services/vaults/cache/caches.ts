import { orAborted } from "../../../lib/async/or_aborted.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { backupName } from "../backup_file.ts";
import { isSameLocation, nameOf, type VaultLocation } from "../locations.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { type Destination, Evictor } from "./evictor.ts";
import { checkKeepsSyncing } from "./check_keeps_syncing.ts";
import { checkRoomFor, fetchFromFolders, fetchPins, hasCurrentFiles, keepPins } from "./pins.ts";
import { successorOf } from "./successor.ts";
import { ROOT_INO } from "../../../state/store/mod.ts";
import { STORED_BYTES_MAX } from "../../../state/store/thin_rows.ts";

const PINS_MAX = 1000;

export interface BoundRequest {
  readonly volume: string;
  readonly bytes: number;
  readonly place?: VaultLocation;
  /** The user accepts that history depends on another copy. */
  readonly isConfirmed?: boolean;
  readonly isPreview?: boolean;
  /** The contents are known to be in that vault, so it need not be read first. */
  readonly isRestored?: boolean;
}

/** The answer to a `BoundRequest`. */
export interface BoundPlan {
  /** Absent if the contents leave to a whole copy. */
  readonly vault?: string;
  /** Nothing was changed. */
  readonly needsConfirmation?: boolean;
}

interface Watched {
  readonly evictor: Evictor;
  /** Commands change a volume's settings one at a time. */
  readonly turn: Serial;
  hasPins?: boolean;
}

/** The bounds and pins of a node's volumes, and their reads from vaults. */
export class Caches {
  readonly #watched = new WeakMap<VolumeStore, Watched>();

  constructor(
    readonly host: VaultsHost,
    readonly backups: () => readonly Backup[],
    readonly stop: AbortSignal,
    /** Whether two vaults are known to be different stores. */
    readonly areSeparate: (one: Backup, other: Backup) => Promise<boolean>,
  ) {}

  /** See `fromVaults` of `VolumeStoreOptions`. */
  async fetch(volume: string, attempt: () => Promise<boolean>): Promise<boolean> {
    const reasons: string[] = [];
    for (const backup of this.#backupsOf(volume).sort((a, b) => Number(b.isClaimed) - Number(a.isClaimed))) {
      try {
        if (await backup.reader.fetch(attempt)) return true;
      } catch (thrown) {
        reasons.push(`${backup.name} cannot be read: ${reasonOf(thrown)}`);
      }
    }
    if (reasons.length === 0) return false;
    throw new NineError("EIO", `The contents are not on this node, and ${reasons.join("; ")}`);
  }

  /** Evicts if the volume needs it, and from now on keeps its pins. */
  async evict(volume: string): Promise<void> {
    const { evictor } = await this.#watch(volume);
    if (evictor.store.cache.isDue) await evictor.evict();
  }

  /** Tries a failed eviction again now, so that writers do not give up for a reason that has passed. */
  async retry(volume: string): Promise<void> {
    const backups = this.#backupsOf(volume);
    for (const { reader } of backups) reader.forgetFailure();
    const store = await backups.find(({ isClaimed }) => isClaimed)?.replica();
    if (!store?.cache.troubles.eviction) return;
    const { evictor } = await this.#watch(volume);
    await evictor.redirect();
    await evictor.evict();
  }

  async bound(
    { volume, bytes, place, isConfirmed, isPreview, isRestored }: BoundRequest,
  ): Promise<BoundPlan> {
    const { evictor, evictor: { store }, turn } = await this.#watch(volume);
    return await turn.run(async () => {
      this.#checkNotThin(store);
      const before = this.#claimedFor(volume, store);
      const backup = place === undefined && before ? before : this.#vaultFor(volume, place);
      if (backup === undefined && !this.host.copyOf(volume)) {
        throw new NineError(
          "EINVAL",
          `The contents of ${volume} have nowhere to go: run lux9 vault add ${volume} VAULT, or share it with a node that keeps all of it`,
        );
      }
      // An existing bound can always be changed, since that may be the way out.
      if (!store.cache.isBounded) {
        checkKeepsSyncing(volume, backup !== undefined, await this.host.copyOf(volume)?.otherCopies() ?? []);
      }
      const wasConfirmed = store.cache.isBounded && store.cache.settings.vault === undefined;
      const plan = {
        vault: backup?.name,
        ...!backup && !isConfirmed && !wasConfirmed && { needsConfirmation: true },
      };
      if (isPreview || plan.needsConfirmation) return plan;
      const configure = async () => {
        await this.#choose(volume, store, "on-demand");
        await store.cache.configure({ bytesMax: bytes, vault: backup && backupName(backup.file) });
      };
      await (backup ? backup.claiming(isRestored === true, configure) : configure());
      await this.releaseOldClaims(volume);
      if (backup !== before) await evictor.redirect();
      await evictor.evict();
      return plan;
    });
  }

  /** Ends the bound, and fetches all contents again. The claim ends once they are here. */
  async unbound(volume: string, signal: AbortSignal): Promise<void> {
    const { evictor: { store }, turn } = await this.#watch(volume);
    await orAborted(
      turn.run(async () => {
        const claimed = this.#backupsOf(volume).filter(({ isClaimed }) => isClaimed);
        if (!store.cache.isBounded && claimed.length === 0) return;
        // A thin volume fetches no large contents. Its claim stays while the vault has history that it lacks.
        if (store.thin.isOn && !store.cache.isBounded) return;
        await checkRoomFor(store, "/", signal);
        await store.cache.configure({ bytesMax: undefined, vault: undefined });
        await this.#choose(volume, store, "whole");
        await fetchFromFolders(store, signal);
        let failure = "lux9 status shows the progress";
        for (const backup of this.#backupsOf(volume)) {
          if (store.index.lacking() > 0) await backup.send({}).catch((thrown) => failure = reasonOf(thrown));
        }
        if (claimed.length > 0 && store.index.lacking() > 0) {
          throw new NineError(
            "EIO",
            await hasCurrentFiles(store, signal)
              ? `${volume} has no cache limit now and has all current files, but still lacks contents of earlier versions: ${failure}. ` +
                "If that vault is gone for good, lux9 vault rm gives them up"
              : `${volume} has no cache limit now, but still lacks contents, so its vault keeps the claim: ${failure}`,
          );
        }
        for (const backup of claimed) await backup.send({});
      }),
      signal,
    );
  }

  /** Ends the bound without fetching large files. `makeThin` makes a folder of the volume thin; if it fails, the bound stays. */
  async replaceByThin(volume: string, makeThin: () => Promise<void>): Promise<void> {
    const { evictor: { store, signal }, turn } = await this.#watch(volume);
    await turn.run(async () => {
      const { bytesMax, vault, pins } = store.cache.settings;
      await checkRoomFor(store, "/", signal, STORED_BYTES_MAX);
      await store.cache.configure({ bytesMax: undefined, vault: undefined });
      try {
        await makeThin();
      } catch (thrown) {
        if (!store.thin.isOn) await store.cache.configure({ bytesMax, vault });
        throw thrown;
      }
      // The files outside a subfolder may not fit, so they stay on demand.
      if (!store.thin.roots().some(({ ino }) => ino === ROOT_INO)) return;
      // A pin would fetch large files into the volume.
      if (pins.length > 0) await store.cache.configure({ pins: [] });
      await this.#choose(volume, store, "whole");
      await fetchFromFolders(store, signal, STORED_BYTES_MAX);
      // These two mark the small contents that are still absent, so that exchanges fetch them.
      await store.collect();
      await store.thin.run("protect", [], signal);
    });
  }

  /** Adds a pin and waits for its files, or removes one. */
  async pin(volume: string, path: string, removes: boolean, signal: AbortSignal): Promise<void> {
    const { evictor, evictor: { store }, turn } = await this.#watch(volume);
    await turn.run(async () => {
      const { pins } = store.cache.settings;
      const others = pins.filter((pin) => pin !== path);
      if (removes && others.length === pins.length) {
        throw new NineError("ENOENT", `${volume} has no pin ${path}: lux9 volume cache ${volume} lists them`);
      }
      if (others.length >= PINS_MAX) {
        throw new NineError(
          "EINVAL",
          `${volume} has ${PINS_MAX} pins, which is the limit: pin a folder above them`,
        );
      }
      await store.lag();
      if (!removes) await checkRoomFor(store, path, signal);
      await store.cache.configure({ pins: removes ? others : [...others, path].sort() });
      if (removes) store.cache.troubles.pins = undefined;
    });
    try {
      if (!removes) await fetchPins(store, AbortSignal.any([signal, evictor.signal]), [path]);
    } finally {
      await this.#watch(volume);
    }
    if (store.cache.isBounded) await evictor.evict();
  }

  /**
   * Ends this replica's claims in other vaults than the one that takes its contents, as after a move or a copy. A vault that
   * is away keeps its claim, and so does one that may be the same store.
   */
  async releaseOldClaims(volume: string): Promise<void> {
    const current = this.#claimedFor(volume, await this.host.volumes.store(volume));
    if (current?.file.memory.head?.lacking.length !== 0) return;
    for (const old of this.#backupsOf(volume).filter((one) => one !== current && one.isClaimed)) {
      if (!await this.areSeparate(old, current)) continue;
      // Its row shows a failure, and a claim that stays only keeps more.
      await old.send({ claim: "none" }).catch(() => {});
    }
  }

  /** Lets the contents leave to a vault's new address, if they left to its old one. One that may be a copy is read whole first. */
  async follow(old: Backup, next: Backup): Promise<void> {
    const { volume, sameAs } = old.file;
    const { bytesMax, vault } = (await old.replica())?.cache.settings ?? {};
    if (bytesMax === undefined || vault !== backupName(old.file)) return;
    await this.bound({ volume, bytes: bytesMax, place: next.file.place, isRestored: sameAs?.isProven });
  }

  /** Before an unusable vault is removed: if the contents leave to it, lets them leave to another vault that has them. */
  async replace(old: Backup): Promise<void> {
    const { bytesMax, vault } = (await old.replica())?.cache.settings ?? {};
    if (bytesMax === undefined || vault !== backupName(old.file)) return;
    const next = successorOf(old, this.backups());
    if (!next) throw new NineError("EBUSY", `No other vault can replace ${old.name}: see lux9 vault ls`);
    await this.bound({ volume: old.file.volume, bytes: bytesMax, place: next.file.place });
  }

  async #watch(volume: string): Promise<Watched> {
    const store = await this.host.volumes.store(volume);
    const watched = this.#watched.getOrInsertComputed(store, () => {
      const closed = new AbortController();
      store.events.closing.once(() =>
        closed.abort(
          new NineError(
            "EBADF",
            "The volume was closed meanwhile, since it was removed or its node is stopping: see lux9 volume ls",
          ),
        )
      );
      return {
        evictor: new Evictor(
          store,
          () => this.#destination(volume, store),
          AbortSignal.any([this.stop, closed.signal]),
        ),
        turn: new Serial(),
      };
    });
    if (this.host.isLasting && !watched.hasPins && store.cache.settings.pins.length > 0) {
      watched.hasPins = true;
      void keepPins(store, watched.evictor.signal);
    }
    return watched;
  }

  #destination(volume: string, store: VolumeStore): Destination {
    const backup = this.#claimedFor(volume, store);
    if (backup) {
      return {
        name: backup.name,
        evict: () => backup.evict(store),
        send: (all) => backup.send(all ? { checkpoints: "now" } : {}),
      };
    }
    if (store.cache.settings.vault !== undefined) {
      throw new NineError(
        "ENOENT",
        `This node no longer knows the vault of ${volume}: run lux9 vault add, and then lux9 volume cache`,
      );
    }
    return {
      name: "another copy",
      // The mesh does that by itself.
      send: () => Promise.resolve(),
      evict: async () => {
        // Counting makes versions of open files, without which no copy can confirm them.
        let bytes = await store.cache.evict();
        const evict = async () => void (bytes = await store.cache.evict({ upTo: store.index.seq }));
        if (
          !store.cache.isDue || await this.host.copyOf(volume)?.ifKeptElsewhere(evict, { needsWhole: true })
        ) return bytes;
        throw new NineError("EAGAIN", `no connected node keeps all of ${volume} and has the latest changes`);
      },
    };
  }

  #backupsOf(volume: string): Backup[] {
    return this.backups().filter(({ file }) => file.volume === volume);
  }

  #claimedFor(volume: string, store: VolumeStore): Backup | undefined {
    return this.#backupsOf(volume).find(({ file }) => backupName(file) === store.cache.settings.vault);
  }

  /** By default the kind of vault that is likeliest to be there: a folder may be on a disk that gets unplugged. */
  #vaultFor(volume: string, place: VaultLocation | undefined): Backup | undefined {
    const backups = this.#backupsOf(volume).filter((backup) => backup.access.mayWrite());
    if (place === undefined) {
      return ["bucket", "node", "path"].flatMap((kind) =>
        backups.filter(({ file }) => kind in file.place)
      )[0];
    }
    const backup = backups.find(({ file }) => isSameLocation(file.place, place));
    if (backup) return backup;
    const asGuest = this.#backupsOf(volume).find(({ file, access }) =>
      access.isGuestOfNode && isSameLocation(file.place, place)
    );
    if (asGuest?.isClaimed) return asGuest;
    if (asGuest) {
      throw new NineError(
        "EACCES",
        `A guest only reads ${asGuest.name}, so it cannot reserve contents there: leave out --vault, or add a vault of your own`,
      );
    }
    throw new NineError(
      "ENOENT",
      `This node does not store ${volume} in ${nameOf(this.host, place)}: see lux9 vault ls`,
    );
  }

  #checkNotThin(store: VolumeStore): void {
    if (store.thin.isOn) {
      throw new NineError(
        "EINVAL",
        "A volume with a thin folder keeps no copy of large files, so it takes no cache limit. " +
          "To limit its history, use lux9 volume retention",
      );
    }
  }

  async #choose(volume: string, store: VolumeStore, contents: "whole" | "on-demand"): Promise<void> {
    if ((store.index.meta("contents") ?? "whole") === contents) return;
    const { chooseContents }: typeof import("../../../mesh/replication/anti_entropy/mod.ts") = await import(
      import.meta.resolve("../../../mesh/replication/anti_entropy/mod.ts")
    );
    await (this.host.copyOf(volume)?.choose(contents) ?? chooseContents(store, contents));
  }
}
