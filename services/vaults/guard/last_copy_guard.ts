import { heldBy, isThin } from "../../../lib/contents/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { accessTo, type SharedVolume } from "../../../mesh/membership/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { hasAllContents } from "../absent_contents.ts";
import type { Backup } from "../backup/backup.ts";
import { hasCurrentFiles } from "../cache/pins.ts";
import { isUnusable, successorOf } from "../cache/successor.ts";
import type { Claim } from "../head/mod.ts";
import { compareStores } from "../identity/compare_stores.ts";
import { shareOf } from "../locations.ts";
import { folderName } from "../store/mod.ts";
import type { VaultsHost } from "../vaults_host.ts";
import type { HolderChange, Loss } from "./changes.ts";
import { copyHolder, type Holders, lossesOf, type VaultHolder } from "./losses.ts";
import { remainingAccess } from "./remaining_access.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";

/** How long a change waits for the vaults' latest claims. After that, those of the last contact count. */
const REFRESH_MS = 3000;

/** The one guard for the last copy. It gathers who holds each volume, and `lossesOf` decides. */
export class LastCopyGuard {
  /** `backups` includes the removed ones, which can still be dropped. */
  constructor(
    readonly host: VaultsHost,
    readonly backups: () => readonly Backup[],
    readonly stop: AbortSignal,
  ) {}

  /** The data that the change would make unreachable, and the backups that a removed member could still read. */
  async preview(change: HolderChange): Promise<Loss[]> {
    const losses = (await this.#allHolders(change)).flatMap((holders) => lossesOf(change, holders));
    if (change.kind === "mesh") losses.push(...remainingAccess(change.words, this.host, this.backups()));
    return losses;
  }

  /** Throws EBUSY if the change is refused. Otherwise it logs the warnings, for clients that ask for no preview. */
  async check(change: HolderChange): Promise<void> {
    this.#enforce(await this.preview(change));
  }

  /** Checks a drop in two steps. The returned function takes the claims that were read under the vault's lock. */
  async checkDrop({ name, file: { volume } }: Backup): Promise<(claims: readonly Claim[]) => void> {
    const change = { kind: "drop-vault", volume, vault: name } as const;
    const [holders] = await this.#allHolders(change);
    const lossesWith = (claims: readonly Claim[]) => {
      const vaults = holders.vaults.map((vault) =>
        vault.name === name ? { ...vault, claims: claims.map(shortClaim) } : vault
      );
      return lossesOf(change, { ...holders, vaults });
    };
    this.#enforce(lossesWith([]).filter(({ isRefused }) => isRefused));
    return (claims) => this.#enforce(lossesWith(claims));
  }

  #enforce(losses: readonly Loss[]): void {
    const refused = losses.find(({ isRefused }) => isRefused);
    if (refused) throw new NineError("EBUSY", refused.text);
    for (const { text } of losses) this.host.onError(new NineError("EBUSY", text));
  }

  async #allHolders(change: HolderChange): Promise<Holders[]> {
    const mesh = this.host.mesh();
    if (change.kind !== "mesh") {
      return [await this.#holders(change, change.volume, shareOf(mesh, change.volume))];
    }
    if (!mesh?.kept.self || mesh.kept.self.removed) return [];
    return await Promise.all([...mesh.kept.membership.volumes.values()].map((share) => {
      const local = accessTo(share, mesh.kept.self!) && mesh.settings.copies[share.id]?.name;
      return this.#holders(change, local, share);
    }));
  }

  /** `local` is the volume's name on this node, if it has a copy. */
  async #holders(
    change: HolderChange,
    local: string | undefined,
    share: SharedVolume | undefined,
  ): Promise<Holders> {
    const mesh = this.host.mesh();
    const members = mesh?.kept.members ?? [];
    const self = mesh?.kept.self?.name ?? "this node";
    const copy = local === undefined ? undefined : this.host.copyOf(local);
    // A thin copy is whole only while its folder is there, so its last news is not enough.
    const isRemoval = change.kind !== "mesh" ||
      ["unsubscribe", "contents"].includes(change.words[0]) && change.words[1] === share?.name;
    if (isRemoval && members.some(({ key, name }) => isThin(copyHolder(name, copy?.contentsOn(key))))) {
      await copy!.otherCopies();
    }
    const copies = members
      .filter((member) => member.name !== self && share?.holders.has(member.key) && accessTo(share, member))
      .map(({ key, name }) => copyHolder(name, copy?.contentsOn(key)));
    if (local !== undefined && this.host.volumes.has(local)) {
      // A volume that does not open holds nothing.
      const store = await this.host.volumes.store(local).catch(() => undefined);
      const holds = store
        ? heldBy(store.mode, hasAllContents(store) || await this.#isThinAndComplete(store))
        : "lacking";
      copies.push({ node: self, holds });
    }
    const vaultNodes = members.filter(({ isVault }) => isVault);
    const isTarget = ({ name }: Backup) => "vault" in change && change.vault === name;
    const isInUse = ({ file: { isRemoved, place, folder } }: Backup) =>
      !isRemoved &&
      (!("node" in place) ||
        share && folderName(share.id) === folder && vaultNodes.some(({ key }) => key === place.node));
    const backups = this.backups().filter((one) =>
      one.file.volume === local && (isTarget(one) || isInUse(one))
    );
    const dropped = change.kind === "drop-vault" ? backups.find(isTarget) : undefined;
    const mayHaveNews = backups.filter(isInUse).filter((one) =>
      change.kind === "mesh"
        ? "node" in one.file.place && ["unshare", "role", "share"].includes(change.words[0])
        : change.kind === "new-key" && isTarget(one)
    );
    // A vault that fails is judged by its row and its last known head.
    await within(REFRESH_MS, Promise.allSettled(mayHaveNews.map((one) => one.send())));
    return {
      volume: local ?? share!.name,
      self,
      share: share && { name: share.name, sharer: mesh!.nameOf(share.sharer), require: share.require },
      copies,
      vaults: await Promise.all(backups.map(async (one) => ({
        ...await this.#vaultHolder(one, dropped),
        ...change.kind === "remove-vault" && isTarget(one) && { unusable: await this.#ifUnusable(one) },
      }))),
      unreadVaults: local === undefined && copies.length > 0 ? vaultNodes.map(({ name }) => name) : [],
    };
  }

  async #vaultHolder(backup: Backup, dropped: Backup | undefined): Promise<VaultHolder> {
    const store = await backup.replica();
    // A volume that does not open just now may still depend on the vault. Its claim there tells.
    const hasEvicted = store === undefined
      ? backup.isClaimed && await this.#failsToOpen(backup.file.volume)
      : backup.hasContentsOf(store) && !await this.#isThinAndComplete(store);
    let relation: VaultHolder["relation"];
    if (dropped && dropped !== backup) {
      const result = await compareStores(dropped, backup, this.stop);
      // The drop of a vault that is away fails by itself, with the better message.
      if (result.kind === "one away") relation = result.away === backup ? "unknown" : "separate";
      else relation = result.kind;
      // The audit finds lost objects, and stores them again while the other vault still exists.
      if (hasEvicted && relation === "separate") {
        await backup.send({ audit: 0 }).catch(() => relation = "unknown");
      }
    }
    const { place, memory: { head }, incarnation } = backup.file;
    const isComplete = head?.checkpoint !== undefined && backup.row().state !== "failed" &&
      !(dropped?.isClaimed && head.lacking.length > 0);
    return {
      name: backup.name,
      isNode: "node" in place,
      holds: isComplete ? "whole" : "lacking",
      hasEvicted,
      claims: head?.claims?.filter(({ by }) => by !== incarnation).map(shortClaim) ?? [],
      relation,
    };
  }

  async #ifUnusable(backup: Backup): Promise<VaultHolder["unusable"]> {
    const store = await backup.replica();
    if (store === undefined || !backup.hasContentsOf(store)) return undefined;
    await within(REFRESH_MS, backup.look().catch(this.host.onError));
    if (!isUnusable(backup)) return undefined;
    if (!store.cache.isBounded) return { isAllHere: await hasCurrentFiles(store, this.stop) };
    return {
      successor: successorOf(backup, this.backups())?.name,
      isInFolders: await store.syncedFolders.haveAll(REFRESH_MS),
    };
  }

  /** A thin copy never fetches its history back, so no change may wait for that. */
  async #isThinAndComplete(store: VolumeStore): Promise<boolean> {
    return store.thin.isOn && store.thin.away().length === 0 && await hasCurrentFiles(store, this.stop);
  }

  async #failsToOpen(volume: string): Promise<boolean> {
    const { volumes } = this.host;
    return volumes.has(volume) && await volumes.store(volume).then(() => false, () => true);
  }
}

function shortClaim({ by, name }: Claim): VaultHolder["claims"][number] {
  return { id: by.slice(0, 8), node: name };
}
