import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/borrows`: takes and lists borrows of files. */
export const borrows = declareService({
  name: "borrows",
  needs: { volumes, mounts },
  paths: { borrows: { kind: "blocking" } },
  async start(node, { volumes: { volumes } }) {
    await mountOnDemand(node, "borrows", 0o555, async () => (await load()).borrowFiles(node, volumes));
    return {};
  },
});
