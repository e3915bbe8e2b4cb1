/** Both ends of page exchange in one process: two mappings of one pool, and a socketpair. */
import {
  Client,
  type ClientOptions,
  Connection,
  type Duplex,
  Engine,
  type FileServer,
  Principals,
} from "../../9p/mod.ts";
import { DescriptorStream } from "../../lib/io/descriptor_stream.ts";
import { AF_UNIX, c, F_DUPFD_CLOEXEC, SOCK_STREAM } from "../../os/libc/mod.ts";
import { mapPages, PagePools } from "../../lib/supervisor/pages/mod.ts";
import { until } from "../support/slowness.ts";

export function socketPair(): [Duplex, Duplex] {
  const fds = new Int32Array(2);
  c.socketpair(AF_UNIX, SOCK_STREAM, 0, fds);
  return [new DescriptorStream(fds[0]), new DescriptorStream(fds[1])];
}

export function serve<N, H>(server: FileServer<N, H>, duplex: Duplex): Connection {
  const engine = new Engine(server as FileServer, { principals: new Principals() });
  const connection = new Connection(engine, {
    address: "test",
    strict: false,
    identify: () => ({ name: "owner", groups: new Set(["owner"]), standing: "owner" }),
  }, duplex);
  void connection.run();
  return connection;
}

/** One instance of a server: its pool, and the two ends of its connection. */
export class Instance implements AsyncDisposable {
  readonly pools = new PagePools();
  readonly pool = this.pools.open()!;
  readonly nodeEnd: Duplex;
  readonly serverEnd: Duplex;
  /** In both directions. */
  socketBytes = 0;

  constructor() {
    const [node, server] = socketPair();
    this.serverEnd = Object.assign(server, { pages: mapPages(c.fcntl(this.pool.fd, F_DUPFD_CLOEXEC, 0)) });
    const counted = <T extends number | null>(count: T) => (this.socketBytes += count ?? 0, count);
    this.nodeEnd = {
      pages: this.pool,
      read: (into) => node.read(into).then(counted),
      write: (bytes) => node.write(bytes).then(counted),
      close: () => node.close(),
    };
  }

  client(options?: ClientOptions): Promise<Client> {
    return Client.start(this.nodeEnd, options);
  }

  /** Waits until the node and the server hold so many pages. */
  async holds(byNode: number, byServer: number): Promise<void> {
    await until(`the node holds ${byNode} pages, and the server ${byServer}`, () => {
      const { heldByNode, heldByServer } = this.pools.counts();
      return heldByNode === byNode && heldByServer === byServer;
    });
  }

  /** Ends the server, as a kill would. */
  kill(): void {
    this.serverEnd.close();
    this.pool.close();
  }

  /** Fails where a page has leaked. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    this.nodeEnd.close();
    await until("the pool has ended", () => this.pools.counts().pools === 0);
  }
}

export function pattern(bytes: number, seed = 0): Uint8Array {
  const all = new Uint8Array(bytes);
  for (let at = 0; at < bytes; at++) all[at] = (at + seed) % 251;
  return all;
}
