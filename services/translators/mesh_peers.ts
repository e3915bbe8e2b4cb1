import {
  ABSENT_XATTR,
  type Attr,
  CONTENT_XATTR,
  Errno,
  errnoOf,
  NineError,
  O,
  type RequestContext,
} from "../../9p/mod.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import { namesIn, type Namespace } from "../../namespace/mod.ts";
import { JOB_NAME } from "../../servers/computed/mod.ts";
import { type JobFile, type Peers, stampOf, type StoredOrigin } from "../../translators/compute/mod.ts";
import { backingOf } from "./backing.ts";

/** The facts about the mesh that decide where a translator runs. */
export interface ComputeMesh {
  /** This node's name in it. */
  ownName(): string | undefined;
  /** The id under which the volume of a store is shared. */
  shareOf(store: string): string | undefined;
  placesOf(share: string): readonly string[];
  /** The other reachable nodes that have a copy, and may write it. */
  writersOf(share: string): readonly string[];
  isAway(node: string): boolean;
  /** The member whose tree a mount of this label shows. */
  memberOf(label: string): string | undefined;
}

type Backing = ReturnType<typeof backingOf>;

const AWAY_CHECK_MS = 1000;
const utf8 = new TextDecoder();

/** Finds the origins of files in the namespace, and reaches other nodes through `/n`. */
export class MeshPeers implements Peers {
  /** `call` is the owner's. */
  constructor(
    readonly namespace: Namespace,
    readonly call: RequestContext,
    readonly mesh: () => ComputeMesh | undefined,
  ) {}

  isInMesh(): boolean {
    return this.mesh() !== undefined;
  }

  placesOf(volume: string): readonly string[] {
    return this.mesh()?.placesOf(volume) ?? [];
  }

  originOf(file: object, attr: Attr): StoredOrigin | undefined {
    const backing = backingOf(file);
    const { mount, inner } = backing;
    if (!mount || !inner) return undefined;
    const { origin } = mount.source;
    if (origin === undefined) return this.#inMemberTree(backing, attr);
    if (origin.kind === "mirror" || !isVolumeStore(origin.store)) return undefined;
    const content = this.#attribute(backing, CONTENT_XATTR);
    if (!content) return undefined;
    const share = () => this.mesh()?.shareOf(origin.store);
    let known: [string | undefined] | undefined;
    const absence = () => (known ??= [this.#attribute(backing, ABSENT_XATTR)])[0];
    return {
      content,
      id: `${origin.store} ${content}`,
      isAbsent: () => this.isInMesh() ? absence() !== undefined : !!absence(),
      isEvicted: () => !!absence(),
      isInPartialCopy: () =>
        this.#attribute({ mount, inner: mount.server.parent(inner) }, ABSENT_XATTR) !== undefined,
      address() {
        const volume = share();
        const [names] = origin.kind === "snapshots" ? origin.present(inner) : [namesIn(mount.server, inner)];
        return volume === undefined || !names ? undefined : { volume, names: [...names], content };
      },
      holders: () => this.mesh()?.writersOf(share() ?? "") ?? [],
    };
  }

  #inMemberTree({ mount, inner }: Backing, attr: Attr): StoredOrigin | undefined {
    let source = mount!;
    while (source.bound) source = source.bound;
    const node = this.mesh()?.memberOf(source.label);
    if (node === undefined) return undefined;
    const address = { names: namesIn(source.server, inner!), content: stampOf(attr) };
    return {
      content: address.content,
      id: `${source.label} ${attr.qid.path} ${address.content} ${address.names.join("/")}`,
      isAbsent: () => true,
      isInPartialCopy: () => true,
      address: () => address,
      holders: () => [node],
    };
  }

  /** A volume answers at once. Its local folders, which are shared with nobody, have neither attribute. */
  #attribute({ mount, inner }: Backing, name: string): string | undefined {
    try {
      const value = mount!.server.getxattr!(inner!, name, this.call);
      return value instanceof Promise ? void value.catch(() => {}) : utf8.decode(value);
    } catch {
      return undefined;
    }
  }

  async openJob(node: string, signal: AbortSignal): Promise<JobFile> {
    const away = new AbortController();
    const call = { user: this.call.user, signal: AbortSignal.any([signal, away.signal]) };
    const { mount, inner } = backingOf(await this.namespace.walkPath(`/n/${node}`, call));
    if (!mount || this.mesh()?.memberOf(mount.label) !== node) {
      throw new NineError("EHOSTUNREACH", `Another mount hides /n/${node}`);
    }
    const { server } = mount;
    using held = new DisposableStack();
    let file = inner!;
    for (const name of ["x", JOB_NAME]) {
      try {
        file = await server.walk(file, name, call);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
        throw new NineError("ENOENT", "It does not allow --compute to this node");
      }
      server.hold?.(file);
      held.adopt(file, (file) => server.drop?.(file));
    }
    const handle = await server.open!(file, O.RDWR, call);
    // An open file would wait long for its node, and another node can run the job.
    held.use(setInterval(() => {
      if (this.mesh()?.isAway(node)) away.abort(new NineError("EIO", `${node} went away during the job`));
    }, AWAY_CHECK_MS));
    const fail = (thrown: unknown) => Promise.reject(away.signal.reason ?? thrown);
    const kept = held.move();
    return {
      write: (offset, data) => Promise.try(() => server.write!(file, handle, offset, data, call)).catch(fail),
      async read(offset, count) {
        const into = new Uint8Array(count);
        const read = await Promise.try(async () => await server.read!(file, handle, offset, into, call))
          .catch(fail);
        return typeof read === "number" ? into.subarray(0, read) : read;
      },
      [Symbol.dispose]: () =>
        void Promise.try(() => server.close?.(file, handle, this.call)).catch(() => {}).finally(() =>
          kept.dispose()
        ),
    };
  }
}

function isVolumeStore(store: string): boolean {
  return store.startsWith(volumeStore(""));
}
