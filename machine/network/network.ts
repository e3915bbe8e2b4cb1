import { pause } from "../../lib/async/pause.ts";
import { reasonOf } from "../../os/mod.ts";
import { log, publish } from "../report.ts";
import { attribute, namesIn } from "../system.ts";
import { dhcpClient } from "./dhcp_client.ts";
import type { Lease } from "./dhcp_step.ts";
import { bringUp } from "./interface.ts";

const ARPHRD_ETHER = "1";
const RETRY_MS = 10_000;

/** Runs DHCP on every Ethernet interface. The kernel configures IPv6 by itself. */
export class Network {
  readonly #hostname: string;
  readonly #leases = new Map<string, Lease | undefined>();
  readonly #firstLease = Promise.withResolvers<void>();

  constructor(hostname: string) {
    this.#hostname = hostname;
    bringUp("lo");
  }

  /** Resolves with the first lease. */
  get hasAddress(): Promise<void> {
    return this.#firstLease.promise;
  }

  get timeServers(): string[] {
    return [...this.#leases.values()].flatMap((lease) => lease?.timeServers ?? []);
  }

  findInterfaces(): void {
    for (const device of namesIn("/sys/class/net")) {
      if (!this.#leases.has(device) && isEthernet(device)) void this.#keep(device);
    }
  }

  async #keep(device: string): Promise<void> {
    this.#leases.set(device, undefined);
    log(`${device}: asking for an address`);
    while (isEthernet(device)) {
      try {
        for await (const lease of dhcpClient(device, this.#hostname)) this.#set(device, lease);
      } catch (thrown) {
        log(reasonOf(thrown));
      }
      this.#set(device, undefined);
      await pause(RETRY_MS);
    }
    this.#leases.delete(device);
  }

  #set(device: string, lease: Lease | undefined): void {
    const before = textOf(this.#leases.get(device));
    this.#leases.set(device, lease);
    if (textOf(lease) !== before) log(`${device}: ${textOf(lease)}`);
    const all = [...this.#leases];
    const nameServers = all.flatMap(([, one]) => one?.nameServers ?? []);
    Deno.writeTextFileSync("/etc/resolv.conf", nameServers.map((one) => `nameserver ${one}\n`).join(""));
    publish({ network: all.map(([name, one]) => `${name} ${textOf(one)}`) });
    if (lease) this.#firstLease.resolve();
  }
}

function isEthernet(device: string): boolean {
  return attribute(`/sys/class/net/${device}/type`) === ARPHRD_ETHER;
}

function textOf(lease: Lease | undefined): string {
  if (lease === undefined) return "no address";
  return `${lease.address}/${lease.prefix}${lease.router ? ` via ${lease.router}` : ""}`;
}
