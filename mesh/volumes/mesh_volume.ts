import { setTimeout as sleep } from "node:timers/promises";
import { type Duplex, reasonOf } from "../../9p/mod.ts";
import { accessTo, type Key, type Member, type Membership, type OperationId } from "../member/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { ContentsChoice } from "../../state/worker/mod.ts";
import {
  type Amount,
  AntiEntropy,
  chooseContents,
  isAuthority,
  type PeerState,
  volumeRights,
} from "../copies/mod.ts";
import { Redial, type RunningMesh } from "../membership/mod.ts";
import type { CopyStatus, VolumeStatus } from "./status.ts";
import type { Transfers } from "./transfers.ts";

/** How long to wait for changes that are in flight to another node. */
const KEPT_MS = 5000;
const LOOK_MS = 100;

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
  /** Whether the policies let this node exchange the volume with that one. */
  maySync(node: string): boolean;
  /** Called when something fails with a member's replica. */
  onTrouble(node: string, reason: string): void;
}

/** This node's open replica of a shared volume. It dials the members that have one too, and runs anti-entropy with them. */
export class MeshVolume {
  readonly store: VolumeStore;
  readonly #options: MeshVolumeOptions;
  readonly #antiEntropy: AntiEntropy;
  readonly #redial: Redial;
  readonly #streams = new Map<Duplex, Key>();
  #allowed: Membership | undefined;

  constructor(options: MeshVolumeOptions) {
    const { mesh, store, onTrouble } = this.#options = options;
    this.store = store;
    const { key, name } = mesh.kept.self!;
    this.#antiEntropy = new AntiEntropy({
      ...{ store, self: { key, name }, bytesPerSecond: () => mesh.bytesPerSecond },
      mayAdmit: (peer, volumeKey) => mesh.kept.membership.volumeKeys.get(volumeKey) === peer.key,
      isAuthority: ({ key }) => {
        const { membership } = mesh.kept;
        const shared = membership.volumes.get(options.id);
        return shared !== undefined && isAuthority(membership, shared, key);
      },
      onTrouble: (peer, reason) => onTrouble(peer.name, reason),
    });
    this.#redial = new Redial((key, signal) => this.#call(key, signal));
  }

  /** Dials the reachable holders, and disconnects members that have lost their access. */
  renew(): void {
    const { mesh } = this.#options;
    const { kept } = mesh;
    for (const [stream, key] of [...this.#streams]) {
      const member = kept.membership.members.get(key);
      if (member === undefined || !this.#mayHave(member)) stream.close();
    }
    this.#allow();
    const there = new Set(mesh.peers.filter(({ way }) => way !== "away").map(({ key }) => key));
    const { holders } = kept.membership.volumes.get(this.#options.id) ?? {};
    // The member with the lower key dials.
    const called = kept.members.filter((member) =>
      kept.key < member.key && there.has(member.key) && holders?.has(member.key) && this.#mayHave(member)
    );
    this.#redial.only(called.map(({ key }) => key));
  }

  /** Exchanges with a member over that stream until it ends. */
  async meet(member: Member, stream: Duplex): Promise<void> {
    if (!this.#mayHave(member)) return stream.close();
    const { key, name } = member;
    this.#streams.set(stream, key);
    try {
      await this.#antiEntropy.meet({ key, name }, this.#options.transfers.counted(name, stream));
    } finally {
      this.#streams.delete(stream);
    }
  }

  /** This replica's status and that of the other holders, which are asked for theirs. */
  async status(): Promise<CopyReport> {
    const { mesh, id } = this.#options;
    const holders = mesh.kept.membership.volumes.get(id)?.holders;
    const others = mesh.kept.members.filter(({ key }) => key !== mesh.kept.key && holders?.has(key));
    await this.#antiEntropy.survey.run();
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
    const { contents, unsent, missing, hasAll } = this.#antiEntropy.survey.holding;
    const copies = others.map(({ key, name }): CopyStatus => {
      const met = peers.find(({ peer }) => peer.key === key);
      const behind = met === undefined ? this.#behindWhenSeen(key) : undefined;
      const lacking = !met?.hasSameRecords && lacks.get(key);
      return {
        node: name,
        ...met === undefined ? { state: "away" } : connectedStatus(met),
        ...behind !== undefined && { behind },
        ...lacking && { lacks: lacking },
      };
    });
    const connected = copies.filter(({ state }) => state !== "away");
    return {
      ...{ copies, contents, unsent, conflicts: this.store.index.conflicts() },
      ...missing && { missing },
      isEqual: connected.length > 0 && connected.every(({ state }) => state === "equal"),
      complete: [
        ...hasAll ? [mesh.kept.self!.name] : [],
        ...peers.flatMap(({ peer, isComplete }) => isComplete && unsent.files === 0 ? [peer.name] : []),
      ],
    };
  }

  /**
   * Calls `act` as soon as another node has all changes and contents of this replica. Returns false if none has within
   * seconds.
   */
  async ifKeptElsewhere(act: () => Promise<void>): Promise<boolean> {
    for (const untilMs = performance.now() + KEPT_MS; performance.now() < untilMs;) {
      if (await this.#antiEntropy.survey.ifKeptElsewhere(act)) return true;
      // The jitter keeps two nodes that try at the same time from blocking each other for ever.
      await sleep(LOOK_MS * (1 + Math.random()));
    }
    return false;
  }

  /** Makes the replica whole or on demand. `evicts`: also frees the contents that are here. */
  async choose(contents: ContentsChoice, evicts = false): Promise<void> {
    await chooseContents(this.store, contents, evicts ? this.store.index.seq : undefined);
    this.#antiEntropy.wantContents();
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
    this.#redial.close();
    this.#antiEntropy[Symbol.dispose]();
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

  #mayHave(member: Member): boolean {
    const shared = this.#options.mesh.kept.membership.volumes.get(this.#options.id);
    return shared !== undefined && !this.#options.isPaused() && accessTo(shared, member) !== undefined &&
      this.#options.maySync(member.name);
  }

  async #call(key: Key, signal: AbortSignal): Promise<void> {
    const { mesh, id, onTrouble } = this.#options;
    const member = mesh.kept.membership.members.get(key)!;
    try {
      await this.meet(member, await mesh.connect(key, `sync ${id}`, signal));
    } catch (thrown) {
      if (!signal.aborted) onTrouble(member.name, reasonOf(thrown));
      throw thrown;
    }
  }
}

function connectedStatus(
  { state, behind, hasSameRecords, equalMs, reason, holding, isOutdated }: PeerState,
): Omit<CopyStatus, "node"> {
  return {
    ...{ state, behind, hasSameRecords },
    ...equalMs !== undefined && { equalAt: new Date(equalMs).toISOString() },
    ...reason !== undefined && { reason },
    ...holding && { contents: holding.contents, unsent: holding.unsent },
    ...holding?.missing && { missing: holding.missing },
    ...isOutdated && { isOutdated },
  };
}
