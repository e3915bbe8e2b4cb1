import { isIPv4 } from "node:net";
import { uPnPNAT, type UPnPNATComponents } from "@libp2p/upnp-nat";
import { z } from "zod";
import type { Endpoint } from "./messages.ts";

/** The library's minimum. A node that is killed leaves its mapping for this long. */
export const LEASE_MS = 3_600_000;
const SEARCH_MS = 4000;
const SERVICE = "urn:schemas-upnp-org:service:WANIPConnection:2";

/**
 * Only the package's client is used. Its libp2p service reports failures to a debug log alone, and does not notice that a
 * router has lost the mapping.
 */
const client =
  uPnPNAT({ portMappingDescription: "lux9", portMappingTTL: LEASE_MS, portMappingAutoRefresh: false })(
    { logger: { forComponent: () => () => {} } } as unknown as UPnPNATComponents,
  ).portMappingClient;

type Gateway = Awaited<ReturnType<typeof client.getGateway>>;

/** The library's private sender of SOAP actions. Its own `unmap` names the internal port instead of the external one. */
interface Device {
  run(service: string, action: string, args: [string, string | number][]): Promise<Record<string, unknown>>;
}

const ENTRY = z.object({ NewInternalClient: z.string(), NewInternalPort: z.coerce.number() });
const EXTERNAL = z.object({ NewExternalIPAddress: z.string() });

/** An Internet Gateway Device of version 2. The actions are those of the service WANIPConnection:2. */
export class Router {
  readonly #gateway: Gateway;
  readonly #device: Device;

  private constructor(gateway: Gateway) {
    this.#gateway = gateway;
    this.#device = (gateway as unknown as { gateway: Device }).gateway;
  }

  /** The first router that answers and whose address is wanted. */
  static async find(isWanted: (host: string) => boolean): Promise<Router | undefined> {
    const options = { signal: AbortSignal.timeout(SEARCH_MS), searchInterval: 1000 };
    for await (const gateway of client.findGateways(options)) {
      if (isWanted(gateway.host)) return new Router(gateway);
    }
  }

  get host(): string {
    return this.#gateway.host;
  }

  /** Makes or renews a mapping, and returns its external port. The router chooses another if the wanted one is taken. */
  async map({ host, port }: Endpoint, wanted: number): Promise<number> {
    const { externalPort } = await this.#gateway.map(port, host, {
      ...{ protocol: "TCP", externalPort: wanted, signal: AbortSignal.timeout(SEARCH_MS) },
    });
    if (Number.isInteger(externalPort) && externalPort > 0 && externalPort <= 65535) return externalPort;
    throw new Error("Its reply names no port");
  }

  /** Whether the external port leads to that endpoint. Throws if it has no mapping. */
  async leadsTo(externalPort: number, { host, port }: Endpoint): Promise<boolean> {
    const entry = ENTRY.parse(await this.#run("GetSpecificPortMappingEntry", entryOf(externalPort)));
    return entry.NewInternalClient === host && entry.NewInternalPort === port;
  }

  async unmap(externalPort: number): Promise<void> {
    await this.#run("DeletePortMapping", entryOf(externalPort));
  }

  /** Undefined while the router is not connected. */
  async externalHost(): Promise<string | undefined> {
    const host = EXTERNAL.safeParse(await this.#run("GetExternalIPAddress", [])).data?.NewExternalIPAddress;
    return host !== undefined && isIPv4(host) && host !== "0.0.0.0" ? host : undefined;
  }

  async #run(action: string, args: [string, string | number][]): Promise<unknown> {
    const body = await this.#device.run(SERVICE, action, args);
    return Object.entries(body).find(([name]) => name.endsWith(`${action}Response`))?.[1];
  }
}

function entryOf(externalPort: number): [string, string | number][] {
  return [["NewRemoteHost", ""], ["NewExternalPort", externalPort], ["NewProtocol", "TCP"]];
}
