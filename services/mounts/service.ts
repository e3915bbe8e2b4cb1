import { KEYS, refusal } from "../../node/config/mod.ts";
import { NineError } from "../../os/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { isBelow, MountPlan } from "../../node/mounts/mod.ts";
import { agreed } from "../agreed/service.ts";
import { servers } from "../hosting/service.ts";
import { declareService, type TopPath } from "../../node/service/declaration.ts";
import { sync } from "../sync/service.ts";
import { translators } from "../translators/service.ts";
import { volumes } from "../volumes/service.ts";

const FILES: TopPath = { kind: "stored", openTo: ["peers", "translators"] };

/** `/data`, `/vol`, `/snap`, and what `lux9.yaml` lists under `mounts`. */
export const mounts = declareService({
  name: "mounts",
  // A bind may show their paths, and a mount may replace them.
  needs: { volumes, sync, translators, agreed, servers },
  paths: { data: FILES, vol: FILES, snap: FILES },
  keys: { mounts: KEYS.mounts },
  async start(node, { volumes, servers }) {
    const plan = new MountPlan(node, volumes, servers.filesOf);
    servers.ready.subscribe(() => {
      if (plan.waiting.length === 0) return;
      node.configuration.edit("a server has started", () => undefined, { remounts: true }).catch(() => {});
    });
    await plan.apply(node.config);
    return {
      data: plan.dataPlace(node.config),
      status() {
        const { taken, declared } = node.paths;
        const hidden = taken.filter((name) => declared.get(name)!.kind !== "stored").map((name) =>
          `/${name}`
        );
        return {
          ...plan.waiting.length > 0 && { mountTrouble: plan.waiting.join("; ") },
          ...hidden.length > 0 && { hiddenByMounts: hidden },
        };
      },
      verify(next, isEdit) {
        const known = new Set(node.config.mounts.map(({ at }) => at));
        const i = next.mounts.findIndex((mount) => !known.has(mount.at) && isBelow(mount, "mesh"));
        if (i === -1 || !isInMesh(node.home)) return plan.verify(next, isEdit);
        throw refusal(
          next,
          ["mounts", i],
          new NineError("EBUSY", "/mesh shows the mesh: choose another path"),
        );
      },
      async apply(config, isEdit) {
        // A name may have become a user's, or a service's again.
        if (!plan.isCurrent(config, isEdit)) await plan.apply(config).finally(() => node.policies.renew());
      },
    };
  },
});
