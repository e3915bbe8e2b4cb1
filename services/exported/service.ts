import { type Allow, type Config, grantedPaths, KEYS, refusal, rightsOf } from "../../node/config/mod.ts";
import { exportedTree, Exports } from "../../mesh/remote_trees/exports/mod.ts";
import { NineError } from "../../os/mod.ts";
import { isBelow } from "../../node/mounts/mod.ts";
import { listChanges } from "../../node/service/changes.ts";
import { declareService, type Service } from "../../node/service/declaration.ts";
import { translators } from "../translators/service.ts";

const VERBS: [string, string] = ["allow", "no longer allow"];

export interface ExportService extends Service {
  /** The rights of other nodes, and the users that their connections act as. */
  readonly exports: Exports;
}

/** The part of the tree that other nodes see: `export:` and `allow:` in lux9.yaml. */
export const exported = declareService({
  name: "exports",
  needs: { translators },
  keys: { export: KEYS.export, allow: KEYS.allow },
  start({ config, namespace, users, paths, policies }, { translators: { computed } }): ExportService {
    type Node = Parameters<typeof namespace.path>[0];
    const exports = new Exports(config.export ?? [], pathsByNode(config.allow));
    function apply(next: Config): void {
      config = next;
      const { export: rules = [], allow } = policies.inForce(next);
      exports.set(rules, pathsByNode(allow));
    }
    policies.holdersChanged.subscribe(() => apply(config));
    return {
      exports,
      verify(next) {
        const { export: rules = [], mounts } = next;
        // A file that a release accepted with such a rule still starts: the rule has no effect.
        for (const [i, { path }] of rules.entries()) {
          const name = path.split("/")[1];
          const declared = paths.declared.get(name);
          if (!declared || declared.openTo?.includes("peers") || mounts.some((one) => isBelow(one, name))) {
            continue;
          }
          if (paths.taken.includes(name) || exports.all.some((rule) => rule.path === path)) continue;
          throw refusal(
            next,
            ["export", i, "path"],
            new NineError("EINVAL", `${path} is not for other nodes`),
          );
        }
        return [
          ...listChanges("export", grantsOf(config.export ?? []), grantsOf(rules), VERBS),
          ...listChanges("allow", rightsIn(config.allow), rightsIn(next.allow), VERBS),
        ];
      },
      apply,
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

function pathsByNode(allow: Allow = {}) {
  return new Map(Object.entries(allow).map(([node, allowance]) => [node, grantedPaths(allowance)]));
}

function rightsIn(allow: Allow = {}): string[] {
  return Object.entries(allow).flatMap(([who, one]) => rightsOf(one).map((right) => `${who} to ${right}`));
}

function grantsOf(rules: Exports["all"]): string[] {
  return rules.flatMap(({ path, to, write, compute, require }) =>
    to.map((node) =>
      `${node} to read${write ? ", write" : ""}${compute ? ", compute" : ""} ${path}${
        require ? ` while it attests as ${require}` : ""
      }`
    )
  );
}
