import { reasonOf } from "../../../os/mod.ts";
import type { Endpoint, Mapping } from "./messages.ts";

export interface LeasingRouter {
  readonly host: string;
  /** Makes or renews a mapping, and returns its external port. */
  map(endpoint: Endpoint, wanted: number): Promise<number>;
  leadsTo(externalPort: number, endpoint: Endpoint): Promise<boolean>;
  unmap(externalPort: number): Promise<void>;
  externalHost(): Promise<string | undefined>;
}

export interface LeaseOptions {
  find(isWanted: (host: string) => boolean): Promise<LeasingRouter | undefined>;
  /** This machine's addresses in the subnet of that host. */
  addressesBeside(host: string): string[];
  /** By a clock that goes on while the machine sleeps, as the router's does. */
  nowMs(): number;
  /** The age at which a mapping is renewed. */
  readonly renewMs: number;
}

/** The most of a router's own words in a message. */
const REASON_LENGTH_MAX = 200;

/** The one mapping that this node holds at its router. */
export class Lease {
  readonly #options: LeaseOptions;
  #held: { router: LeasingRouter; endpoint: Endpoint; externalPort: number; sinceMs: number } | undefined;

  constructor(options: LeaseOptions) {
    this.#options = options;
  }

  /** Checks the mapping, and makes it again if it is old or lost. Without endpoints, removes it. One call at a time. */
  async keep(endpoints: readonly Endpoint[]): Promise<Mapping> {
    const { host, port } = this.#held?.endpoint ?? {};
    if (!endpoints.some((one) => one.host === host && one.port === port)) await this.#remove();
    if (endpoints.length === 0) return {};
    return await this.#checked().catch(() => undefined) ?? await this.#map(endpoints);
  }

  /** Reading costs a router nothing, whereas it may write each renewal to its flash. */
  async #checked(): Promise<Mapping | undefined> {
    if (this.#held === undefined) return undefined;
    const { router, endpoint, externalPort, sinceMs } = this.#held;
    if (Math.abs(this.#options.nowMs() - sinceMs) >= this.#options.renewMs) return undefined;
    return await router.leadsTo(externalPort, endpoint) ? await mappingAt(router, externalPort) : undefined;
  }

  /** Searches every time, since a router that has restarted may serve at another port. */
  async #map(endpoints: readonly Endpoint[]): Promise<Mapping> {
    const { find, addressesBeside, nowMs } = this.#options;
    const beside = (router: string) => endpoints.find(({ host }) => addressesBeside(router).includes(host));
    const router = await find((host) => beside(host) !== undefined);
    const endpoint = router && beside(router.host);
    if (router === undefined || endpoint === undefined) {
      return { trouble: "No router answers by UPnP, PCP or NAT-PMP: turn one of them on in its settings" };
    }
    try {
      const externalPort = await router.map(endpoint, this.#held?.externalPort ?? endpoint.port);
      if (!Number.isInteger(externalPort) || externalPort < 1 || externalPort > 65535) {
        throw new Error("Its reply names no port");
      }
      this.#held = { router, endpoint, externalPort, sinceMs: nowMs() };
      return await mappingAt(router, externalPort);
    } catch (thrown) {
      const reason = JSON.stringify(reasonOf(thrown).slice(0, REASON_LENGTH_MAX));
      return {
        router: router.host,
        trouble:
          `The router ${router.host} does not map TCP port ${endpoint.port} (${reason}): allow that in its settings`,
      };
    }
  }

  async #remove(): Promise<void> {
    if (this.#held === undefined) return;
    const { router, endpoint, externalPort } = this.#held;
    this.#held = undefined;
    try {
      // After a restart of the router, the port may be another machine's.
      if (await router.leadsTo(externalPort, endpoint)) await router.unmap(externalPort);
    } catch {
      // It is gone already, or ends with its lease.
    }
  }
}

async function mappingAt(router: LeasingRouter, port: number): Promise<Mapping> {
  const host = await router.externalHost();
  return host === undefined
    ? { router: router.host, trouble: `The router ${router.host} has no public address` }
    : { router: router.host, address: `tcp!${host}!${port}` };
}
