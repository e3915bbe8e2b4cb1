/**
 * Administration through the mesh. A stream of the kind `admin` starts with one byte from the administered node, its verdict.
 * 9P follows, as that node's owner.
 */
import { type Duplex, NineError } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Key, Member } from "../../mesh/membership/mod.ts";
import type { MeshPart, RunningMesh } from "../../mesh/runtime/mod.ts";
import type { PeerStream } from "../../mesh/network/connections/mod.ts";
import { splice } from "../../mesh/network/tls/mod.ts";
import { Errno, errnoOf, reasonOf, removeQuietly } from "../../os/mod.ts";
import { adminSocketOf } from "../../node/home/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

const VERDICT = { allowed: 1, off: 2, noAdmin: 3 } as const;
const CONNECT_MS = 9000;
const ACCEPT_RETRY_MS = 100;

/** Serves the mesh's admins if the node runs with `--remote-admin`, and connects this node's owner to nodes that do. */
export class RemoteAdmin implements MeshPart {
  readonly #node: ServiceContext;
  readonly #mesh: RunningMesh;
  /** Incoming streams, with the key of their admin. */
  readonly #served = new Map<Duplex, Key>();
  /** Unix sockets that lead to other nodes, by name. */
  readonly #sockets = new Map<string, Deno.Listener>();

  constructor(node: ServiceContext, mesh: RunningMesh) {
    this.#node = node;
    this.#mesh = mesh;
  }

  /** Throws unless that node lets this one in. Afterwards, `adminSocketOf` is a socket of its owner. */
  async open(name: string): Promise<void> {
    (await this.#connect(name)).close();
    if (this.#sockets.has(name)) return;
    const path = adminSocketOf(this.#node.home, name);
    // Left by a node that was killed.
    removeQuietly(path);
    const socket = Deno.listen({ transport: "unix", path });
    Deno.chmodSync(path, 0o600);
    this.#sockets.set(name, socket);
    void this.#accept(name, socket);
  }

  take({ kind, duplex }: PeerStream, { key, name }: Member): boolean {
    const { launch, audit, users, serve } = this.#node;
    if (kind !== "admin") return false;
    const verdict = !launch?.remoteAdmin ? "off" : this.#isAdmin(key) ? "allowed" : "noAdmin";
    const effect = verdict === "allowed" ? "allow" : "deny";
    audit.record({ user: `node:${name}`, action: "administer", path: "/", effect, rule: "--remote-admin" });
    duplex.write(Uint8Array.of(VERDICT[verdict])).then(() => {
      if (verdict !== "allowed" || !this.#isAdmin(key)) return duplex.close();
      const served: Duplex = {
        read: (into) => duplex.read(into),
        write: (bytes) => duplex.write(bytes),
        close: () => void (this.#served.delete(served) && duplex.close()),
      };
      this.#served.set(served, key);
      serve(served, { address: `mesh!${name}`, strict: false, identify: () => users.owner });
    }, () => duplex.close());
    return true;
  }

  /** A node that is no admin any more loses its sessions at once. */
  changed(): void {
    for (const [stream, key] of this.#served) if (!this.#isAdmin(key)) stream.close();
  }

  close(): void {
    for (const [name, socket] of this.#sockets) {
      socket.close();
      removeQuietly(adminSocketOf(this.#node.home, name));
    }
    this.#sockets.clear();
  }

  #isAdmin(key: Key): boolean {
    return this.#mesh.kept.members.some((one) => one.key === key && one.role === "admin" && !one.isForked);
  }

  async #accept(name: string, socket: Deno.Listener): Promise<void> {
    while (this.#sockets.get(name) === socket) {
      // Fails when the socket is closed, and while the process has no descriptor left.
      const client = await socket.accept().catch(() => pause(ACCEPT_RETRY_MS));
      if (client) this.#connect(name).then((stream) => splice(client, stream), () => client.close());
    }
  }

  async #connect(name: string): Promise<Duplex> {
    const { key } = this.#mesh.kept.named(name);
    if (key === this.#mesh.kept.key) throw new NineError("EINVAL", `${name} is this node: leave out --addr`);
    const signal = AbortSignal.timeout(CONNECT_MS);
    const verdict = new Uint8Array(1);
    let stream: Duplex | undefined;
    try {
      stream = await this.#mesh.connect(key, "admin", signal);
      await orAborted(stream.read(verdict), signal);
    } catch (thrown) {
      stream?.close();
      const errno = signal.aborted ? Errno.ETIMEDOUT : errnoOf(thrown);
      throw new NineError(errno, `${name} cannot be administered: ${this.#mesh.withNames(reasonOf(thrown))}`);
    }
    if (verdict[0] === VERDICT.allowed) return stream;
    stream.close();
    throw new NineError(
      "EACCES",
      verdict[0] === VERDICT.noAdmin
        ? `Only an admin of the mesh may administer ${name}: see lux9 mesh role`
        : `${name} is not administered through the mesh: restart it there with lux9 down && lux9 up --detach --remote-admin`,
    );
  }
}
