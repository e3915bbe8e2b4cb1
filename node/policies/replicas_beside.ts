/** Rules on paths do not reach a member's replica, so a share can make a denial useless. */
import { NineError, pathOf } from "../../9p/mod.ts";
import {
  type Action,
  concerns,
  governs,
  may,
  Policy,
  type Rule,
  stemOf,
  type Subject,
} from "../../policies/mod.ts";
import type { NodePolicies } from "./node_policies.ts";

/** The access of other members to a volume, by their names. */
type Accesses = ReadonlyMap<string, "read" | "write">;

/** The actions that a replica allows without asking this node, by the member's access to the volume. */
const OF_REPLICA: Readonly<Record<"read" | "write", readonly Action[]>> = {
  read: ["read"],
  write: ["read", "write", "create", "remove", "setattr"],
};

/** The members whose replica of a volume gets round one path of a deny rule, and those of them that the rule names. */
export function replicasBeside(
  policies: NodePolicies,
  policy: Policy,
  { rule, glob }: { rule: Rule; glob: string },
  volume: string,
  accesses: Accesses,
): { path: string; unhindered: string[]; named: string[] } {
  const roots = policies.volumePaths(volume);
  const path = pathOf(roots[0]);
  const { rules, branches } = new Policy([{ ...rule, paths: [glob] }]).at(roots);
  const stems = policies.namespace.aliases.ofPath(stemOf(glob));
  const isInside = stems.some((stem) => roots.some((root) => startsWith(stem, root)));
  if (!isInside && rules.length === 0 && branches.length === 0) return { path, unhindered: [], named: [] };
  const maySync = (name: string, by: Policy) =>
    may(peer(name), "sync", () => path, by.at(roots)).effect !== "deny";
  // A member that this node syncs with passes the files on, and knows only the agreed rules.
  const isPassedOn = accesses.keys().some((name) => maySync(name, policy));
  const binding = isPassedOn
    ? new Policy(policy.rules.filter(({ isAgreed }) => isAgreed), policy.roles)
    : policy;
  const unhindered = [...accesses].filter(([name, access]) =>
    OF_REPLICA[access].some((action) => governs(rule, action)) &&
    concerns(rule, peer(name), policy.roles) &&
    maySync(name, binding)
  ).map(([name]) => name);
  const named = unhindered.filter((name) => concerns(rule, peer(name), policy.roles, true));
  return { path, unhindered, named };
}

/** Throws EPERM if these accesses would let a member get round a denial that holds for it so far. A narrower share always passes. */
export function checkShareKeepsDenials(policies: NodePolicies, volume: string, accesses: Accesses): void {
  // The policy in force still has the denials of a file that was removed a moment ago.
  const policy = policies.compile(policies.local);
  const present = policies.mesh.shared.get(volume) ?? new Map();
  for (const rule of policy.rules.filter(({ effect }) => effect === "deny")) {
    for (const glob of rule.paths) {
      const { path, named } = replicasBeside(policies, policy, { rule, glob }, volume, accesses);
      const before = replicasBeside(policies, policy, { rule, glob }, volume, present).named;
      const added = named.filter((name) => !before.includes(name));
      if (added.length === 0) continue;
      throw new NineError(
        "EPERM",
        `This share would undo a denial. ${rule.place}: ${getsRoundText(rule, added, volume, path)}`,
      );
    }
  }
}

export function getsRoundText(rule: Rule, nodes: readonly string[], volume: string, path: string): string {
  const remedy = governs(rule, "read") ? "--with" : "--read-only";
  const names = nodes.join(", ");
  return `${names} can get round it by a replica of the shared volume ${volume}, which no rule on paths reaches. ` +
    `Move the files to another volume, narrow the share with lux9 share ${volume} ${remedy}, or deny sync on ${path} in /agreed/policies`;
}

export function startsWith(path: readonly string[], top: readonly string[]): boolean {
  return top.every((name, i) => name === path[i]);
}

function peer(name: string): Subject {
  return { name: `node:${name}`, standing: "claimed", exports: [] };
}
