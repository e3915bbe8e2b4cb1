import { randomInt } from "node:crypto";
import { isIPv4 } from "node:net";
import ssdp from "@achingbrain/ssdp";
import { z } from "zod";
import { reasonOf } from "../../../os/mod.ts";
import type { LeasingRouter } from "./lease.ts";
import type { Endpoint } from "./messages.ts";
import { networkInterfaces } from "../../../lib/io/network_interfaces.ts";

/** A node that is killed leaves its mapping for this long. */
export const LEASE_MS = 3_600_000;
const SEARCH_MS = 4000;
const GATEWAYS = [2, 1].map((version) => `urn:schemas-upnp-org:device:InternetGatewayDevice:${version}`);
const SERVICES = ["WANIPConnection:2", "WANIPConnection:1", "WANPPPConnection:1"]
  .map((name) => `urn:schemas-upnp-org:service:${name}`);
/** The errors ConflictInMappingEntry and OnlyPermanentLeasesSupported. The library has the code only in its message. */
const TAKEN = /^Code 718\b/;
const ONLY_PERMANENT = /^Code 725\b/;
const TRIES_MAX = 4;

type Argument = [string, string | number];

/** The library's private sender of SOAP actions. Its public client refuses IGD 1, and unmaps the wrong port. */
interface Device {
  parseDescription(details: unknown): { services: { serviceType: string }[] };
  run(service: string, action: string, args: Argument[]): Promise<Record<string, unknown>>;
}

const ENTRY = z.object({ NewInternalClient: z.string(), NewInternalPort: z.coerce.number() });
const EXTERNAL = z.object({ NewExternalIPAddress: z.string() });
const RESERVED = z.object({ NewReservedPort: z.coerce.number() });

/** An Internet Gateway Device of version 1 or 2. */
export class UpnpRouter implements LeasingRouter {
  private constructor(readonly host: string, readonly device: Device, readonly service: string) {}

  /** The first router that answers and whose address is wanted. */
  static async find(isWanted: (host: string) => boolean): Promise<UpnpRouter | undefined> {
    const library: { Device: new (found: unknown) => Device } = await import(
      new URL("upnp/device.js", import.meta.resolve("@achingbrain/nat-port-mapper")).href
    );
    const sockets = networkInterfaces().filter(({ address }) =>
      isIPv4(address) && !/^(?:127|169\.254)\./.test(address)
    )
      .map(({ address }) => ({ type: "udp4" as const, bind: { address, port: 1900 } }));
    const search = await ssdp({ cache: false, sockets });
    // Replies of other devices that cannot be read.
    search.on("error", () => {});
    const done = new AbortController();
    using _timer = setTimeout(() => done.abort(), SEARCH_MS);
    try {
      return await Promise.any(GATEWAYS.map(async (serviceType) => {
        for await (
          const found of search.discover({ serviceType, signal: done.signal, searchInterval: 1000 })
        ) {
          if (!GATEWAYS.includes(found.serviceType) || !isWanted(found.location.hostname)) continue;
          const device = new library.Device(found);
          const offered = device.parseDescription(found.details).services.map(({ serviceType }) =>
            serviceType
          );
          const routers = SERVICES.filter((name) => offered.includes(name))
            .map((service) => new UpnpRouter(found.location.hostname, device, service));
          // A DSL router offers IP and PPP, and only one is connected.
          for (const router of routers) if (await router.externalHost().catch(() => undefined)) return router;
          if (routers.length > 0) return routers[0];
        }
        throw new Error("No router answers");
      })).catch(() => undefined);
    } finally {
      done.abort();
      await search.stop();
    }
  }

  /** If the wanted port is taken, a router of version 2 chooses another. For version 1 this node does. */
  async map({ host, port }: Endpoint, wanted: number): Promise<number> {
    let external = wanted;
    let leaseSec = LEASE_MS / 1000;
    const args = (): Argument[] => [
      ...entryOf(external),
      ...Object.entries({
        NewInternalPort: port,
        NewInternalClient: host,
        NewEnabled: 1,
        NewPortMappingDescription: "lux9",
        NewLeaseDuration: leaseSec,
      }),
    ];
    if (this.service === SERVICES[0]) {
      return RESERVED.parse(await this.#run("AddAnyPortMapping", args())).NewReservedPort;
    }
    for (let tries = 1;; tries++) {
      try {
        await this.#run("AddPortMapping", args());
        return external;
      } catch (thrown) {
        if (tries === TRIES_MAX) throw thrown;
        if (TAKEN.test(reasonOf(thrown))) external = randomInt(1024, 65536);
        else if (ONLY_PERMANENT.test(reasonOf(thrown))) leaseSec = 0;
        else throw thrown;
      }
    }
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

  async #run(action: string, args: Argument[]): Promise<unknown> {
    const body = await this.device.run(this.service, action, args);
    return Object.entries(body).find(([name]) => name.endsWith(`${action}Response`))?.[1];
  }
}

function entryOf(externalPort: number): Argument[] {
  return [["NewRemoteHost", ""], ["NewExternalPort", externalPort], ["NewProtocol", "TCP"]];
}
