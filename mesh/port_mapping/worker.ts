/** The entry of the Worker that talks to the router. */
import { surviveAbandonedPromises, type WorkerScope } from "../../os/mod.ts";
import { supervised } from "../../lib/supervisor/mod.ts";
import { boundHttp } from "./bound_http.ts";
import { Lease } from "./lease.ts";
import { addressesBeside } from "./local_network.ts";
import type { Mapping, ToWorker } from "./messages.ts";
import { LEASE_MS, Router } from "./router.ts";

/** Deno's types here are those of a window. */
const scope = self as unknown as WorkerScope<ToWorker, Mapping>;

supervised();
surviveAbandonedPromises();
// The library throws from its socket's listener at a reply that it cannot parse, as one without CACHE-CONTROL.
addEventListener("error", (event) => event.preventDefault());
boundHttp((host) => addressesBeside(host).length > 0);

const lease = new Lease({ find: Router.find, addressesBeside, nowMs: Date.now, renewMs: LEASE_MS / 2 });

scope.onmessage = async ({ data }) => scope.postMessage(await lease.keep(data));
