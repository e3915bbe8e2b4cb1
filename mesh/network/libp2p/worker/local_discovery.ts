import type { PeerDiscovery, PeerInfo } from "@libp2p/interface";
import type { EventEmitter } from "node:events";
import { stretched } from "../../../../lib/time/slowdown.ts";
import { reasonOf } from "../../../../os/mod.ts";
import type { Post } from "../messages.ts";
import type { Components } from "./components.ts";
import { keyOf } from "./peer_ids.ts";
import { networkInterfaces } from "../../../../lib/io/network_interfaces.ts";

/** The service of libp2p's specification. */
const QUERY = { questions: [{ name: "_p2p._udp.local", type: "PTR" }] };
/** Answers are multicast, so a second one within this time would add nothing (RFC 6762, 6). */
const ANSWER_REST_MS = 1000;
const ADDRESSES_MAX = 8;
/** Anybody in the network can answer, so the main isolate hears only so many answers a second. */
const FINDS_A_SECOND = 200;

/** Members of the class in `@libp2p/mdns` that its interface hides. */
interface Service extends PeerDiscovery {
  readonly mdns: EventEmitter & { query(query: typeof QUERY): void };
  _onMdnsQuery(query: { questions: readonly { name: string }[] }): void;
  start(): Promise<void>;
}

/**
 * libp2p's multicast DNS, with two changes for large networks, where each query makes every peer answer and parse all answers:
 * it asks only on demand, and answers at most once a second.
 */
export class LocalDiscovery {
  readonly #respond: Service["_onMdnsQuery"];
  #answeredAt = -Infinity;
  #isAnswerDue = false;
  #finds = { second: 0, count: 0 };

  private constructor(readonly service: Service, readonly post: Post) {
    this.#respond = service._onMdnsQuery;
    service._onMdnsQuery = ({ questions }) => {
      if (questions.some(({ name }) => name === QUERY.questions[0].name)) this.announce();
    };
    service.addEventListener("peer", ({ detail }) => this.#find(detail));
  }

  static async start(components: Components, post: Post): Promise<LocalDiscovery> {
    // The package lists the interfaces in a callback, where a failure would not name its cause.
    networkInterfaces();
    const { mdns } = await import("@libp2p/mdns");
    const service = mdns({ interval: 2 ** 31 - 1 })(components) as Service;
    const discovery = new LocalDiscovery(service, post);
    await service.start();
    service.mdns.once("error", (thrown) => {
      post({
        type: "report",
        message: `libp2p peers in this network are not looked for: ${reasonOf(thrown)}`,
      });
    });
    return discovery;
  }

  ask(): void {
    this.service.mdns.query(QUERY);
  }

  /** A query that comes too soon is answered later, as its sender may have missed the last answer. */
  announce(): void {
    if (this.#isAnswerDue) return;
    this.#isAnswerDue = true;
    setTimeout(() => {
      this.#isAnswerDue = false;
      this.#answeredAt = performance.now();
      this.#respond(QUERY);
    }, Math.max(0, this.#answeredAt + stretched(ANSWER_REST_MS) - performance.now()));
  }

  #find({ id, multiaddrs }: PeerInfo): void {
    const second = Math.floor(performance.now() / 1000);
    if (second !== this.#finds.second) this.#finds = { second, count: 0 };
    const key = keyOf(id);
    if (key === undefined || ++this.#finds.count > FINDS_A_SECOND) return;
    const addresses = multiaddrs.flatMap((address) => {
      const [ip, tcp, ...rest] = address.getComponents();
      const isTcp = /^ip[46]$/.test(ip?.name) && tcp?.name === "tcp" && rest.length === 0;
      return isTcp ? [{ host: ip.value!, port: Number(tcp.value) }] : [];
    }).slice(0, ADDRESSES_MAX);
    if (addresses.length > 0) this.post({ type: "found", key, addresses });
  }
}
