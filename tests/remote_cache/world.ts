/** Nodes in one process, joined by a link on which time passes only when the test lets it. */
import assert from "node:assert/strict";
import { setImmediate } from "node:timers";
import {
  Client,
  Connection,
  type Dialect,
  type Duplex,
  type Listener,
  Tree,
  type U64,
  type User,
} from "../../9p/mod.ts";
import { ALLOW_STALE_SUFFIX, MAX_READ_SUFFIX } from "../../9p/client_only.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { call, owned, presence, users } from "../../mesh/remote_trees/mounts/testing/nodes.ts";
import { PeerLeases } from "../../mesh/remote_trees/mounts/leases/peer_leases.ts";
import { type PeerTrees, peerTrees } from "../../mesh/remote_trees/mounts/peer_trees.ts";
import { parseConfig } from "../../node/config/mod.ts";
import { FileServers } from "../../node/mounts/file_servers.ts";
import type { Clock } from "../../servers/remote/cache/mod.ts";
import { exported } from "../../services/exported/service.ts";
import { listeners } from "../../services/base/listeners/service.ts";
import { buildTree, type NodeTree } from "../../services/tree.ts";
import { ignoreErrno } from "../../os/mod.ts";

export const ROUND_TRIP_MS = 50;

/** The code that the far node runs. A test may take it from a release. */
export const TODAY = { buildTree, call, Connection, exported, listeners, parseConfig, PeerLeases, users };

export interface WorldOptions {
  readonly grantsLeases?: boolean;
  readonly farCode?: typeof TODAY;
  /** After how much real time an unused connection rests. */
  readonly idleMs?: number;
}

/** The node `far` serves /mem and the host folder /host. The node `near` shows them at /n/far. */
export class World implements Clock, AsyncDisposable {
  far!: NodeTree;
  near!: NodeTree;
  peers!: PeerTrees;
  folder!: string;
  /** While it is set, the link delivers nothing. */
  isStalled = false;
  /** False: the far node answers as version 0.2.0 does, from the next connection on. */
  grantsLeases = true;
  /** The bytes that the link has carried. */
  bytes = 0;
  /** The files that the near node has told its mounts to forget. */
  readonly doubted: (U64 | undefined)[] = [];
  #nowMs = Math.ceil(performance.now());
  #inFlight: (() => void)[] = [];
  #link: Duplex | undefined;
  readonly #timers = new Set<{ atMs: number; callback: () => void }>();
  readonly #stack = new AsyncDisposableStack();
  readonly #connections = new Map<Connection, NodeTree>();

  constructor(readonly options: Required<WorldOptions>) {}

  static async start(
    { grantsLeases = true, farCode = TODAY, idleMs = 3_600_000 }: WorldOptions = {},
  ): Promise<World> {
    const world = new World({ grantsLeases, farCode, idleMs });
    world.grantsLeases = grantsLeases;
    await world.#start();
    return world;
  }

  async #start() {
    this.folder = await Deno.makeTempDir({ prefix: "lux9-cache-" });
    this.#stack.defer(() => Deno.remove(this.folder, { recursive: true }));
    for (const name of ["far", "near", "host"]) await Deno.mkdir(`${this.folder}/${name}`);
    await this.#startFar();
    this.#stack.defer(() => this.#stop(this.far));
    this.near = await buildTree({ home: `${this.folder}/near`, config: parseConfig("mounts: []"), users });
    this.#stack.defer(() => this.#stop(this.near));
    const servers = new FileServers(users);
    this.#stack.defer(() => servers.closeAll());
    const { namespace } = this.near.policies;
    namespace.events.listenForCache(({ file }, origin) => origin || this.doubted.push(file));
    this.peers = peerTrees(
      { namespace, servers, users, owned, call, clock: this },
      () => {},
      this.options.idleMs,
    );
    await this.peers.add({
      key: "k",
      name: "far",
      presence,
      connect: () => Promise.resolve(this.#connect()),
    });
    // Long work would otherwise take pauses that depend on the load of the machine.
    const { now } = performance;
    performance.now = () => this.#nowMs;
    this.#stack.defer(() => void (performance.now = now));
  }

  async #startFar() {
    const { buildTree, parseConfig, users } = this.options.farCode;
    const config = parseConfig(
      `mounts: [{at: /mem, mem: {}}, {at: /host, host: ${this.folder}/host}]`,
    );
    this.far = await buildTree({ home: `${this.folder}/far`, config, users });
    this.allow("/mem", "/host");
  }

  async #stop(node: NodeTree) {
    for (const [connection, of] of this.#connections) if (of === node) await connection.stop();
    await node.close();
  }

  /** /mem is empty afterwards, and all rights are back. */
  async restartFar(): Promise<void> {
    const before = this.far;
    await this.#stop(before);
    await this.#startFar();
    this.cut();
  }

  allow(...paths: string[]): void {
    this.far.services.get(this.options.farCode.exported).exports.set(
      paths.map((path) => ({ path, to: ["near"], write: true, compute: false })),
    );
  }

  /** Ends the connection, and loses what was on its way. */
  cut(): void {
    this.#inFlight = [];
    this.#link?.close();
  }

  async client(
    node: NodeTree,
    dialect: Dialect = "9P2000.L",
    user: User = this.#codeOf(node).users.owner,
    aname = "",
  ): Promise<Tree> {
    const [here, there] = duplexPair();
    this.#serve(node, there, { identify: () => user });
    return await Tree.attach(
      await Client.start(here, { dialects: [dialect], msize: dialect === "9P2000" ? 8192 : undefined }),
      { aname },
    );
  }

  /** Attaches the way `lux9 mount --allow-stale` does. With the dialect 9P2000, it imitates a mount through 9pfuse. */
  staleMount(dialect: Dialect = "9P2000.L"): Promise<Tree> {
    const aname = ALLOW_STALE_SUFFIX + (dialect === "9P2000" ? MAX_READ_SUFFIX : "");
    return this.client(this.near, dialect, users.owner, aname);
  }

  #codeOf(node: NodeTree): typeof TODAY {
    return node === this.far ? this.options.farCode : TODAY;
  }

  #serve(node: NodeTree, duplex: Duplex, who: Pick<Listener, "identify" | "serveLeases">) {
    const { Connection, listeners } = this.#codeOf(node);
    const connection = new Connection(node.services.get(listeners).engine, {
      address: "test",
      strict: false,
      ...who,
    }, duplex);
    this.#connections.set(connection, node);
    connection.run().finally(() => this.#connections.delete(connection));
  }

  /** A session at the far node as the near node has one, but without a cache or a delay. */
  async peer(): Promise<Tree> {
    const [here, there] = duplexPair();
    this.#servePeer(there);
    return await Tree.attach(await Client.start(here, { asksForLeases: true }));
  }

  #connect(): Duplex {
    const [here, there] = duplexPair().map((end) => this.#delayed(end));
    this.#servePeer(there);
    // As on a resumable stream of the mesh, silence does not end the connection.
    return this.#link = { ...here, absence: { subscribe() {} } };
  }

  #servePeer(there: Duplex): void {
    const { call, exported, PeerLeases } = this.options.farCode;
    const { exports } = this.far.services.get(exported);
    const host = { namespace: this.far.policies.namespace, call };
    this.#serve(this.far, there, {
      identify: () => exports.user("near"),
      serveLeases: this.grantsLeases ? (session) => new PeerLeases(session, host, exports) : undefined,
    });
  }

  #delayed(end: Duplex): Duplex {
    let writing: Promise<unknown> = Promise.resolve();
    const write = (bytes: Uint8Array) => {
      const copy = bytes.slice();
      this.bytes += copy.length;
      this.#inFlight.push(() => writing = Promise.allSettled([writing.then(() => end.write(copy))]));
      return Promise.resolve(copy.length);
    };
    return { ...end, write };
  }

  nowMs(): number {
    return this.#nowMs;
  }

  after(ms: number, callback: () => void): Disposable {
    const timer = { atMs: this.#nowMs + ms, callback };
    this.#timers.add(timer);
    return { [Symbol.dispose]: () => this.#timers.delete(timer) };
  }

  async pass(ms: number): Promise<void> {
    await settle();
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs;) {
      this.#nowMs += ROUND_TRIP_MS / 2;
      if (!this.isStalled) { for (const deliver of this.#inFlight.splice(0)) deliver(); }
      for (const timer of [...this.#timers]) {
        if (timer.atMs <= this.#nowMs && this.#timers.delete(timer)) timer.callback();
      }
      await settle();
    }
  }

  /** Lets a long time pass at once, in which nothing is due. */
  skip(ms: number): void {
    assert.equal(this.#inFlight.length + this.#timers.size, 0, "something is under way");
    this.#nowMs += ms;
  }

  /** Lets time pass until the work is done. A stall ends when the work has waited for 300 ms. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    Promise.allSettled([work]).then(() => isDone = true);
    const beganMs = this.#nowMs;
    await settle();
    while (!isDone) {
      // Without traffic, the work waits for something real, such as the timer of a reconnection.
      if (this.#inFlight.length === 0) await settle();
      else await this.pass(1);
      if (this.#nowMs - beganMs >= 300) this.isStalled = false;
    }
    return await work;
  }

  /** The pause between attempts to connect runs on real time, and requests fail meanwhile. */
  async reconnected(tree: Tree): Promise<void> {
    while (!await ignoreErrno(["ENOTCONN"], this.run(tree.statfs("/n/far")))) await this.pass(25);
  }

  async roundTrips(work: () => Promise<unknown>): Promise<number> {
    const beganMs = this.#nowMs;
    await this.run(work());
    return (this.#nowMs - beganMs) / ROUND_TRIP_MS;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

async function settle() {
  for (let turn = 0; turn < 4; turn++) await new Promise((resolve) => setImmediate(resolve));
}
