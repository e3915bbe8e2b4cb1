import type { Call } from "../../9p/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { declareService } from "../../node/service/declaration.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { mesh } from "../mesh/service.ts";
import { vaults } from "../vaults/service.ts";
import { volumes } from "../volumes/service.ts";

const load = (): Promise<typeof import("./node_overview.ts")> =>
  import(import.meta.resolve("./node_overview.ts"));
const loadRoutes = (): Promise<typeof import("./routes.ts")> => import(import.meta.resolve("./routes.ts"));

/** `/overview.json`: the verdict of `lux9 status` and of the page. Nothing is loaded or measured until it is read. */
export const overview = declareService({
  name: "overview",
  needs: { volumes, mesh, vaults },
  paths: {
    "overview.json": { kind: "control" },
    "overview.ctl": { kind: "control" },
    "routes.json": { kind: "control" },
  },
  streams: { routes: /^$/ },
  start(node, { volumes: { volumes }, mesh, vaults }) {
    const loaded = new AtFirstUse(async () =>
      new (await load()).NodeOverview({
        ...{ home: node.home, owner: node.call.user, serve: node.serve, vaults: vaults.report },
        isInMesh: () => mesh.running !== undefined,
        places: () => ({
          volumes: volumes.names().filter((name) => volumes.served().includes(name)),
          unmounted: volumes.names().filter((name) => !volumes.served().includes(name)),
          served: node.config.mounts.flatMap((mount) => "host" in mount ? [mount.host] : []),
        }),
      })
    );
    function forOwner(call: Call): ReturnType<typeof loaded.get> {
      requireUnscopedOwner(call);
      return loaded.get();
    }
    mesh.accept("routes", async (duplex, { role }) => {
      if (role === "relay") return duplex.close();
      await (await loadRoutes()).sendRoutes(duplex, mesh.running);
    });
    const hidden = { isListed: false, mode: 0o400 };
    return {
      files: {
        "overview.json": { ...hidden, text: async (call) => jsonText(await (await forOwner(call)).read()) },
        "overview.ctl": {
          ...{ ...hidden, mode: 0o200 },
          command: async (line, call) => await (await forOwner(call)).command(line),
        },
        "routes.json": {
          ...hidden,
          async text(call) {
            requireUnscopedOwner(call);
            const { askRoutes } = await loadRoutes();
            return jsonText(
              await askRoutes(mesh.running, (name, signal) => mesh.dial(name, "routes", signal)),
            );
          },
        },
      },
    };
  },
});
