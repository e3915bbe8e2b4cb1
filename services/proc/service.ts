import { children } from "../../lib/supervisor/mod.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { scheduler } from "../base/scheduler/service.ts";
import { servers } from "../hosting/service.ts";
import { declareService } from "../../node/service/declaration.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/proc`: the node's services and supervised Workers. `/proc.json` has all of them, also where lux9.yaml takes `/proc`. */
export const proc = declareService({
  name: "proc",
  needs: { mounts, servers, scheduler },
  paths: { proc: { kind: "control" }, "proc.json": { kind: "control" } },
  async start(node, { servers, scheduler }) {
    await mountOnDemand(
      node,
      "proc",
      0o500,
      async () => (await load()).procFiles(node, scheduler.dispatcher),
    );
    return {
      files: {
        "proc.json": {
          mode: 0o400,
          isListed: false,
          text: async (call) => (await load()).procJson(node, call),
        },
      },
      status() {
        const errors = [...children].flatMap(([name, child]) =>
          child.lastError && !servers.has(child) ? `${name} ${child.lastError}` : []
        );
        return errors.length > 0 ? { workerTrouble: `${errors.join("; ")}: see lux9 ps` } : {};
      },
    };
  },
});
