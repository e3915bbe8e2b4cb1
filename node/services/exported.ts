import { KEYS } from "../config/mod.ts";
import { exportedTree, Exports } from "../../mesh/exports/mod.ts";
import { declareService, type Service } from "./service.ts";
import { translators } from "./translators.ts";

export interface ExportService extends Service {
  /** What other nodes may do, and who their connections are to this one's engine. */
  readonly exports: Exports;
}

/** What other nodes see of the tree: `export:` in lux9.yaml. */
export const exported = declareService({
  name: "exports",
  needs: { translators },
  keys: { export: KEYS.export },
  start({ config, namespace, users }, { translators: { computed } }): ExportService {
    type Node = Parameters<typeof namespace.path>[0];
    return {
      exports: new Exports(config.export ?? []),
      tree: exportedTree(computed.server, {
        stored: computed.stored,
        isComputed: computed.isComputed,
        path: (node) => namespace.path(node as Node),
        check: (node, action, call) => namespace.check(node as Node, action, call),
        maySwitch: (dir, name) => namespace.maySwitch(dir as Node, name),
        owner: users.owner,
        principals: users.principals,
      }),
    };
  },
});
