import { unlistedServers } from "../../namespace/mod.ts";
import { declareService } from "../../node/service/declaration.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mesh } from "../mesh/service.ts";
import { volumes } from "../volumes/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/history.d/query`, which the web UI and MCP ask in order to get files back. */
export const history = declareService({
  name: "history",
  needs: { volumes, mesh },
  paths: { "history.d": { kind: "control" } },
  async start(node, { volumes, mesh }) {
    await mountOnDemand(node, "history.d", 0o555, async () =>
      (await load()).queryFiles({
        node,
        store: async (name) => await volumes.volumes.store(name),
        placesOf: volumes.placesOf,
        ownName: () => mesh.running?.kept.self?.name ?? Deno.hostname(),
      }));
    const files = node.paths.defaults.get("history.d")!;
    node.namespace.openToScopes.add(files);
    node.paths.closedServers.add(files);
    unlistedServers.add(files);
    return {};
  },
});
