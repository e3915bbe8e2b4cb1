import { type Gateway, pmpNat } from "@achingbrain/nat-port-mapper";
import type { LeasingRouter } from "./lease.ts";
import type { Endpoint } from "./messages.ts";
import { LIFETIME_SEC, REPLY_MS } from "./pcp_router.ts";

/** A router that speaks NAT-PMP (RFC 6886). */
export class PmpRouter implements LeasingRouter {
  #internalPort: number | undefined;

  private constructor(readonly host: string) {}

  static async find(host: string): Promise<PmpRouter | undefined> {
    const router = new PmpRouter(host);
    return await router.externalHost().then(() => router, () => undefined);
  }

  async map({ host, port }: Endpoint): Promise<number> {
    // For this protocol the library sends `ttl` as seconds, and always asks for the internal port.
    const mapping = await this.#ask((gateway, signal) =>
      gateway.map(port, host, { ttl: LIFETIME_SEC, signal })
    );
    this.#internalPort = port;
    return mapping.externalPort;
  }

  async leadsTo(externalPort: number, endpoint: Endpoint): Promise<boolean> {
    return await this.map(endpoint) === externalPort;
  }

  async unmap(): Promise<void> {
    const port = this.#internalPort;
    if (port !== undefined) await this.#ask((gateway, signal) => gateway.unmap(port, { signal }));
  }

  externalHost(): Promise<string> {
    return this.#ask((gateway, signal) => gateway.externalIp({ signal }));
  }

  /** Each request has a client of its own: after one lost packet, a client never sends again. */
  async #ask<T>(ask: (gateway: Gateway, signal: AbortSignal) => Promise<T>): Promise<T> {
    const gateway = pmpNat(this.host, { autoRefresh: false });
    try {
      return await ask(gateway, AbortSignal.timeout(REPLY_MS));
    } finally {
      await gateway.stop();
    }
  }
}
