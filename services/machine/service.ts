import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { declareService } from "../../node/service/declaration.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/machine`, where the node runs on an image (docs/how-to/image.md). Other nodes have no such folder. */
export const machine = declareService({
  name: "machine",
  needs: { mounts },
  paths: { machine: { kind: "control" } },
  async start(node) {
    const statusFile = Deno.env.get("LUX9_MACHINE");
    if (statusFile === undefined) return {};
    await mountOnDemand(node, "machine", 0o500, async () => (await load()).machineFiles(node, statusFile));
    return {
      status() {
        const { trouble } = JSON.parse(Deno.readTextFileSync(statusFile));
        return trouble === undefined ? {} : { machineTrouble: `${trouble}: see /machine/log` };
      },
    };
  },
});
