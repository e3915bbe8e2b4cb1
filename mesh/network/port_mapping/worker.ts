/** The entry of the Worker that talks to the router. */
import { surviveAbandonedPromises, type WorkerScope } from "../../../os/mod.ts";
import { supervised } from "../../../lib/supervisor/mod.ts";
import { boundHttp } from "./bound_http.ts";
import { Lease, type LeasingRouter } from "./lease.ts";
import { addressesBeside, gatewaysIn } from "./local_network.ts";
import type { Mapping, ToWorker } from "./messages.ts";
import { PcpRouter } from "./pcp_router.ts";
import { PmpRouter } from "./pmp_router.ts";
import { LEASE_MS, UpnpRouter } from "./upnp_router.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, Mapping>;

supervised();
surviveAbandonedPromises();
// The library throws from its socket's listener at a reply that it cannot parse, as one without CACHE-CONTROL.
addEventListener("error", (event) => event.preventDefault());
boundHttp((host) => addressesBeside(host).length > 0);

const lease = new Lease({ find, addressesBeside, nowMs: Date.now, renewMs: LEASE_MS / 2 });

scope.onmessage = async ({ data }) => scope.postMessage(await lease.keep(data));

async function find(isWanted: (host: string) => boolean): Promise<LeasingRouter | undefined> {
  // The search fails if another program has its port.
  let router: LeasingRouter | undefined = await UpnpRouter.find(isWanted).catch(() => undefined);
  for (const host of gatewaysIn(await Deno.readTextFile("/proc/net/route")).filter(isWanted)) {
    router ??= await PcpRouter.find(host, addressesBeside(host)[0]) ?? await PmpRouter.find(host);
  }
  return router;
}
