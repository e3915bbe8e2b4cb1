import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Quotas } from "../quotas/mod.ts";
import { mountOnDemand } from "./mount_on_demand.ts";
import { mounts } from "./mounts.ts";
import { declareService } from "./service.ts";
import { volumes } from "./volumes.ts";

/** `/quota`: what volumes and users take, and their limits. */
export const quota = declareService({
  name: "quota",
  needs: { volumes, mounts },
  paths: { quota: { kind: "control" } },
  async start(node, { volumes: { volumes } }) {
    const file = join(node.home, "quotas.json");
    let loaded: Promise<Quotas> | undefined;
    const load = () => loaded ??= import("../quotas/mod.ts").then(({ Quotas }) => Quotas.open(file, volumes));

    if (existsSync(file)) await load();
    await mountOnDemand(node, "quota", 0o555, async () => {
      const { quotaFiles } = await import("../quotas/mod.ts");
      return quotaFiles(await load(), node);
    });
    return { stop: async () => (await loaded?.catch(() => undefined))?.close() };
  },
});
