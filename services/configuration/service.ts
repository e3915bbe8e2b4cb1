import { RightsReserve } from "../../lib/rights_reserve.ts";
import { reasonOf } from "../../os/mod.ts";
import { log } from "../base/log/service.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";

const loadFiles = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/configuration`: the files behind `lux9 plan`, `apply`, `rollback` and `serve`. */
export const configuration = declareService({
  name: "configuration",
  needs: { log, volumes, mounts },
  paths: { configuration: { kind: "control" } },
  home: ["lux9.yaml", "generations", "rights.reserve"],
  async start(node, { log, volumes: { volumes } }) {
    const user = node.owned.uid;
    new RightsReserve(node.home).fill();
    await mountOnDemand(
      node,
      "configuration",
      0o555,
      async () => (await loadFiles()).configurationFiles(node),
    );
    return {
      snapshot: async () => await (await loadFiles()).snapshotVolumes(volumes, user),
      report(reason: string) {
        console.error(`lux9: ${reason}`);
        log.error({ user, request: "apply", path: "/configuration", code: "warning", reason });
        node.audit.recordCommand(user, reason, "/configuration");
      },
      status() {
        try {
          const { generation, trial, isEdited, unrestored, unsaved } = node.configuration.status();
          return {
            ...trial &&
              { trial: `generation ${generation} goes back at ${trial.until}, unless it is confirmed` },
            ...isEdited && { configuration: "lux9.yaml has edits that are not applied: see lux9 plan" },
            ...unrestored && { configuration: unrestored },
            ...unsaved && { configuration: unsaved },
          };
        } catch (thrown) {
          return { configuration: reasonOf(thrown) };
        }
      },
    };
  },
});
