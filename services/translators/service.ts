import { dirname } from "node:path";
import { backingOf } from "./backing.ts";
import { BUILT_IN_FOLDER } from "./built_in_modules.ts";
import { computedFiles } from "./computed_files.ts";
import { modulesFolder } from "../../node/home/mod.ts";
import { NineError } from "../../os/mod.ts";
import { containment } from "../containment/service.ts";
import { log } from "../base/log/service.ts";
import { refused } from "../base/refused/service.ts";
import { scheduler } from "../base/scheduler/service.ts";
import { declareService, DESCRIPTION, type Server } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { z } from "zod";
import { valueChanges } from "../../node/service/changes.ts";

const SETTINGS = z.strictObject({ stat: z.enum(["wait", "quick"]).optional() }).optional();

/** `/translators`: the modules; `/x`: their output for any file; and the outputs of recipes, all over the tree. */
export const translators = declareService({
  name: "translators",
  needs: { volumes, log, refused, scheduler, containment },
  paths: { translators: DESCRIPTION, x: { kind: "blocking", isReserved: true, isView: true } },
  keys: { computed: SETTINGS },
  home: ["translators", "cache", "grants.json", "random.key"],
  async start(node, { volumes: { placesOf }, log, refused, scheduler, containment }) {
    const { home, namespace, owned, call, servers, paths } = node;
    const modules = modulesFolder(home);
    Deno.mkdirSync(modules, { recursive: true, mode: 0o755 });
    const root = await namespace.walkPath("/", call);
    type Node = Parameters<typeof namespace.path>[0];
    function onLimit(text: string): void {
      console.error(`lux9: ${text}`);
      log.failure("compute", "/translators", new NineError("EOVERFLOW", text));
    }
    const computed = computedFiles({
      home,
      owned,
      tree: namespace.server as Server,
      root: () => root,
      isUnion: (dir) => namespace.isUnion(dir as Node),
      hasMounts: (dir) => namespace.hasMounts(dir as Node),
      holderOf: (node) => namespace.holder(node as Node),
      refusedTexts: refused.texts,
      modules: servers.host(modules),
      builtIn: servers.host(BUILT_IN_FOLDER),
      checkRules: (node, ...rest) => namespace.checkRules(node as Node, ...rest),
      checkExported: (node, call) => call.user.exports && namespace.check(node as Node, "compute", call),
      inPaths(node) {
        const { mount, inner } = backingOf(node);
        return mount?.source.origin?.kind === "mirror" ? inner : undefined;
      },
      isClosed(node) {
        const server = backingOf(node).mount?.server;
        return server !== undefined && paths.closedServers.has(server);
      },
      placesOf,
      containment,
      onLimit,
      statMode: () => node.config.computed?.stat ?? "wait",
      pathOf: (node) => namespace.path(node as Node),
      async peers(mesh) {
        const { MeshPeers }: typeof import("./mesh_peers.ts") = await import(
          import.meta.resolve("./mesh_peers.ts")
        );
        return new MeshPeers(namespace, call, mesh);
      },
      namespace,
      closed: paths.closedToTranslators,
      terms: scheduler.translatorTerms,
    });
    log.mounted.subscribe((isMounted) =>
      computed.reportTo(isMounted ? { namespace, call, onLimit } : undefined)
    );
    log.changed.subscribe((event, view) => {
      for (const path of computed.staleBy(event.path)) {
        const stale = { event: "stale", path, from: event.path, user: event.user };
        // A user who sees a folder's changes also sees those of its outputs.
        log.event(stale, (user) => dirname(path) === dirname(event.path) && view(user) ? stale : undefined);
      }
    });

    await namespace.mount(computed.modules, "/translators", call, { label: modules });
    await namespace.mount(computed.builtIn, "/translators/built-in", call, { label: "built-in" });
    await namespace.mount(computed.paths, "/x", call, {
      label: "x",
      isExportable: true,
      origin: { kind: "mirror", target: computed.targetOf, names: computed.namesOf },
    });
    return {
      computed,
      tree: computed.server,
      hiddenOutputs: () => computed.hidden.list(root, call),
      verify: (next) => valueChanges("computed", node.config.computed, next.computed),
      stop: () => computed.close(),
    };
  },
});
