import { setTimeout as sleep } from "node:timers/promises";
import type { Held } from "../../../lib/contents/mod.ts";
import { type Duplex, NineError } from "../../../9p/mod.ts";
import { accessTo, type Key, type Member, type Membership, type OperationId } from "../../membership/mod.ts";
import { type CopyFacts, type FolderFacts, type Gap, summaryGaps } from "../../../lib/stages/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { ContentsChoice } from "../../../state/worker/mod.ts";
import {
  type Amount,
  AntiEntropy,
  chooseContents,
  isAuthority,
  type PeerState,
  refuseAsPaused,
  volumeRights,
  workOf,
} from "../anti_entropy/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";
import { degree } from "../../network/connections/mod.ts";
import { overlayOf } from "../../network/overlay/mod.ts";
import type { CopyStatus, VolumeStatus } from "./status.ts";
import type { Transfers } from "./transfers.ts";
import { within } from "../../../lib/async/pause.ts";
import { escapeText } from "../../../lib/text/escape.ts";

/** How long to wait for changes that are in flight to another node. */
const KEPT_MS = 5000;
const LOOK_MS = 100;
const ARRIVING_SURVEY_MS = 100;

type CopyReport = Omit<NonNullable<VolumeStatus["here"]>, "name" | "at" | "state">;

export interface MeshVolumeOptions {
  /** The id of the share. */
  readonly id: OperationId;
  readonly mesh: RunningMesh;
  readonly store: VolumeStore;
  /** Every stream to a member goes through its `counted`. */
  readonly transfers: Transfers;
  /** Whether the user has paused the volume on this node. `renew` is called when that changes. */
  isPaused(): boolean;
  /** Whether the policies and the share's requirement let this node exchange the volume with that one. */
  maySync(member: Member): boolean;
  folders(): Promise<FolderFacts[]>;
  /** Called with the heads after a change that was made here. */
  onLocalChange(has: string): void;
  /** Called when something fails with a member's replica. */
  onError(node: string, reason: string): void;
}

/** This node's open replica of a shared volume. It tells its `AntiEntropy` which holders are there, and who may connect. */
export class MeshVolume {
  readonly store: VolumeStore;
  readonly #options: MeshVolumeOptions;
  readonly #antiEntropy: AntiEntropy;
  readonly #streams = new Map<Duplex, Key>();
  /** The heads at which a status last found each holder complete. */
  readonly #completeAt = new Map<Key, string>();
  /** The other holders that are there, and those of them that may be dialled. */
  #there = new Set<Key>();
  #dialled = new Set<Key>();
  #allowed: Membership | undefined;

  constructor(options: MeshVolumeOptions) {
    const { mesh, store, onError } = this.#options = options;
    this.store = store;
    const { key, name } = mesh.kept.self!;
    this.#antiEntropy = new AntiEntropy({
      store,
      self: { key, name },
      bytesPerSecond: (peer) => mesh.bytesPerSecondTo(peer.key),
      onLastingFailure: (peer, news) => {
        const volume = mesh.settings.copies[options.id]?.name;
        console.error(escapeText(`lux9: The exchange of ${volume} with ${mesh.nameOf(peer)} ${news}`));
      },
      folders: options.folders,
      overlay: {
        overlayOf: (keys) => overlayOf(keys, degree()),
        connect: (peer, signal) => this.#connect(peer.key, signal),
        written: () =>
          workOf(mesh.kept.membership, key, store.index.authors()).reduce(
            (sum, { number }) => sum + number,
            0,
          ),
        onLocalChange: options.onLocalChange,
      },
      mayAdmit: (peer, volumeKey) => mesh.kept.membership.volumeKeys.get(volumeKey) === peer.key,
      isAuthority: ({ key }) => {
        const { membership } = mesh.kept;
        const shared = membership.volumes.get(options.id);
        return shared !== undefined && isAuthority(membership, shared, key);
      },
      onError: (peer, reason) => onError(peer.name, reason),
    });
  }

  /** The holders that may read this replica's heads now. */
  get recipients(): Key[] {
    return [...this.#dialled];
  }

  /** Whether a member's replica has a stream with this one. */
  isConnectedTo(member: Key): boolean {
    return this.#antiEntropy.peers().some(({ peer }) => peer.key === member);
  }

  /** Takes note of who is there, and disconnects members that have gone or lost their access. */
  renew(): void {
    const { mesh, id, isPaused } = this.#options;
    const { members, volumes } = mesh.kept.membership;
    const shared = volumes.get(id);
    const there = isPaused() || shared === undefined ? [] : mesh.peers.filter(({ key, way }) => {
      const member = members.get(key);
      return way !== "away" && shared.holders.has(key) && member && accessTo(shared, member) !== undefined;
    });
    const before = this.#there;
    this.#there = new Set(there.map(({ key }) => key));
    for (const [stream, key] of [...this.#streams]) {
      const hasGone = before.has(key) && !this.#there.has(key);
      if (hasGone || !this.mayHave(key)) stream.close();
    }
    this.#allow();
    const allowed = there.filter(({ key }) => this.mayHave(key));
    this.#dialled = new Set(allowed.map(({ key }) => key));
    // A holder that this node's policies deny keeps its place, because the other holders count it.
    const holders = there.map(({ key }) => ({ key, name: mesh.nameOf(key) }));
    this.#antiEntropy.setHolders(holders, holders.flatMap(({ key }) => this.#dialled.has(key) ? [] : [key]));
  }

  /** Serves a stream that a member has opened, until it ends. */
  async meet({ key, name }: Member, stream: Duplex): Promise<void> {
    const { isPaused } = this.#options;
    if (!this.mayHave(key)) {
      const isTold = isPaused() && this.#isAllowed(key);
      return isTold ? await refuseAsPaused(stream, this.#antiEntropy.volume) : stream.close();
    }
    await this.#antiEntropy.meet({ key, name }, this.#tracked(key, stream));
  }

  /** A member has gossiped its heads. If a change is coming, the Worker starts now, instead of at one copy after the other. */
  gossiped(author: Key, has: string): void {
    if (this.#antiEntropy.isClosed || !this.#antiEntropy.gossiped(author, has)) return;
    // An exchange that follows reports any failure.
    if (this.store.state.worker === undefined) this.store.exchange().then((port) => port.close(), () => {});
  }

  /** The status of this replica and of the other holders, which are asked for it. `isPassive`: none is dialled for that. */
  async status(isPassive = false): Promise<CopyReport> {
    const { mesh } = this.#options;
    const others = this.#otherHolders();
    const surveyed = this.#antiEntropy.survey.run(isPassive);
    // The answers of peers queue behind the contents of a first copy, which is not equal to any of them anyway.
    const isArriving = () => !this.#antiEntropy.isClosed && this.store.isArriving;
    if (isArriving()) await within(ARRIVING_SURVEY_MS, surveyed);
    if (!isArriving()) await surveyed;
    const lacks = new Map<Key, Amount | undefined>();
    const same = this.#antiEntropy.peers().flatMap(({ peer, hasSameRecords }) =>
      hasSameRecords ? [peer.key] : []
    );
    for (const { key } of others) {
      if (!same.includes(key)) {
        lacks.set(
          key,
          await this.#antiEntropy.survey.own.unseenBy(
            this.#keysOf(key).map((hex) => Uint8Array.fromHex(hex)),
          ),
        );
      }
    }
    if (this.#antiEntropy.isClosed) return { copies: [] };
    // Nothing is awaited from here on, so the status is consistent.
    const peers = this.#antiEntropy.peers();
    const { contents, unsent, missing, has, hasAll, hasAllInFolders, folders, isThin } =
      this.#antiEntropy.survey.holding;
    const copies = others.map(({ key, name }): CopyStatus => {
      const met = peers.find(({ peer }) => peer.key === key);
      const behind = met === undefined ? this.#behindWhenSeen(key) : undefined;
      if (met?.isComplete) this.#completeAt.set(key, has);
      else if (met?.holding) this.#completeAt.delete(key);
      const lacking = !met?.hasSameRecords && lacks.get(key);
      return {
        node: name,
        ...met === undefined ? this.#unconnectedStatus(key) : connectedStatus(met),
        ...behind !== undefined && { behind },
        ...!met && this.#completeAt.get(key) === has && { wasComplete: true },
        ...lacking && { lacks: lacking },
      };
    });
    const { cache } = this.store;
    const connected = copies.filter(({ state }) => state !== "away");
    return {
      copies,
      contents: isThin ? "whole" : contents,
      ...isThin && { isThin },
      unsent,
      conflicts: this.store.index.conflicts(),
      ...missing && { missing },
      ...cache.isBounded && { evictsTo: cache.settings.vault ? "vault" : "copy" },
      ...hasAllInFolders && { hasAllInFolders },
      gaps: [
        ...summaryGaps(folders?.gaps ?? []),
        ...peers.flatMap(({ peer, holding }) => summaryGaps(holding?.folders?.gaps ?? [], peer.name)),
      ],
      isEqual: connected.length > 0 && connected.every(({ state }) => state === "equal"),
      complete: [
        ...hasAll ? [mesh.kept.self!.name] : [],
        ...peers.flatMap(({ peer, isComplete }) => isComplete && unsent.files === 0 ? [peer.name] : []),
      ],
      ...this.store.isArriving && arrivalStatus(this.store.index.arrivingBytes()!, missing, connected),
    };
  }

  /** Waits for the changes that the connected holders and their folders have now. */
  catchUp(signal: AbortSignal): Promise<Gap[]> {
    return this.#antiEntropy.survey.catchUp(signal);
  }

  /** Asks the other holders which contents they keep. One that has never said so counts as whole, which is the default. */
  async otherCopies(): Promise<
    { node: string; holds: Held; needsWholeCopy: boolean }[]
  > {
    await this.#antiEntropy.survey.run();
    const { choices } = this.#antiEntropy.survey;
    return this.#otherHolders().map(({ key, name }) => {
      return {
        node: name,
        holds: choices.of(key) ?? "whole",
        needsWholeCopy: choices.needsWholeCopy(key),
      };
    });
  }

  #otherHolders(): { readonly key: Key; readonly name: string }[] {
    const { mesh, id } = this.#options;
    const shared = mesh.kept.membership.volumes.get(id);
    return mesh.kept.members.filter((member) =>
      member.key !== mesh.kept.key && shared?.holders.has(member.key) && accessTo(shared, member)
    );
  }

  /** Whether a member keeps all contents, by its last news. */
  contentsOn(member: Key): CopyFacts["contents"] {
    const choice = this.#antiEntropy.survey.choices.of(member);
    const holding = this.#antiEntropy.peers().find(({ peer }) => peer.key === member)?.holding;
    if (holding?.isBounded) return "bounded";
    return choice === "whole" && this.store.cache.settings.vault && holding?.missing?.files
      ? "lacking"
      : choice;
  }

  /**
   * Calls `act` as soon as another node has all changes and contents of this replica. Returns false if none has within
   * seconds.
   */
  async ifKeptElsewhere(act: () => Promise<void>, { needsWhole = false } = {}): Promise<boolean> {
    for (const untilMs = performance.now() + KEPT_MS; performance.now() < untilMs;) {
      if (await this.#antiEntropy.survey.ifKeptElsewhere(act, needsWhole)) return true;
      // The jitter keeps two nodes that try at the same time from blocking each other for ever.
      await sleep(LOOK_MS * (1 + Math.random()));
    }
    return false;
  }

  /** Makes the replica whole or on demand. `evicts`: also frees the contents that are here. */
  async choose(contents: ContentsChoice, evicts = false): Promise<void> {
    if (evicts && this.store.cache.isBounded) {
      throw new NineError(
        "EINVAL",
        "This replica has a cache limit, and evicts by itself: lux9 volume cache changes it",
      );
    }
    await chooseContents(this.store, contents, evicts ? this.store.index.seq : undefined);
    this.#antiEntropy.wantContents();
    // The questions tell the other holders, which may count on this copy.
    await this.#antiEntropy.survey.run();
  }

  /** A warning while this replica's state transfer is unconfirmed, or was contradicted. */
  get concern(): string | undefined {
    const { unconfirmed } = this.#antiEntropy;
    if (unconfirmed === undefined) return undefined;
    const { from, deniedBy } = unconfirmed;
    return deniedBy === undefined
      ? `it came from ${from}, and neither the sharer nor an admin has confirmed it yet`
      : `it came from ${from}, and ${deniedBy} has something else: unsubscribe and subscribe again`;
  }

  close(): void {
    this.#antiEntropy[Symbol.dispose]();
  }

  #unconnectedStatus(key: Key): Omit<CopyStatus, "node"> {
    if (!this.#dialled.has(key)) return { state: "away" };
    const refusal = this.#antiEntropy.refusalOf(key);
    return refusal === undefined ? { state: "unchecked" } : { state: "away", ...refusal };
  }

  /** How many of this replica's records a member lacked, by its latest statement. */
  #behindWhenSeen(member: Key): number | undefined {
    const keys = this.#keysOf(member);
    const seen = this.store.index.copies(Math.floor(Date.now() / 1000), Infinity)
      .filter((copy) => keys.some((key) => key.startsWith(copy.key)));
    return seen.sort((a, b) => a.seen < b.seen ? 1 : -1).at(0)?.behind;
  }

  /** The keys with which a member signs records. */
  #keysOf(member: Key): string[] {
    return [...this.#options.mesh.kept.membership.volumeKeys]
      .flatMap(([key, whose]) => whose === member ? [key] : []);
  }

  /** Passes the write rights to the replica if the membership has changed. */
  #allow(): void {
    const { kept } = this.#options.mesh;
    const shared = kept.membership.volumes.get(this.#options.id);
    if (shared === undefined || kept.membership === this.#allowed) return;
    this.#allowed = kept.membership;
    this.#antiEntropy.allow(volumeRights(kept.membership, shared, kept.key));
  }

  /** Whether this node would give the volume to a member now. */
  mayHave(key: Key): boolean {
    return !this.#options.isPaused() && this.#isAllowed(key);
  }

  #isAllowed(key: Key): boolean {
    const { mesh, id, maySync } = this.#options;
    const { volumes, members } = mesh.kept.membership;
    const shared = volumes.get(id);
    const member = members.get(key);
    return shared !== undefined && member !== undefined && accessTo(shared, member) !== undefined &&
      maySync(member);
  }

  async #connect(key: Key, signal: AbortSignal): Promise<Duplex> {
    const { mesh, id } = this.#options;
    const stream = await mesh.connect(key, `sync ${id}`, signal);
    if (this.mayHave(key)) return this.#tracked(key, stream);
    stream.close();
    throw new NineError("EACCES", `${mesh.nameOf(key)} may not have the volume any more`);
  }

  /** The stream with its bytes counted. `renew` closes it if the member loses its access. */
  #tracked(key: Key, stream: Duplex): Duplex {
    const { mesh, transfers } = this.#options;
    const counted = transfers.counted(mesh.nameOf(key), stream);
    this.#streams.set(stream, key);
    return {
      ...counted,
      close: () => {
        if (this.#streams.delete(stream)) counted.close();
      },
    };
  }
}

/** The progress of a first copy that is open already. */
function arrivalStatus(
  bytesAll: number,
  missing: Amount | undefined,
  connected: readonly CopyStatus[],
): Partial<CopyReport> {
  const hasSource = connected.some((copy) => !copy.missing?.files);
  const reason = hasSource
    ? connected.find(({ state }) => state === "failed")?.reason
    : "No connected node has all contents: start one that has, or see lux9 mesh peers";
  return { isEqual: false, bytes: Math.max(0, bytesAll - (missing?.bytes ?? bytesAll)), bytesAll, reason };
}

function connectedStatus(
  { state, behind, hasSameRecords, equalMs, reason, holding, isSilent }: PeerState,
): Omit<CopyStatus, "node"> {
  return {
    state,
    behind,
    hasSameRecords,
    ...equalMs !== undefined && { equalAt: new Date(equalMs).toISOString() },
    ...reason !== undefined && { reason },
    ...holding && { contents: holding.contents, unsent: holding.unsent },
    ...holding?.isThin && { contents: "whole", isThin: true },
    ...holding?.lacksFiles && { lacksFiles: true },
    ...holding?.missing && { missing: holding.missing },
    ...holding?.isBounded && { isBounded: true },
    ...holding?.hasAllInFolders && { hasAllInFolders: true },
    ...holding?.isReceiveOnly && { isReceiveOnly: true },
    ...holding?.folders?.sendingGaps.includes("behind") && { folderProgress: holding.folders.progress },
    ...isSilent && { isSilent },
  };
}
