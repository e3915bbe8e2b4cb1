import { backOffMs } from "../../../os/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { accessTo, type Member, type OperationId, type SharedVolume } from "../../membership/mod.ts";
import type { CloneProgress, ContentsChoice } from "../../../state/worker/mod.ts";
import { firstCopy, isAuthority, writeUnconfirmed } from "../anti_entropy/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import { pause, within } from "../../../lib/async/pause.ts";
import type { Transfers } from "./transfers.ts";
import type { VolumeHost } from "./volume_host.ts";

export interface FetchOptions {
  readonly host: VolumeHost;
  readonly mesh: RunningMesh;
  /** The id of the share. */
  readonly id: OperationId;
  /** The local name of the new volume. */
  readonly name: string;
  readonly contents: ContentsChoice;
  /** See `CloneOptions.namesFirst`. */
  readonly namesFirst?: boolean | "always";
  readonly signal: AbortSignal;
  readonly transfers: Transfers;
  /** Whether the replica exists by now. */
  isHere(): Promise<boolean>;
  onProgress(progress: CloneProgress): void;
  /** Called when an attempt was given up for lack of progress. */
  onStall(): void;
  /** Called with the reason for a delay. The attempts go on. */
  onReason(reason: string): void;
  /** A member sent wrong contents. */
  onError(node: string, reason: string): void;
}

const FIRST_MS = 300;
const LAST_MS = 15_000;
/** An attempt without progress for this long is aborted. The limit doubles, as a step may be slow rather than stuck. */
const STALL_MS = 30_000;
const STALL_MS_MAX = 16 * 60_000;
/** A vault is tried only while no holder is there. */
const VAULT_RETRY = { firstMs: 2000, lastMs: 60_000 };
/** Members that are asked for contents at once. */
const HOLDERS_MAX = 4;

/** Makes the first copy of a shared volume from any connected member that has a replica. Retries until it is complete. */
export async function fetchFirstCopy(
  { host, mesh, id, name, signal, transfers, isHere, onReason, onError, onStall, ...options }: FetchOptions,
): Promise<void> {
  const folder = host.folderOf(name);
  const connect = async ({ key, name }: Member) =>
    transfers.counted(name, await mesh.connect(key, `sync ${id}`, signal));
  const holderOf = (member: Member) => ({
    connect: () => connect(member),
    onRefused: (reason: string) => onError(member.name, reason),
  });
  // In every other round the source sends everything itself. That works even if no replica has some chunk undamaged.
  let isAlone = true;
  let stalls = 0;
  let stallMs = STALL_MS;
  const vault = { nextMs: 0, failures: 0, reason: undefined as string | undefined };
  // A copy from a vault stores all contents before it opens, for which a thin folder has no room.
  const mayUseVault = options.contents === "whole" && options.namesFirst !== "always";
  for (let rounds = 1;; rounds++) {
    // An attempt that timed out or lost its link in the final check may have finished all the same.
    if (await isHere()) return;
    const waitMs = backOffMs({ firstMs: FIRST_MS, lastMs: LAST_MS }, rounds);
    const there = connectedHolders(mesh, id);
    if (there.length === 0 && mayUseVault && performance.now() >= vault.nextMs) {
      vault.reason = undefined;
      const by = await host.copyFromVault?.(id, name, signal).catch((thrown) =>
        void (vault.reason = reasonOf(thrown))
      );
      if (by !== undefined) {
        const { membership } = mesh.kept;
        const shared = membership.volumes.get(id);
        if (shared && isAuthority(membership, shared, by)) return;
        return writeUnconfirmed(folder, { from: mesh.nameOf(by), sinceMs: Date.now() });
      }
      vault.nextMs = performance.now() + backOffMs(VAULT_RETRY, vault.reason ? ++vault.failures : 1);
    }
    if (there.length === 0) onReason(vault.reason ?? whyNoSource(mesh, id));
    else isAlone = !isAlone;
    for (const source of there) {
      const { key, name: node } = source;
      const holders = isAlone ? [] : [...new Set([source, ...there])].slice(0, HOLDERS_MAX).map(holderOf);
      try {
        // A volume of that name may have been created meanwhile, as /data is on first use.
        await host.makeRoom(name);
        // The round trip ensures that the source has received the operation that claims this node's volume key.
        const dial = () => within(stallMs, mesh.ping(node)).then(() => connect(source));
        const { membership } = mesh.kept;
        const shared = membership.volumes.get(id)!;
        await firstCopy(dial, {
          ...options,
          folder,
          holders,
          volume: shared.volume,
          signal,
          stallMs,
          keyFile: host.keyFile,
          ...!isAuthority(membership, shared, key) && { unconfirmedFrom: node },
        });
        return;
      } catch (thrown) {
        signal.throwIfAborted();
        const isFull = errnoOf(thrown) === Errno.ENOSPC;
        onReason(
          isFull
            ? "The disk of this node is full: lux9 advise says what frees space, and lux9 subscribe --contents on-demand needs less"
            : `${node}: ${reasonOf(thrown)}`,
        );
        if (errnoOf(thrown) !== Errno.ETIMEDOUT) continue;
        onError(node, reasonOf(thrown));
        onStall();
        stallMs = backOffMs({ firstMs: STALL_MS, lastMs: STALL_MS_MAX }, ++stalls + 1);
      }
    }
    // Without a source, poll often, so that one that connects is tried at once.
    await pause(there.length === 0 ? FIRST_MS : waitMs * (0.5 + Math.random()), signal);
    signal.throwIfAborted();
  }
}

function connectedHolders(mesh: RunningMesh, id: OperationId): Member[] {
  const { membership } = mesh.kept;
  const { members, volumes } = membership;
  const shared = volumes.get(id);
  if (shared === undefined) throw new NineError("ENOENT", "The volume is not shared any more");
  return mesh.peers.filter(({ key, way }) => way !== "away" && shared.holders.has(key))
    .map(({ key }) => members.get(key)!).filter((member) => mayGive(shared, member, mesh.kept.self!))
    // Authorities come first: their state needs no confirmation.
    .sort((a, b) =>
      Number(isAuthority(membership, shared, b.key)) - Number(isAuthority(membership, shared, a.key))
    );
}

/** A first copy is recorded in the volume, so one of the two must have the right to change it. */
function mayGive(shared: SharedVolume, source: Member, self: Member): boolean {
  const access = accessTo(shared, source);
  return access === "write" || access === "read" && accessTo(shared, self) === "write";
}

function whyNoSource({ kept }: RunningMesh, id: OperationId): string {
  const shared = kept.membership.volumes.get(id)!;
  const holders = kept.members.filter(({ key }) => key !== kept.key && shared.holders.has(key));
  const sources = holders.filter((member) => mayGive(shared, member, kept.self!)).map(({ name }) => name);
  if (sources.length > 0) {
    return `No member that can give a replica is connected: start ${
      sources.join(" or ")
    }, or see lux9 mesh peers`;
  }
  if (holders.length === 0) {
    return `No node has a replica any more: lux9 unsubscribe ${shared.name} stops waiting`;
  }
  const { name, removed } = kept.membership.members.get(shared.sharer)!;
  const replace = removed ? `lux9 invite --replace ${name}, then ` : "";
  return `No node that may change it has a replica: ${replace}lux9 subscribe ${shared.name} on ${name}`;
}
