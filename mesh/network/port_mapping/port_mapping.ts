import { isIPv4 } from "node:net";
import { parseAddress } from "../../../9p/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { backOffMs } from "../../../os/mod.ts";
import { Child, type Instance, type Run, WorkerThread } from "../../../lib/supervisor/mod.ts";
import { isPublic } from "../connections/mod.ts";
import type { Endpoint, Mapping, ToWorker } from "./messages.ts";
import { trustNoAuthority } from "../../../lib/io/http_client.ts";

export interface PortMappingOptions {
  /** This node's addresses now, `tcp!host!port`. */
  addresses(): readonly string[];
  /** Called when the mapping fails, or fails for another reason. */
  onError(reason: string): void;
}

/** The interval at which the router is asked whether it still has the mapping. */
const CHECK_MS = 30_000;
const RETRY = { firstMs: 2000, lastMs: 60_000 };
/** Longer than all timeouts of one request in the Worker together. */
const ANSWER_MS = 60_000;
/** How long a node that stops waits for the removal. */
const REMOVAL_MS = 2000;

/** Keeps the mesh's port mapped at the home router, through a supervised Worker. */
export class PortMapping {
  readonly #options: PortMappingOptions;
  readonly #child = new Child({ spawn: (run) => this.#spawn(run) });
  readonly #turn = new Serial();
  #thread: WorkerThread<ToWorker, Mapping> | undefined;
  #answer: ((mapping: Mapping) => void) | undefined;
  #mapping: Mapping = {};
  /** The endpoints of the last request, as JSON. */
  #asked = "[]";
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(options: PortMappingOptions) {
    this.#options = options;
    this.#child.list("upnp");
    void this.check();
  }

  get mapping(): Mapping {
    return this.#mapping;
  }

  /** Call it when the node's addresses may have changed, as at a pause. Other changes are found by the next check. */
  renew(): void {
    if (JSON.stringify(this.#endpoints()) !== this.#asked) void this.check();
  }

  /** Asks the router now. */
  check(): Promise<Mapping> {
    this.#asked = JSON.stringify(this.#endpoints());
    return this.#turn.run(async () => {
      if (this.#isClosed) return {};
      const mapping = withPublicAddress(await this.#ask(this.#endpoints()));
      if (this.#isClosed) return {};
      const { trouble } = mapping;
      if (trouble !== undefined && trouble !== this.#mapping.trouble) this.#options.onError(trouble);
      this.#failures = trouble === undefined ? 0 : this.#failures + 1;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.check(), trouble ? backOffMs(RETRY, this.#failures) : CHECK_MS);
      return this.#mapping = mapping;
    });
  }

  /** Removes the mapping, and ends the Worker. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#mapping = {};
    clearTimeout(this.#timer);
    await within(REMOVAL_MS, this.#turn.run(() => this.#ask([])));
    await this.#child.close();
  }

  #endpoints(): Endpoint[] {
    return this.#options.addresses().map((text) => parseAddress(text)).flatMap((address) =>
      address.net === "tcp" && isIPv4(address.host) && !isPublic(address.host)
        ? [{ host: address.host, port: address.port }]
        : []
    );
  }

  async #ask(endpoints: ToWorker): Promise<Mapping> {
    if (endpoints.length > 0) this.#child.send("need");
    const thread = this.#thread;
    if (thread === undefined) {
      return endpoints.length === 0 ? {} : { trouble: "The Worker upnp does not run: see lux9 ps" };
    }
    const answer = Promise.withResolvers<Mapping>();
    this.#answer = answer.resolve;
    thread.post(endpoints);
    using _timer = setTimeout(() => thread.kill(`no answer within ${ANSWER_MS} ms`), ANSWER_MS);
    return await answer.promise;
  }

  #spawn(run: Run): Instance {
    // The Worker's HTTP client would load the trust store of the whole process.
    trustNoAuthority();
    const thread = this.#thread = new WorkerThread(new URL("./worker.ts", import.meta.url), {
      name: "mesh upnp",
      onMessage: (mapping: Mapping) => this.#answer?.(mapping),
      onExit: (reason) => {
        this.#thread = undefined;
        this.#answer?.({ trouble: `The Worker upnp has ended: ${reason}` });
        run.exited(reason);
        // The next Worker knows of no mapping, and could not remove it.
        if (!this.#isClosed && this.#failures === 0) void this.check();
      },
    });
    run.ready();
    return thread;
  }
}

/** A router behind another one has a private address, which is of no use to other networks. */
function withPublicAddress(mapping: Mapping): Mapping {
  const { address, router } = mapping;
  const host = address?.split("!")[1];
  if (host === undefined || isPublic(host)) return mapping;
  return {
    router,
    trouble:
      `The router ${router} is behind another one, as its address ${host} is not public: use a relay or Yggdrasil`,
  };
}
