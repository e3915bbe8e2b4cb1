import { parseAddress } from "../../9p/mod.ts";
import {
  type AttestationLevel,
  type Invitation,
  type Key,
  lineOf,
  type Member,
  type Membership,
  whyClosed,
} from "../membership/mod.ts";
import { isOpen, isYggdrasil, type Peer } from "../network/connections/mod.ts";
import type { VotersStatus } from "../consensus/agreed/mod.ts";
import type { Mapping } from "../network/port_mapping/mod.ts";
import type { VolumeStatus } from "../replication/shares/mod.ts";
import { type RunningMesh, versionTrouble } from "../runtime/mod.ts";

/** A role as users name it. To the rules of membership, a vault and a guest are relays. */
export type ShownRole = Member["role"] | "vault" | "guest";

/** A member as this node sees it. */
export interface MemberStatus {
  readonly name: string;
  readonly key: Key;
  readonly role: ShownRole;
  /** The names that it, or a node that it has replaced, had before a rename. */
  readonly formerNames?: readonly string[];
  /** The shared volume of a guest. */
  readonly only?: string;
  /** It is refused, because its version does not know the mesh's rules. */
  readonly isOutdated?: boolean;
  /** How it is reached. */
  readonly way: "self" | Peer["way"];
  /** Other members report that it is there, and this node has found no direct route. `way` is `relayed`. */
  readonly isUnchecked?: boolean;
  /** This node keeps a libp2p connection with it. */
  readonly isNeighbour?: boolean;
  readonly address?: string;
  readonly latencyMs?: number;
  /** When `way` last changed. For a member that is away, the last contact, if this node knows of one. */
  readonly since?: string;
  readonly version?: string;
  /** Why it cannot be reached or trusted. */
  readonly trouble?: string;
  /** Two homes use this peer's key. */
  readonly isKeyShared?: boolean;
}

export interface MeshStatus {
  readonly mesh: string;
  readonly id: string;
  readonly node: string;
  readonly key: Key;
  readonly role: ShownRole;
  readonly state: "running" | "paused" | "removed";
  readonly addresses: readonly string[];
  /** The one of `addresses` that is in Yggdrasil, if there is one. */
  readonly yggdrasil?: string;
  /** Why other nodes cannot connect to this one, or not at every address. */
  readonly listenTrouble?: string;
  /** For invitations: the members through which a new node can join if it cannot reach this one. */
  readonly entrances: readonly string[];
  /** The TCP port to forward to this node, if neither it nor a relaying member has a public address. */
  readonly forward?: number;
  /** The port mapping at the router; absent unless `mesh.upnp` is set. */
  readonly upnp?: Mapping;
  readonly members: readonly MemberStatus[];
  /** Former members, with their last roles (`relay` for a vault); absent if there are none. */
  readonly removed?: readonly (Pick<MemberStatus, "name" | "role" | "formerNames"> & {
    /** A thief with the removed node's key can undo the removal, until it is confirmed with the recovery key. */
    readonly isReversible?: boolean;
    /** Set if the removed node had revoked this member, which then annulled that by revoking the node. */
    readonly overruledBy?: string;
  })[];
  /** Names in lux9.yaml or a policy that another node has taken since. The rights stay with the original node, now called `holder`. */
  readonly reusedNames?: readonly { readonly name: string; readonly holder?: string }[];
  /** The invitations by which a node can still join; absent if there are none. `expires` is in seconds since 1970. */
  readonly invitations?: readonly {
    readonly id: string;
    /** The public key that belongs to its secret. */
    readonly key: string;
    /** The node that made it. */
    readonly by: string;
    readonly role: Member["role"] | "guest";
    readonly only?: string;
    readonly replaces?: string;
    readonly usesLeft: number;
    readonly expires: number;
  }[];
  readonly volumes: readonly VolumeStatus[];
  /** The local names of volumes whose share has ended; absent if there are none. */
  readonly unshared?: readonly string[];
  /** Subscriptions of lux9.yaml that cannot be fulfilled yet; absent if there are none. */
  readonly waiting?: readonly { readonly volume: string; readonly reason: string }[];
  /** The same for its shares. */
  readonly waitingShares?: MeshStatus["waiting"];
  /** Shares of lux9.yaml that a later command has changed; absent if there are none. */
  readonly overruledShares?: MeshStatus["waiting"];
  /** The home was copied or restored, or another home uses its key. */
  readonly isCopy?: boolean;
  /** The required levels of attestation that members do not meet; absent if there are none. */
  readonly unattested?: readonly Unattested[];
  /** Absent until the mesh uses `/agreed`. */
  readonly agreed?: VotersStatus;
}

export interface Unattested {
  readonly node: string;
  readonly level: AttestationLevel;
  /** The path of an export, or the name of a shared volume. */
  readonly of: string;
  readonly reason: string;
}

export function meshStatus(mesh: RunningMesh, volumes: readonly VolumeStatus[]): MeshStatus {
  const { kept, isPaused } = mesh;
  const { id, name } = kept.membership;
  const self = kept.self!;
  const yggdrasil = mesh.addresses.find(isInYggdrasil);
  const removed = removedMembers(mesh);
  const unshared = Object.values(mesh.settings.copies).map(({ name }) => name).filter((name) =>
    !volumes.some(({ here }) => here?.name === name)
  );
  const invitations = openInvitations(kept.membership).map((invitation) => {
    const { by, role, only, replaces, expires, joined, uses } = invitation;
    return {
      role: only ? "guest" as const : role,
      usesLeft: uses - joined.length,
      expires,
      id: invitationId(invitation),
      key: invitation.key,
      by: mesh.nameOf(by),
      ...guestVolume(kept.membership, { only }),
      ...replaces !== undefined && { replaces },
    };
  });
  return {
    mesh: name,
    id,
    node: self.name,
    key: self.key,
    role: shownRole(self),
    state: self.removed ? "removed" : isPaused ? "paused" : "running",
    addresses: mesh.addresses,
    ...yggdrasil !== undefined && { yggdrasil },
    ...mesh.listenTrouble !== undefined && { listenTrouble: mesh.listenTrouble },
    entrances: mesh.entrances,
    ...forwardOf(mesh),
    members: memberStatus(mesh),
    ...unshared.length > 0 && { unshared },
    ...removed.length > 0 && { removed },
    ...invitations.length > 0 && { invitations },
    volumes,
  };
}

export function openInvitations(membership: Membership): Invitation[] {
  return [...membership.invitations.values()].filter((one) => !whyClosed(one, membership, Date.now() / 1000));
}

/** What users type to cancel an invitation. It is no secret. */
export function invitationId({ id }: Invitation): string {
  return id.slice(0, 10);
}

function guestVolume(
  { volumes }: Membership,
  { only, key }: Pick<Member, "only"> & { key?: Key },
): Pick<MemberStatus, "only"> {
  const volume = only && volumes.get(only.share);
  return volume && (key === undefined || volume.guests?.has(key)) ? { only: volume.name } : {};
}

function removedMembers(mesh: RunningMesh): Required<MeshStatus>["removed"] {
  const { members, refused } = mesh.kept.membership;
  const overruled = new Set<Key>();
  for (const { id, author, body } of refused.size > 0 ? mesh.kept.operations : []) {
    if (body.kind === "remove" && refused.has(id) && members.get(author)?.removed?.by === body.member) {
      overruled.add(author);
    }
  }
  return [...members.values()].filter(({ removed }) => removed).map((member) => ({
    name: member.name,
    role: shownRole(member),
    ...formerNamesOf(mesh.kept.membership, member),
    ...member.removed!.isReversible && { isReversible: true },
    ...overruled.has(member.key) && { overruledBy: mesh.nameOf(member.removed!.by) },
  }));
}

export function memberStatus(mesh: RunningMesh): MemberStatus[] {
  const { twins, listenTrouble } = mesh;
  const peers = new Map(mesh.peers.map((peer) => [peer.key, peer]));
  return mesh.kept.members.map((member) => {
    const { key, name, isForked } = member;
    const role = shownRole(member);
    const extras = {
      ...formerNamesOf(mesh.kept.membership, member),
      ...guestVolume(mesh.kept.membership, member),
    };
    const forked = isForked || twins.has(key) ? forkedText(name) : undefined;
    if (key === mesh.kept.key) {
      const error = forked ?? listenTrouble;
      return { name, key, role, way: "self", ...extras, ...error !== undefined && { trouble: error } };
    }
    const { way = "away", address, latencyMs, reason, isUnchecked, isNeighbour } = peers.get(key) ??
      {};
    const seen = mesh.lastSeen.of(key);
    const lastContact = seen?.wasMet ? seen.timeMs : undefined;
    const since = way === "away" ? lastContact : peers.get(key)?.since;
    const about = mesh.about(key);
    const error = forked ??
      (way === "away" ? reason && mesh.withNames(reason) : about && versionTrouble(about));
    return {
      name,
      key,
      role,
      way,
      ...extras,
      ...mesh.versions.admits(key) === false && { isOutdated: true },
      ...forked !== undefined && { isKeyShared: true },
      ...isUnchecked && { isUnchecked },
      ...isNeighbour && { isNeighbour },
      ...address !== undefined && { address },
      ...latencyMs !== undefined && way !== "away" && { latencyMs },
      ...since !== undefined && { since: new Date(since).toISOString() },
      ...about !== undefined && { version: about.version },
      ...error !== undefined && { trouble: error },
    };
  });
}

function formerNamesOf(
  { members, successors }: Membership,
  { key, name }: Member,
): Pick<MemberStatus, "formerNames"> {
  const predecessors = [...successors.keys()].filter((former) => lineOf(successors, former).includes(key));
  const names = new Set([...predecessors, key].flatMap((each) => members.get(each)?.formerNames ?? []));
  names.delete(name);
  return names.size > 0 ? { formerNames: [...names] } : {};
}

function shownRole({ role, isVault, only }: Member): ShownRole {
  return only ? "guest" : isVault ? "vault" : role;
}

function forwardOf({ addresses, entrances }: RunningMesh): Pick<MeshStatus, "forward"> {
  if (addresses.every(isInYggdrasil) || entrances.length > 0 || isOpen(addresses)) return {};
  const tcp = addresses.map((text) => parseAddress(text)).filter((address) => address.net === "tcp");
  // A node that announces a host name is assumed to be reachable under it.
  return tcp.every(({ host }) => /^[\d.]+$|:/.test(host)) ? { forward: tcp[0]?.port } : {};
}

function isInYggdrasil(text: string): boolean {
  const address = parseAddress(text);
  return address.net === "tcp" && isYggdrasil(address.host);
}

function forkedText(name: string): string {
  return `Two data directories use its key, as after a copy or a restored backup: run lux9 join with another --name on the copy, or lux9 invite --replace ${name} on another admin to remove both`;
}
