import { basename, dirname } from "node:path";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Serial } from "../../lib/async/serial.ts";
import { accessTo, type Key } from "../../mesh/membership/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf, syncFile } from "../../os/mod.ts";
import { secretInPem } from "../../lib/signing/mod.ts";
import type { Backup } from "./backup/backup.ts";
import { longestRetention, refsOf, type RetentionDays } from "./head/mod.ts";
import { type Described, type Opener, type Restored, runJob } from "./job/mod.ts";
import {
  FOLDER,
  folderName,
  lockWhenFree,
  Outage,
  outlastOutage,
  retryingReader,
  type VaultStore,
} from "./store/mod.ts";
import { connect, nameOf, type VaultLocation, vaultsThere } from "./locations.ts";
import type { VaultsHost } from "./vaults_host.ts";
import { markRestored } from "../folders/plain_copy.ts";
import { keepFormerExclusions, markFormerBackup } from "../folders/backups/former_backup.ts";
import { otherKeysText } from "./other_keys.ts";
import { volumeChoiceText } from "./volume_choice_text.ts";

/** The work of an interrupted restore is kept for this long. */
const RESUMED_MS = 7 * 86_400_000;
/** A restore that fails with one of these would fail again from where it is, or holds room that is needed. */
const FINAL: readonly number[] = [Errno.ENOSPC, Errno.EDQUOT, Errno.EINVAL, Errno.EIO];

/** The result of `lux9 vault restore` or `check` for one volume. */
export interface RestoreRow {
  /** The volume's name, or its folder in the vault if the head cannot be read. */
  readonly volume: string;
  readonly vault: string;
  /** The volume's folder in the vault. */
  readonly folder?: string;
  /** After a check that began with an update: the volume's name on this node, and whether the rehearsal itself found no problem. */
  readonly ownVolume?: string;
  readonly isIntact?: boolean;
  /** The date of the state. Absent, like the counts, if no volume could be built. */
  readonly time?: string;
  readonly files?: number;
  /** The size of the current files. `bytes` includes their history, and counts equal chunks once. */
  readonly fileBytes?: number;
  readonly bytes?: number;
  /** The mount points of a restored volume. */
  readonly at?: readonly string[];
  readonly problems: readonly string[];
  /** After a check: all current files whose contents the vault lacks. */
  readonly lackingFiles?: readonly string[];
  /** After a restore: the volume has unfinished copies of busy files, which are still under their hidden names, or growing files. */
  readonly hasUnfinished?: boolean;
  /** Damage that cost nothing, and warnings from adding the vault, which a restore with a bound does too. */
  readonly incidents?: readonly string[];
  /** The vault's retention, if the restored volume got it in place of a shorter one. */
  readonly retention?: RetentionDays;
  /** A mesh stored the volume. */
  readonly isShared?: boolean;
  /** The machine that backs up a folder there, and is the only one that may write. */
  readonly source?: string;
}

export interface RestoreRequest {
  readonly place: VaultLocation;
  readonly paperKey: string;
  /** A name or a folder of the vault. Without it, all volumes that the key opens. */
  readonly volume?: string;
  /** The folder in which this node stores `volume`. Other machines may store volumes of the same name beside it. */
  readonly own?: string;
  readonly as?: string;
  /** Deletes the replica again. */
  readonly isCheck: boolean;
  /** Reads only the heads, and builds nothing. */
  readonly isPreview?: boolean;
  /** Leaves the contents in the vault. `workOf` names the local folder for its catalog, and `finish` sets the bound. */
  readonly bounded?: {
    workOf(folder: string): Promise<string>;
    finish(volume: string, folder: string): Promise<void>;
  };
  readonly signal: AbortSignal;
}

/** Builds volumes from vaults, one at a time. They are built in the home, so that no plain text leaves it. */
export class Restores {
  readonly #turn = new Serial();
  readonly #scratch: string;
  /** Read by the restore that runs. */
  bytes: number | undefined;
  /** Why the restore that runs is waiting for its provider. */
  outage: string | undefined;

  constructor(
    readonly host: VaultsHost,
    readonly backupOf: (place: VaultLocation, folder: string) => Backup | undefined,
  ) {
    this.#scratch = `${host.folder}/restoring`;
    this.#turn.run(() => this.#removeAbandoned()).catch(host.onError);
  }

  get idle(): Promise<unknown> {
    return this.#turn.idle;
  }

  async run(request: RestoreRequest): Promise<RestoreRow[]> {
    const { place, volume, own, paperKey, signal } = request;
    const vault = nameOf(this.host, place);
    const folders =
      await this.#with(place, undefined, signal, (store) => ignoreErrno(["ENOENT"], store.folders())) ?? [];
    if (own !== undefined) {
      if (!folders.includes(own)) {
        throw new NineError("ENOENT", `${vault} has no copy of this node's ${volume}: see lux9 vault ls`);
      }
      return [await this.#row(request, own, volume!)];
    }
    if (folders.length === 0) {
      const advice = FOLDER.test(basename(vault)) ? ": name the folder above it" : "";
      throw new NineError("ENOENT", `${vault} has no volume of a vault${advice}`);
    }
    const rows: RestoreRow[] = [];
    const found = new Map<string, Described>();
    for (const folder of folders) {
      await this.#with(
        place,
        folder,
        signal,
        (store) =>
          runJob(
            "describe",
            { paperKey },
            { store, signal, spare: this.host.spare, isFollowed: () => !request.isPreview },
          ),
      )
        .then(
          (described) => described && found.set(folder, described),
          (thrown) => rows.push({ volume: folder, vault, folder, problems: [reasonOf(thrown)] }),
        );
    }
    signal.throwIfAborted();
    const chosen = [...found].filter(([folder, { name }]) =>
      volume === undefined || volume === name || volume === folder
    );
    if (chosen.length === 0 && rows.length === 0) {
      const names = [...found.values()].map(({ name }) => name).join(", ");
      throw found.size === 0
        ? new NineError("EACCES", `This paper key opens no volume in ${vault}`)
        : new NineError("ENOENT", `${vault} has no volume ${volume} for this paper key; it has ${names}`);
    }
    const names = new Set(chosen.map(([, { name }]) => request.as ?? name));
    if (!request.isCheck && names.size < chosen.length) {
      const choices = chosen.map(([folder, described]) => volumeChoiceText(folder, described)).join(", ");
      throw new NineError("EINVAL", `Several volumes would get one name: name one of ${choices}`);
    }
    const unopened = volume === undefined ? folders.length - found.size - rows.length : 0;
    if (volume !== undefined && chosen.length > 0) rows.length = 0;
    for (const [folder, described] of chosen) {
      const name = request.as ?? described.name;
      if (request.isPreview) {
        const problems = await this.#checkFree(name).then(() => [], (thrown) => [reasonOf(thrown)]);
        rows.push({ volume: name, vault, time: dateOf(described.time), problems });
      } else rows.push(await this.#row(request, folder, name));
    }
    if (unopened > 0) {
      rows[0] = { ...rows[0], incidents: [...rows[0].incidents ?? [], otherKeysText(unopened)] };
    }
    return rows;
  }

  /** Makes the first copy of a shared volume from a vault that is there. Returns the member that wrote that state. */
  async firstCopy(id: string, name: string, signal: AbortSignal): Promise<Key | undefined> {
    const mesh = this.host.mesh();
    const share = mesh?.kept.membership.volumes.get(id);
    if (mesh === undefined || share === undefined) return undefined;
    const writers = mesh.kept.members.filter((member) => accessTo(share, member) === "write").map(({ key }) =>
      key
    );
    const opener = { secret: secretInPem(mesh.kept.secret), writers };
    const folder = folderName(id);
    for (const node of vaultsThere(mesh)) {
      if (!this.host.volumes.maySync(mesh.nameOf(node), name)) continue;
      if (!(await this.#with({ node }, undefined, signal, (store) => store.folders())).includes(folder)) {
        continue;
      }
      return await this.#inTurn(folder, signal, async () => {
        const { volume, problems, by } = await this.#build({ node }, folder, opener, signal, false).catch(
          (thrown) => {
            throw new NineError(
              errnoOf(thrown),
              `No node with a replica is connected, and ${mesh.nameOf(node)} cannot give one: ${
                reasonOf(thrown)
              }`,
            );
          },
        );
        if (volume !== share.volume) {
          throw new NineError("EINVAL", `${mesh.nameOf(node)} has another volume in this one's place`);
        }
        // The other copies bring what the vault lacks.
        for (const problem of problems) {
          this.host.onError(new NineError("EIO", `${name} from ${mesh.nameOf(node)}: ${problem}`));
        }
        await this.#install(folder, name);
        return by;
      });
    }
  }

  async #row(request: RestoreRequest, folder: string, name: string): Promise<RestoreRow> {
    const row = await this.#one(request, folder, name).catch((thrown) => {
      request.signal.throwIfAborted();
      const needsBound = errnoOf(thrown) === Errno.ENOSPC && !request.isCheck && !request.bounded;
      return {
        problems: [
          needsBound
            ? `${
              reasonOf(thrown)
            }. To need less, add --cache SIZE, which leaves the contents in the vault, or --to FOLDER on another disk`
            : reasonOf(thrown),
        ],
      };
    });
    return { volume: name, vault: nameOf(this.host, request.place), folder, ...row };
  }

  #one(
    { place, paperKey, isCheck, bounded, signal }: RestoreRequest,
    folder: string,
    name: string,
  ): Promise<Omit<RestoreRow, "volume" | "vault">> {
    const { volumes } = this.host;
    return this.#inTurn(folder, signal, async () => {
      if (!isCheck) await this.#checkFree(name);
      const {
        time,
        files,
        fileBytes,
        bytes,
        lacking,
        problems,
        warnings,
        retention,
        isShared,
        source,
        hasUnfinished,
      } = await this
        .#build(
          place,
          folder,
          { paperKey },
          signal,
          isCheck,
          await bounded?.workOf(folder),
        );
      const row = {
        time: dateOf(time),
        files,
        fileBytes,
        bytes,
        problems,
        ...warnings.length > 0 && { incidents: warnings },
      };
      if (isCheck) return lacking.count > 0 ? { ...row, lackingFiles: lacking.paths } : row;
      await this.#checkFree(name);
      const restored = `${this.#scratch}/${folder}/volume`;
      await markRestored(restored);
      if (source) await markFormerBackup(restored);
      if (source?.exclusions) await keepFormerExclusions(restored, source.exclusions);
      await volumes.mount(name, (await this.#install(folder, name))[0]);
      const lengthened = retention && await this.#lengthenRetention(name, retention);
      const unfinished = await bounded?.finish(name, folder).then(
        () => [],
        (
          thrown,
        ) => [
          `The names are restored, but the contents need lux9 vault add and lux9 volume cache: ${
            reasonOf(thrown)
          }`,
        ],
      ) ?? [];
      return {
        ...row,
        problems: [...problems, ...unfinished],
        at: volumes.placesOf(name),
        retention: lengthened,
        isShared,
        ...hasUnfinished && { hasUnfinished },
        source: source?.node,
      };
    });
  }

  /** Otherwise the node would soon delete the older part of the history that it has just got back. */
  async #lengthenRetention(name: string, stored: RetentionDays): Promise<RetentionDays | undefined> {
    const own = (await this.host.volumes.store(name)).retention;
    const longest = longestRetention(own, stored);
    if (JSON.stringify(longest) === JSON.stringify(longestRetention(own))) return undefined;
    await this.host.retain(name, longest);
    return longest;
  }

  async #checkFree(name: string): Promise<void> {
    this.host.volumes.checkName(name);
    if (await this.host.isUsed(name)) {
      throw new NineError("EEXIST", `This node has a volume ${name}: choose another name with --as`);
    }
  }

  async #build(
    place: VaultLocation,
    folder: string,
    opener: Opener,
    signal: AbortSignal,
    readsAll: boolean,
    boundedWork?: string,
  ): Promise<Restored> {
    this.bytes = 0;
    const backup = this.backupOf(place, folder);
    // A bucket's readers take no lock, so an update may commit a newer head just after this restore has read its own.
    const seenBefore = backup?.file.memory.head;
    const beganMs = Date.now();
    const restored = await this.#with(place, folder, signal, (store) => {
      const job = {
        opener,
        into: `${this.#scratch}/${folder}/volume`,
        seen: "bucket" in place ? seenBefore : backup?.file.memory.head,
        readsAll,
        source: JSON.stringify(place),
        work: boundedWork ?? `${this.#scratch}/${folder}/work`,
        ...boundedWork && { isOnDemand: true },
      };
      return runJob("restore", job, {
        store: retryingReader(
          backup?.refusals.watch(store) ?? store,
          signal,
          (reason) => this.outage = reason,
        ),
        signal,
        spare: this.host.spare,
        onBytes: (bytes) => this.bytes = (this.bytes ?? 0) + bytes,
      });
    }).catch(async (thrown) => {
      const head = backup?.file.memory.head;
      // A damaged pack does not end a restore, so the damage is in another object.
      const isDamage = errnoOf(thrown) === Errno.EIO && !(thrown instanceof Outage);
      if (head && isDamage && !backup?.file.memory.scrub?.refused) {
        await backup?.incidents.suspect(refsOf(head).map(({ name }) => name), reasonOf(thrown));
      }
      throw thrown;
    });
    await backup?.incidents.suspect(restored.damaged, restored.problems[0]);
    // With another state, it may be another of the disks that take turns at this path.
    if (readsAll && backup && restored.time === backup.file.memory.head?.time) {
      await backup.scrubber.noteFullRead(beganMs).catch(this.host.onError);
    }
    return restored;
  }

  /** Moves the built replica among the home's volumes. Returns the mount points of an empty volume that it replaces. */
  async #install(folder: string, name: string): Promise<string[]> {
    const target = this.host.volumes.folderOf(name);
    await Deno.mkdir(dirname(target), { recursive: true, mode: 0o700 });
    const places = await this.host.volumes.makeRoom(name);
    Deno.renameSync(`${this.#scratch}/${folder}/volume`, target);
    await syncFile(dirname(target));
    return places;
  }

  /** The work of a restore that was interrupted stays, so that the same command goes on from there. */
  #inTurn<T>(folder: string, signal: AbortSignal, act: () => Promise<T>): Promise<T> {
    return this.#turn.run(async () => {
      await this.#removeAbandoned();
      let isInterrupted = false;
      try {
        return await act();
      } catch (thrown) {
        isInterrupted = signal.aborted || !FINAL.includes(errnoOf(thrown));
        throw thrown;
      } finally {
        this.bytes = undefined;
        this.outage = undefined;
        if (!isInterrupted) await this.#removeWork(folder);
      }
    });
  }

  async #removeAbandoned(): Promise<void> {
    for (
      const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(this.#scratch))) ?? []
    ) {
      const progress = await ignoreErrno(
        ["ENOENT", "ENOTDIR"],
        Deno.stat(`${this.#scratch}/${name}/volume.progress`),
      );
      if (Math.abs(Date.now() - (progress?.mtime?.getTime() ?? 0)) > RESUMED_MS) await this.#removeWork(name);
    }
  }

  async #removeWork(folder: string): Promise<void> {
    await ignoreErrno(["ENOENT"], Deno.remove(`${this.#scratch}/${folder}`, { recursive: true }));
    await ignoreErrno(["ENOENT", "ENOTEMPTY"], Deno.remove(this.#scratch));
  }

  /** Acts on a vault, with the folder locked for reading if one is given. */
  async #with<T>(
    place: VaultLocation,
    folder: string | undefined,
    signal: AbortSignal,
    act: (store: VaultStore) => Promise<T>,
  ): Promise<T> {
    const store = await connect(this.host, place, signal);
    try {
      if (folder === undefined) return await orAborted(act(store), signal);
      const lock = () => lockWhenFree(store, folder, "read", signal);
      await orAborted(outlastOutage(lock, signal, (reason) => this.outage = reason), signal);
      return await act(store);
    } finally {
      store.close();
    }
  }
}

function dateOf(sec: number): string {
  return new Date(sec * 1000).toISOString();
}
