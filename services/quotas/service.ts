import { existsSync } from "node:fs";
import { join } from "node:path";
import { declaredChanges, declaredLimits } from "./declared.ts";
import type { Quotas } from "./mod.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { scheduler } from "../base/scheduler/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";

const loadQuotas = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/quota`: what volumes and users take, and their limits. */
export const quota = declareService({
  name: "quota",
  needs: { volumes, mounts, scheduler },
  paths: { quota: { kind: "control", openTo: ["translators"] } },
  keys: { quotas: declaredLimits },
  home: ["quotas.json"],
  async start(node, { volumes: { volumes }, scheduler }) {
    const file = join(node.home, "quotas.json");
    let declared = node.config.quotas;
    let loaded: Promise<Quotas> | undefined;
    const load = () =>
      loaded ??= Promise.all([loadQuotas(), scheduler.dispatcher()]).then(([{ Quotas }, dispatcher]) =>
        Quotas.open(file, volumes, dispatcher, declared)
      );

    if (declared !== undefined || existsSync(file)) await load();
    await mountOnDemand(node, "quota", 0o555, async () => {
      const { quotaFiles } = await loadQuotas();
      return quotaFiles(await load(), node);
    });
    return {
      verify: ({ quotas }) => declaredChanges(declared, quotas),
      async apply({ quotas }) {
        if (declaredChanges(declared, quotas).length === 0) return;
        declared = quotas;
        await (await load()).declare(quotas);
      },
      stop: async () => (await loaded?.catch(() => undefined))?.close(),
    };
  },
});
