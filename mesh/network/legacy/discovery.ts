import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { EventEmitter } from "node:events";
import { stretched } from "../../../lib/time/slowdown.ts";
import { formatAddress, parseAddress, reasonOf } from "../../../9p/mod.ts";
import { isKey } from "../tls/mod.ts";
import type { Key } from "../../membership/mod.ts";

export interface DiscoveryOptions {
  readonly key: Key;
  readonly mesh: string;
  /** An interface and port instead of the standard ones; for tests. */
  readonly on?: { readonly interface: string; readonly port: number };
  /** Where this node can be reached now. */
  addresses(): readonly string[];
  onFound(key: Key, addresses: readonly string[]): void;
  report(message: string): void;
}

/** The name of DNS-SD (RFC 6763) that nodes answer to. */
const SERVICE = "_lux9._tcp.local";
const TTL_SECONDS = 120;
const ADDRESSES_MAX = 8;
/** Answers are multicast, so a second one within this time would add nothing (RFC 6762, 6). */
const ANSWER_REST_MS = 1000;

/** The used part of the package `multicast-dns`. */
interface Socket extends EventEmitter {
  query(name: string, type: string): void;
  respond(answers: { name: string; type: string; ttl: number; data: unknown }[]): void;
  destroy(): void;
}
interface Packet {
  readonly questions: readonly { readonly name: string }[];
  readonly answers: readonly { readonly name: string; readonly type: string; readonly data: unknown }[];
}

/**
 * Finds old members in the local network, and announces this node to them, by multicast DNS (RFC 6762). Answers are only hints:
 * the node at an address still has to prove its key.
 */
export class Discovery {
  readonly #mesh: string;
  #answeredAt = -Infinity;

  private constructor(readonly socket: Socket, readonly options: DiscoveryOptions) {
    // A hash, so that the network does not learn the mesh's id.
    this.#mesh = createHash("sha256").update(options.mesh).digest("hex").slice(0, 16);
    socket.on("query", ({ questions }: Packet) => {
      if (questions.some(({ name }) => name === SERVICE)) this.announce();
    });
    socket.on("response", (packet: Packet, from: { address: string }) => this.#receive(packet, from.address));
    // Warnings are about others' malformed packets, and interfaces that come and go.
    socket.on("warning", () => {});
  }

  /** Reports the failure and returns undefined if the port cannot be opened. */
  static async start(options: DiscoveryOptions): Promise<Discovery | undefined> {
    const { default: multicastDns } = await import("multicast-dns");
    const socket = multicastDns(options.on && { ...options.on, bind: "0.0.0.0" }) as unknown as Socket;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    socket.on("ready", resolve);
    socket.on("error", reject);
    try {
      await promise;
      return new Discovery(socket, options);
    } catch (thrown) {
      socket.destroy();
      options.report(`Members in this network are not looked for: ${reasonOf(thrown)}`);
    }
  }

  ask(): void {
    this.socket.query(SERVICE, "PTR");
  }

  announce(): void {
    const now = performance.now();
    const addresses = this.options.addresses().slice(0, ADDRESSES_MAX);
    if (now - this.#answeredAt < stretched(ANSWER_REST_MS) || addresses.length === 0) return;
    this.#answeredAt = now;
    const { key } = this.options;
    const name = `${key.slice(0, 16)}.${SERVICE}`;
    const data = [`mesh=${this.#mesh}`, `key=${key}`, ...addresses.map((address) => `at=${address}`)];
    this.socket.respond([
      { name: SERVICE, type: "PTR", ttl: TTL_SECONDS, data: name },
      { name, type: "TXT", ttl: TTL_SECONDS, data },
    ]);
  }

  close(): void {
    this.socket.destroy();
  }

  #receive({ answers }: Packet, host: string): void {
    for (const { name, type, data } of answers.slice(0, 64)) {
      if (type !== "TXT" || !name.endsWith(`.${SERVICE}`) || !Array.isArray(data)) continue;
      const fields = data.slice(0, 32).map((field) => Buffer.from(field).toString());
      const values = (field: string) =>
        fields.filter((text) => text.startsWith(`${field}=`)).map((text) => text.slice(field.length + 1));
      const [key] = values("key");
      if (values("mesh")[0] !== this.#mesh || key === undefined || !isKey(key) || key === this.options.key) {
        continue;
      }
      this.options.onFound(key, withSender(values("at").slice(0, ADDRESSES_MAX), host));
    }
  }
}

/** Puts the packet's source host first, with the announced port: the sender is reachable there from this network. */
function withSender(addresses: readonly string[], host: string): string[] {
  try {
    const first = parseAddress(addresses[0]);
    if (first.net === "tcp") return [formatAddress({ ...first, host }), ...addresses];
  } catch { /* The address book drops invalid addresses. */ }
  return [...addresses];
}
