import {
  type Duplex,
  type FileServer,
  type Listener,
  NineError,
  NOBODY,
  primaryGroup,
  type Principal,
  Principals,
  type RequestContext,
  type User,
} from "../../../9p/mod.ts";
import type { Namespace } from "../../../namespace/mod.ts";
import type { Connect } from "../../../servers/remote/mod.ts";
import type { CachedRemote, Clock } from "../../../servers/remote/cache/mod.ts";
import { RESUME_TIMEOUT_MS } from "../../network/resumable/mod.ts";

/** The parts of this node that mount other nodes' trees. */
export interface PeerHost {
  readonly namespace: Namespace;
  /** Closes a connection once nothing mounts its tree. */
  readonly servers: { own(remote: CachedRemote): FileServer<object> };
  readonly users: { readonly owner: User; readonly principals: Principals };
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  /** A request of the node's owner. */
  readonly call: RequestContext;
  /** The clock of the caches, for tests. */
  readonly clock?: Clock;
  /** Serves this node's tree over a stream. */
  serve?(duplex: Duplex, who: Listener): void;
}

/** Another node, whose tree is to be shown. */
export interface PeerTree {
  /** Its public key, which identifies it across renames. */
  readonly key: string;
  readonly name: string;
  /** Opens a stream on which it serves 9P to this node. */
  readonly connect: Connect;
  /** Whether it is there, and since when that is so, ms since 1970. */
  presence(): { readonly isThere: boolean; readonly sinceMs: number };
}

/** `/n/NAME`: the trees of other nodes, as far as they export them. A tree has a connection only while it is in use. */
export interface PeerTrees {
  /**
   * Mounts the node's tree, whether it can be reached or not, or moves it to its new name. If something else is mounted at
   * `/n/NAME`, that stays, and `onHidden` is called.
   */
  add(peer: PeerTree): Promise<void>;
  remove(key: string): void;
  /** Reconnects at once if the tree is in use: the node is back, or is reached by another route. */
  retry(key: string): void;
  /** The node is away: requests wait no longer for an attempt to connect. */
  giveUp(key: string): void;
  isConnected(key: string): boolean;
}

interface Shown {
  readonly name: string;
  readonly remote: CachedRemote;
  /** Aborts the current attempt to connect. */
  attempt?: AbortController;
}

/** On a plain stream, a silent node counts as away after this long. Requests then wait briefly for it, and fail within 3 s in all. */
const SILENT_MS = 2000;
/** Longer than the pauses of a person who looks around. */
const IDLE_MS = 15_000;
/** The number of our primary group stands for the peer's primary group. Another group with that number there is shown as this one. */
const SPARE_GID = 65_533;

export function peerTrees(
  { namespace, servers, users, owned, call, clock }: PeerHost,
  onHidden: (name: string, by: string) => void,
  idleMs = IDLE_MS,
): PeerTrees {
  const shown = new Map<string, Shown>();
  /** The label of the mount that hides each node, so that it is reported once. */
  const hidden = new Map<string, string>();
  const { owner } = users;
  // The peer shows its owner's files, which this node may use, as nobody's. Other numeric ids mean other users there.
  const ownGroup = primaryGroup(owner);
  const principals = new Principals(
    [[owner.name, NOBODY]],
    [[ownGroup, NOBODY], [`gid:${SPARE_GID}`, users.principals.gid(ownGroup)]],
  );

  /** The peer's groups have no names here, so a group is sent by its number. */
  function numberGroups({ server }: CachedRemote): void {
    const setattr = server.setattr!;
    server.setattr = (dentry, change, handle, call) => {
      const gid = change.gid === undefined || change.gid === ownGroup
        ? NOBODY
        : users.principals.gid(change.gid);
      return setattr(dentry, gid === NOBODY ? change : { ...change, gid: `gid:${gid}` }, handle, call);
    };
  }

  /** The label of another mount at that path, if there is one. */
  function other(path: string, label: string): string | undefined {
    const members = namespace.mounts().find((mount) => mount.path === path)?.members ?? [];
    return members.find((member) => member.label !== label)?.label;
  }

  function remove(key: string): void {
    const before = shown.get(key);
    if (!before) return;
    shown.delete(key);
    const path = `/n/${before.name}`;
    const label = labelOf(key);
    const isMounted = namespace.mounts().some((mount) =>
      mount.path === path && mount.members.some((member) => member.label === label)
    );
    // Its connection ends with the last mount.
    if (isMounted) namespace.unmount(path, call, label);
  }

  return {
    async add({ key, name, connect, presence }) {
      // Loaded when first needed: most nodes have no peers.
      const { cachedRemote } = await import("../../../servers/remote/cache/mod.ts");
      if (shown.get(key)?.name === name) return;
      remove(key);
      for (const [other, { name: taken }] of shown) if (taken === name) remove(other);
      const path = `/n/${name}`;
      const by = other(path, labelOf(key));
      if (by !== undefined) {
        if (hidden.get(key) !== by) onHidden(name, by);
        hidden.set(key, by);
        return;
      }
      hidden.delete(key);
      const connectIfThere: Connect = (signal) => {
        if (!presence().isThere) return Promise.reject(away());
        entry.attempt = new AbortController();
        return connect(AbortSignal.any([signal, entry.attempt.signal]));
      };
      const onDemand = { idleMs, presence };
      const peer = cachedRemote(connectIfThere, {
        name,
        // A node of 0.7.0 shows the real groups of files only under this name.
        uname: "node+groups",
        ownRoot: owned,
        silentMs: SILENT_MS,
        // As long for a node that restarts as for a network that is down.
        openFilesWaitMs: RESUME_TIMEOUT_MS,
        pacesBulk: true,
        asksForFarewell: true,
        principals,
        onDemand,
        clock,
        onDoubt: (file) => namespace.events.invalidate({ file, isUnconfirmed: true }),
      });
      numberGroups(peer);
      const entry: Shown = { name, remote: peer };
      shown.set(key, entry);
      await namespace.mount(servers.own(peer), path, call, { label: labelOf(key), isForeign: true });
      if (shown.get(key)?.remote !== peer) namespace.unmount(path, call, labelOf(key));
    },
    remove,
    retry: (key) => void shown.get(key)?.remote.renew(),
    giveUp: (key) => shown.get(key)?.attempt?.abort(away()),
    isConnected: (key) => shown.get(key)?.remote.isConnected ?? false,
  };
}

const away = () => new NineError("EHOSTUNREACH", "it is away: lux9 mesh peers says why");

/** How `/ns` names the tree of a node. */
const labelOf = (key: string) => `node:${key}`;
