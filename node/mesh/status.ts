import { parseAddress } from "../../9p/mod.ts";
import type { Key, Member } from "../../mesh/member/mod.ts";
import { isOpen, type Peer } from "../../mesh/net/mod.ts";
import type { VotersStatus } from "../../mesh/agreed/mod.ts";
import type { Amount, Holding } from "../../mesh/copies/mod.ts";
import { type RunningMesh, versionTrouble } from "../../mesh/membership/mod.ts";

/** A member as this node sees it. */
export interface MemberStatus {
  readonly name: string;
  readonly key: Key;
  readonly role: Member["role"];
  /** How it is reached. */
  readonly way: "self" | Peer["way"];
  readonly address?: string;
  readonly latencyMs?: number;
  /** Since when `way` is so. */
  readonly since?: string;
  readonly version?: string;
  /** What keeps the two apart. */
  readonly trouble?: string;
}

/** How this node's copy of a shared volume is to another member's. */
export interface CopyStatus {
  readonly node: string;
  /** `equal`: both have the same records, neither has unsent writes, and a connected node other than this one has all contents. */
  readonly state: "equal" | "differs" | "exchanging" | "failed" | "away";
  /** When both had the same last. */
  readonly equalAt?: string;
  /** How many records it lacks, as far as is known; negative where this copy lacks some. */
  readonly behind?: number;
  readonly hasSameRecords?: boolean;
  /** The changed files in the records that it lacks. */
  readonly lacks?: Amount;
  /** These three are as in `here`, by that node's word. */
  readonly contents?: Holding["contents"];
  readonly unsent?: Amount;
  readonly missing?: Amount;
  /** It runs a version that tells none of the three, and that may mix the writes of two nodes in a file that stays open. */
  readonly isOutdated?: boolean;
  readonly reason?: string;
}

export interface VolumeStatus {
  readonly name: string;
  /** The volume's id: the same for all copies. */
  readonly volume: string;
  readonly sharer: string;
  /** Who may have it; all members where it is absent. */
  readonly with?: readonly string[];
  readonly isReadOnly: boolean;
  /** What this node may do with it; absent for nothing. */
  readonly access?: "read" | "write";
  /** Members that have a copy. */
  readonly holders: readonly string[];
  /** The copy here; absent where there is none. */
  readonly here?: {
    readonly name: string;
    readonly at: readonly string[];
    /** `alone`: it is not shared with this node any more. */
    readonly state: "whole" | "arriving" | "alone";
    /** Files that are shown under a conflict name. */
    readonly conflicts?: number;
    /** What keeps it from being whole, or what is to be known of it. */
    readonly reason?: string;
    /** Of contents that came, and that there are. */
    readonly bytes?: number;
    readonly bytesAll?: number;
    /** Another copy is connected, and all that are connected are `equal`: this node could be destroyed without the loss of a current file. */
    readonly isEqual?: boolean;
    readonly contents?: Holding["contents"];
    /** Writes here that no other node can have yet. */
    readonly unsent?: Amount;
    /** Current files whose contents are not wholly here. */
    readonly missing?: Amount;
    /** The nodes, of this one and the connected ones, that have the contents of all current files. */
    readonly complete?: readonly string[];
    /** There are files in local folders, which no other node gets. */
    readonly hasLocalFiles?: boolean;
    readonly copies: readonly CopyStatus[];
  };
}

export interface MeshStatus {
  readonly mesh: string;
  readonly id: string;
  readonly node: string;
  readonly key: Key;
  readonly role: Member["role"];
  readonly state: "running" | "paused" | "removed";
  readonly addresses: readonly string[];
  /** Why other nodes cannot connect to this one, or not at every address. */
  readonly listenTrouble?: string;
  /** Members through whom one can join who does not reach this node, for invitations. */
  readonly entrances: readonly string[];
  /** The TCP port to forward to this node, where neither it nor a member that relays has a public address. */
  readonly forward?: number;
  readonly members: readonly MemberStatus[];
  readonly volumes: readonly VolumeStatus[];
  /** Absent until the mesh uses `/agreed`. */
  readonly agreed?: VotersStatus;
}

export function meshStatus(mesh: RunningMesh, volumes: readonly VolumeStatus[]): MeshStatus {
  const { kept, isPaused } = mesh;
  const { id, name } = kept.membership;
  const self = kept.self!;
  return {
    mesh: name,
    id,
    node: self.name,
    key: self.key,
    role: self.role,
    state: self.removed ? "removed" : isPaused ? "paused" : "running",
    addresses: mesh.addresses,
    ...mesh.listenTrouble !== undefined && { listenTrouble: mesh.listenTrouble },
    entrances: mesh.entrances,
    ...forwardOf(mesh),
    members: memberStatus(mesh),
    volumes,
  };
}

export function memberStatus(mesh: RunningMesh): MemberStatus[] {
  const { twins, listenTrouble } = mesh;
  const peers = new Map(mesh.peers.map((peer) => [peer.key, peer]));
  return mesh.kept.members.map(({ key, name, role, isForked }) => {
    const forked = isForked || twins.has(key) ? forkedText(name) : undefined;
    if (key === mesh.kept.key) {
      const trouble = forked ?? listenTrouble;
      return { name, key, role, way: "self", ...trouble !== undefined && { trouble } };
    }
    const { way = "away", address, latencyMs, since, reason } = peers.get(key) ?? {};
    const about = mesh.about(key);
    const trouble = forked ??
      (way === "away" ? reason && mesh.withNames(reason) : about && versionTrouble(about));
    return {
      ...{ name, key, role, way },
      ...address !== undefined && { address },
      ...latencyMs !== undefined && way !== "away" && { latencyMs },
      ...since !== undefined && { since: new Date(since).toISOString() },
      ...about !== undefined && { version: about.version },
      ...trouble !== undefined && { trouble },
    };
  });
}

function forwardOf({ addresses, entrances }: RunningMesh): Pick<MeshStatus, "forward"> {
  if (addresses.length === 0 || entrances.length > 0 || isOpen(addresses)) return {};
  const tcp = addresses.map((text) => parseAddress(text)).filter((address) => address.net === "tcp");
  // Whoever announces a host name has seen to it.
  return tcp.every(({ host }) => /^[\d.]+$|:/.test(host)) ? { forward: tcp[0]?.port } : {};
}

function forkedText(name: string): string {
  return `Two homes use its key, as after a copy or a restored backup: lux9 invite --replace ${name} on another admin, then lux9 join there`;
}
