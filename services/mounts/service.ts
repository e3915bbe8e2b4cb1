import { type Configuration, KEYS, type MountConfig, refusal } from "../../node/config/mod.ts";
import { NineError } from "../../os/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { isBelow, MountPlan, RETRY_MS, SERVED_DISKS } from "../../node/mounts/mod.ts";
import { agreed } from "../agreed/service.ts";
import { servers } from "../hosting/service.ts";
import { declareService, type TopPath } from "../../node/service/declaration.ts";
import { sync } from "../sync/service.ts";
import { translators } from "../translators/service.ts";
import { volumes } from "../volumes/service.ts";
import { pause } from "../../lib/async/pause.ts";

const FILES: TopPath = { kind: "stored", openTo: ["peers", "translators"] };

/** `/data`, `/vol`, `/snap`, and what `lux9.yaml` lists under `mounts`. */
export const mounts = declareService({
  name: "mounts",
  // A bind may show their paths, and a mount may replace them.
  needs: { volumes, sync, translators, agreed, servers },
  paths: { data: FILES, vol: FILES, snap: FILES },
  home: [SERVED_DISKS],
  keys: { mounts: KEYS.mounts },
  async start(node, { volumes, servers }) {
    const plan = new MountPlan(node, volumes, servers.filesOf, earlierMounts(node.configuration));
    servers.ready.subscribe(() => {
      if (plan.waiting.length === 0) return;
      node.configuration.edit("a server has started", () => undefined, { remounts: true }).catch(() => {});
    });
    await plan.apply(node.config);
    const stopping = new AbortController();
    let retrying: Promise<void> | undefined;
    const retryAbsent = () => {
      retrying ??= mountWhenBack(plan, node.configuration, stopping.signal).finally(() =>
        retrying = undefined
      );
    };
    retryAbsent();
    return {
      data: plan.dataPlace(node.config),
      absences: () => plan.absences,
      checkNewBinds: () => plan.checkNewBinds(node.config),
      stop: () => stopping.abort(),
      status() {
        const { taken, declared } = node.paths;
        const hidden = taken.filter((name) => declared.get(name)!.kind !== "stored").map((name) =>
          `/${name}`
        );
        return {
          ...plan.waiting.length > 0 && { mountTrouble: plan.waiting.join("; ") },
          ...plan.absences.length > 0 && { mountWaiting: plan.absences.join("; ") },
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
        if (plan.isCurrent(config, isEdit)) return;
        await plan.apply(config).finally(() => {
          node.policies.renew();
          retryAbsent();
        });
      },
    };
  },
});

/** The mounts that were in force when the node last ran. */
function earlierMounts(configuration: Configuration): readonly MountConfig[] {
  const { generations } = configuration;
  try {
    const text = generations.contentsOf(generations.index.current);
    return text?.length ? configuration.parse(text).mounts : [];
  } catch {
    // That generation is damaged, or belongs to a later version. All entries count as new then.
    return [];
  }
}

/** Mounts the absent sources when they are back. Ends when none is left. */
async function mountWhenBack(
  plan: MountPlan,
  configuration: Configuration,
  signal: AbortSignal,
): Promise<void> {
  while (plan.absences.length > 0 && !signal.aborted) {
    await pause(RETRY_MS, signal);
    if (signal.aborted || !await plan.probeAbsent() || signal.aborted) continue;
    try {
      await configuration.edit("the source of a mount is back", () => undefined, { remounts: true });
    } catch {
      // The mount stays in `status`, and the next round tries again.
    }
  }
}
