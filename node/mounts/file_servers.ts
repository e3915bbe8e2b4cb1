import { type FileServer, formatAddress, parseAddress, type Watch } from "../../9p/mod.ts";
import { Subscribers } from "../../os/mod.ts";
import { host, OwnMounts } from "../../servers/host/mod.ts";
import type { Remote } from "../../servers/remote/mod.ts";
import { processClaim, type Users } from "../users/mod.ts";
import { dialImport } from "./dial_import.ts";

type Server = FileServer<object>;
type OwnedRemote = Pick<Remote, "address" | "close"> & { readonly server: Server; outdateCache?(): void };

/** File servers that hold something, such as descriptors or a connection, until they are closed. */
export class FileServers {
  readonly #closing = new Map<Server, () => void | Promise<void>>();
  readonly #outdating = new WeakMap<Server, () => void>();
  /** The trees of other nodes, by what messages call them. */
  readonly remotes = new Map<Server, string>();
  readonly remotesChanged = new Subscribers();

  /** Where the node's own tree is mounted in folders that it serves. */
  readonly ownMounts = new OwnMounts();

  constructor(readonly users: Users) {}

  /** A folder of this machine. If it contains `home`, the node's data directory, that is closed to other users. */
  host(folder: string, home?: string): Server & { readonly watch: Watch } {
    const server = host(folder, { principals: this.users.principals, ownMounts: this.ownMounts, home });
    this.#closing.set(server as Server, async () => {
      await server.sync();
      server[Symbol.dispose]();
    });
    return server as Server & { watch: Watch };
  }

  /** The tree of another node. */
  async remote(dial: string, aname: string): Promise<Server> {
    // Loaded when first needed: most nodes import nothing.
    const { remote }: typeof import("../../servers/remote/mod.ts") = await import(
      import.meta.resolve("../../servers/remote/mod.ts")
    );
    const { principals, owner } = this.users;
    const claim = owner.name.startsWith("uid:") ? processClaim() : { uname: owner.name };
    const address = parseAddress(dial);
    const name = formatAddress(address);
    const options = { name, aname, ...claim, principals, reclaimsLocks: true };
    return this.own(remote((signal) => dialImport(address, signal), options));
  }

  /** The tree behind the connection, which is closed when nothing mounts the tree any more. */
  own({ server, address, close, outdateCache }: OwnedRemote): Server {
    if (outdateCache) this.#outdating.set(server, outdateCache);
    this.#closing.set(server as Server, close);
    this.remotes.set(server as Server, address);
    this.remotesChanged.emit();
    return server as Server;
  }

  /** Makes the cache of another node's tree, if it has one, ask that node before it answers again. */
  outdateCache(server: Server): void {
    this.#outdating.get(server)?.();
  }

  /** Flushes and closes a server. Does nothing if it does not own that server. */
  async close(server: Server): Promise<void> {
    if (this.remotes.delete(server)) this.remotesChanged.emit();
    const closed = this.#closing.get(server)?.();
    // A second caller waits for the same end.
    this.#closing.set(server, () => closed);
    await closed;
    this.#closing.delete(server);
  }

  async closeAll(): Promise<void> {
    for (const close of this.#closing.values()) await close();
    this.ownMounts[Symbol.dispose]();
  }
}
