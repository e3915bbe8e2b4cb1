import { within } from "../../../../lib/async/pause.ts";
import { backOffMs, NineError, reasonOf } from "../../../../os/mod.ts";
import type { QuicPath } from "../../quic/mod.ts";
import type { MemberStream } from "../../tls/mod.ts";
import type { Listeners } from "../listeners.ts";
import type { Contact } from "../presence/contact.ts";
import type { Key, Peer } from "../types.ts";
import type { Puncher, PuncherOptions } from "./puncher.ts";

export interface PunchedPathsOptions extends PuncherOptions {
  readonly listeners: Listeners;
  onPath(key: Key): void;
}

/** The punches with one member. */
interface Attempts {
  failures: number;
  /** By performance.now(). */
  dueAt: number;
  running?: Promise<void>;
  reason?: string;
}

const RETRY = { firstMs: 5000, lastMs: 300_000 };
/** Both ends dial, and both may begin a punch at once. */
const PATHS_MAX = 6;
/** A path without streams is closed after this long, unless it is the one in use for a relayed neighbour. */
const IDLE_MS = 60_000;
/** How long a volume's copy waits for the first punch, before it takes the relay. */
const FIRST_PUNCH_MS = 1500;
const NO_PORT = "this node listens in no network: see mesh.listen in lux9.yaml";

/** Decides when to punch, and holds the paths. QUIC is loaded, and its port opened, at the first punch. */
export class PunchedPaths {
  /** The newest comes last. */
  readonly #paths = new Map<Key, QuicPath[]>();
  readonly #attempts = new WeakMap<Contact, Attempts>();
  /** The relayed streams of volumes that this node has opened. */
  readonly #copies = new Map<MemberStream, Contact>();
  #puncher: Puncher | undefined;

  constructor(readonly options: PunchedPathsOptions) {}

  get #contacts(): ReadonlyMap<Key, Contact> {
    return this.options.presence.members.contacts;
  }

  to(key: Key): QuicPath | undefined {
    return this.#paths.get(key)?.at(-1);
  }

  /** A contact knows the routes over TCP alone. This adds the punched one. */
  peerOf({ peer, key }: Contact): Peer {
    const path = peer.way === "relayed" && this.to(key);
    // The latency was measured on the relayed link.
    return path
      ? { ...peer, way: "direct", address: path.address, isUnchecked: undefined, latencyMs: undefined }
      : peer;
  }

  /** Takes a new relayed stream of a volume, and closes it once there is a direct route. The exchange goes on from there. */
  moveCopy(contact: Contact, stream: MemberStream): void {
    if (!stream.isClosed) this.#copies.set(stream, contact);
    stream.closed.subscribe(() => this.#copies.delete(stream));
    void this.awaitFirst(contact);
  }

  /** Waits a moment for a punch, unless one has failed. */
  async awaitFirst(contact: Contact): Promise<void> {
    if (!this.#attempts.get(contact)?.failures) await within(FIRST_PUNCH_MS, this.#punch(contact));
  }

  /** Earlier failures say nothing any more: the member's link or addresses are new. */
  retry(key: Key): void {
    const contact = this.#contacts.get(key);
    const attempts = contact && this.#attempts.get(contact);
    if (attempts) attempts.failures = attempts.dueAt = 0;
  }

  /** Punches now, and returns why members stay relayed. */
  async check(): Promise<{ key: Key; reason: string }[]> {
    const relayed = () => [...this.#contacts.values()].filter((contact) => this.#needsPath(contact));
    await Promise.all(
      relayed().map(async (contact) => {
        // A punch that is running may have begun in another network, or before the user mended the router.
        await this.#attempts.get(contact)?.running;
        await this.#punch(contact);
      }),
    );
    return relayed().map((contact) => ({
      key: contact.key,
      reason: this.#obstacle() ?? this.#attempts.get(contact)?.reason ??
        "a direct path is tried at its next use",
    }));
  }

  async answer(key: Key, request: Uint8Array): Promise<unknown> {
    return await (await this.#load()).answer(key, request);
  }

  beat(): void {
    for (const contact of this.#contacts.values()) {
      if (!this.#needsPath(contact) || !(contact.isWanted || contact.streams.size > 0)) continue;
      if ((this.#attempts.get(contact)?.dueAt ?? 0) <= performance.now()) void this.#punch(contact);
    }
    for (const [key, paths] of this.#paths) {
      const contact = this.#contacts.get(key);
      // The ends may differ on which path is the newest. One of them chooses, or each would close the other's.
      const chooses = this.options.identity.key < key;
      const isKept = contact?.isWanted && contact.route?.way === "relayed";
      for (const path of !isKept ? paths : chooses ? paths.slice(0, -1) : []) {
        if (!contact || path.idleMs > IDLE_MS) path.close();
      }
      for (const path of paths) if (path.needsProbe) void this.#closeIfStalled(path, [...paths]);
    }
    this.#closeCopies();
  }

  /** The member's other paths cross the same routers. */
  async #closeIfStalled(probed: QuicPath, paths: readonly QuicPath[]): Promise<void> {
    if (!await probed.isStalled()) return;
    for (const path of paths) path.close();
  }

  #closeCopies(): void {
    for (const [stream, { key, route }] of this.#copies) {
      if (this.to(key) || route?.way === "direct") stream.close();
    }
  }

  #needsPath({ key, isThere, route }: Contact): boolean {
    return isThere && route?.way === "relayed" && !this.to(key);
  }

  #obstacle(): string | undefined {
    const { listeners } = this.options;
    return listeners.shared ? undefined : NO_PORT;
  }

  /** Never throws. */
  async #punch(contact: Contact): Promise<void> {
    if (!this.#needsPath(contact) || !contact.link || this.#obstacle()) return;
    const attempts = this.#attempts.getOrInsert(contact, { failures: 0, dueAt: 0 });
    attempts.running ??= this.#load().then((puncher) => puncher.punch(contact.key))
      .catch((thrown) => `the two could not swap their addresses: ${reasonOf(thrown)}`)
      .then((reason) => {
        attempts.running = undefined;
        attempts.reason = reason;
        attempts.failures = this.to(contact.key) ? 0 : attempts.failures + 1;
        attempts.dueAt = performance.now() + backOffMs(RETRY, Math.max(1, attempts.failures));
      });
    await attempts.running;
  }

  async #load(): Promise<Puncher> {
    const at = this.options.listeners.shared;
    if (!at) throw new NineError("ENOTCONN", NO_PORT);
    const { Puncher }: typeof import("./puncher.ts") = await import(import.meta.resolve("./puncher.ts"));
    return this.#puncher ??= new Puncher(at, this.options, (path) => this.#add(path));
  }

  #add(path: QuicPath): void {
    const { key } = path;
    const paths = this.#paths.getOrInsert(key, []);
    paths.push(path);
    path.ended.then(() => {
      paths.splice(paths.indexOf(path), 1);
      if (paths.length === 0) this.#paths.delete(key);
      // A stalled path may time out before its probe does, and the others cross the same routers.
      for (const other of paths) other.suspect();
    });
    for (const old of paths.slice(0, -PATHS_MAX)) old.close();
    this.retry(key);
    this.#closeCopies();
    this.options.onPath(key);
  }
}
