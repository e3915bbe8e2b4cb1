import type { RequestContext } from "../../9p/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { declareService } from "../../node/service/declaration.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { agreed } from "../agreed/service.ts";
import { mesh } from "../mesh/service.ts";
import { vaults } from "../vaults/service.ts";
import { volumes } from "../volumes/service.ts";
import { policyFiles } from "../policies/service.ts";
import { advice } from "../advice/service.ts";
import { splitLines } from "../../lib/text/words.ts";

const load = (): Promise<typeof import("./node_overview.ts")> =>
  import(import.meta.resolve("./node_overview.ts"));
const loadRoutes = (): Promise<typeof import("./routes.ts")> => import(import.meta.resolve("./routes.ts"));

/** The verdict of `lux9 status` and of the page, its findings in `/advice`, and `/metrics`. Nothing is loaded or measured until one is read. */
export const overview = declareService({
  name: "overview",
  needs: { volumes, mesh, agreed, vaults, advice, policyFiles },
  paths: {
    advice: { kind: "control" },
    "advice.json": { kind: "control" },
    "advice.count": { kind: "control" },
    metrics: { kind: "control", givesWay: true },
    "overview.json": { kind: "control" },
    "overview.ctl": { kind: "control" },
    "routes.json": { kind: "control" },
    "fleet.json": { kind: "control", givesWay: true },
  },
  home: ["advice.muted"],
  streams: { routes: /^$/, report: /^$/ },
  start(node, { volumes: { volumes }, mesh, agreed, vaults, advice, policyFiles }) {
    const loaded = new AtFirstUse(async () =>
      new (await load()).NodeOverview({
        home: node.home,
        owner: node.call.user,
        serve: node.serve,
        vaults: async (effort) =>
          effort === "quick" ? vaults.rows() : await vaults.report(effort === "passive"),
        passiveMesh: mesh.passiveStatus,
        health: advice.measure,
        deadDenials: policyFiles.deadDenials,
        mesh: () => mesh.running,
        version: () => String(node.status().version),
        voters: () => agreed.loaded?.links ? agreed.loaded.voters.voters.map(({ name }) => name) : [],
        servers: () => node.config.servers,
        places: () => ({
          volumes: volumes.names().filter((name) => volumes.served().includes(name)),
          unmounted: volumes.names().filter((name) => !volumes.served().includes(name)),
          served: node.config.mounts.flatMap((mount) => "host" in mount ? [mount.host] : []),
        }),
      })
    );
    /** Findings quote the names of anybody's files. */
    function forOwner(call: RequestContext): ReturnType<typeof loaded.get> {
      requireUnscopedOwner(call);
      return loaded.get();
    }
    /** These files name folders and problems of the whole node, so a wide scope such as `/:read` is not enough. */
    function forMonitor(call: RequestContext, path: string): ReturnType<typeof loaded.get> {
      const { standing, scopes } = call.user;
      const isNamed = standing === "owner" && scopes?.some((scope) => scope.path === path);
      if (!isNamed) {
        requireUnscopedOwner(call, `read ${path}, or a token of the owner with the scope ${path}:read`);
      }
      return loaded.get();
    }
    mesh.accept("routes", async (duplex, { role }) => {
      if (role === "relay") return duplex.close();
      await (await loadRoutes()).sendRoutes(duplex, mesh.running);
    });
    mesh.accept("report", async (duplex, { key, only }) => {
      if (only) return duplex.close();
      await (await (await loaded.get()).fleet.get()).answer(duplex, key);
    });
    // So a copy or a search of the tree measures nothing.
    const hidden = { isListed: false, mode: 0o400 };
    return {
      problems: async (known: readonly string[], ageMsMax: number) =>
        await (await loaded.get()).problems(known, ageMsMax),
      status: () =>
        node.paths.taken.includes("metrics")
          ? { metrics: "not served, as your own files are mounted at /metrics" }
          : {},
      files: {
        metrics: { ...hidden, text: async (call) => await (await forMonitor(call, "/metrics")).metrics() },
        "overview.json": {
          ...hidden,
          text: async (call) =>
            jsonText({ ...await (await forMonitor(call, "/overview.json")).read(), advice: undefined }),
        },
        advice: {
          ...hidden,
          mode: 0o600,
          text: async (call) => await (await forOwner(call)).adviceText(),
          command: async (line, call) => await (await forOwner(call)).mutes.command(line),
        },
        "advice.json": { ...hidden, text: async (call) => jsonText(await (await forOwner(call)).advice()) },
        "advice.count": {
          ...hidden,
          text: async (call) =>
            !loaded.isUsed && advice.isIdle() ? "" : `${await (await forOwner(call)).count()}\n`,
        },
        "overview.ctl": {
          ...hidden,
          mode: 0o200,
          splitLines,
          command: async (line, call) => await (await forOwner(call)).command(line),
        },
        "fleet.json": {
          ...hidden,
          async text(call) {
            const { fleet } = await forOwner(call);
            return jsonText({ nodes: mesh.running ? await (await fleet.get()).verdicts() : [] });
          },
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
