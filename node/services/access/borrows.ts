import { mountOnDemand } from "../mount_on_demand.ts";
import { mounts } from "../mounts.ts";
import { declareService } from "../service.ts";
import { volumes } from "../volumes.ts";

const load = (): Promise<typeof import("../../borrows/mod.ts")> =>
  import(import.meta.resolve("../../borrows/mod.ts"));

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
