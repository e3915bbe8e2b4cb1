/** Rules on paths do not reach a member's replica, so a share can make a denial useless. */
import { NineError, pathOf } from "../../9p/mod.ts";
import {
  type Action,
  concerns,
  governs,
  may,
  Policy,
  type Rule,
  sampleOf,
  stemOf,
  type Subject,
} from "../../policies/mod.ts";
import { isWithin } from "../../os/mod.ts";
import type { NodePolicies, SyncedFolder } from "./node_policies.ts";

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
  { rule, glob }: Denial,
  volume: string,
  accesses: Accesses,
): { path: string; unhindered: string[]; named: string[] } {
  const roots = policies.volumePaths(volume);
  const path = pathOf(roots[0]);
  const { rules, branches } = new Policy([{ ...rule, paths: [glob], copyPaths: [] }]).at(roots);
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

/** One path of a deny rule. */
export interface Denial {
  readonly rule: Rule;
  readonly glob: string;
}

/** The paths of a deny rule, with those of its files' copies. An ignored file has no copy. */
export async function denialsOf(
  policies: NodePolicies,
  rule: Rule,
  folders: readonly SyncedFolder[] = policies.folders,
): Promise<Denial[]> {
  if (rule.effect !== "deny") return [];
  const globs = [...rule.paths];
  for (const glob of rule.copyPaths ?? []) {
    if (!await policies.isKeptOut(stemOf(glob), folders)) globs.push(glob);
  }
  return globs.map((glob) => ({ rule, glob }));
}

/** Returns a check that throws EPERM if accesses would let a member get round a denial that holds for it so far. A narrower share always passes. */
export async function shareCheck(
  policies: NodePolicies,
): Promise<(volume: string, accesses: Accesses) => void> {
  // The policy in force still has the denials of a file that was removed a moment ago.
  const policy = policies.compile(policies.local);
  const denials = await Promise.all(policy.rules.map((rule) => denialsOf(policies, rule)));
  return (volume, accesses) => {
    const present = policies.mesh.shared.get(volume) ?? new Map();
    for (const denial of denials.flat()) {
      const { path, named } = replicasBeside(policies, policy, denial, volume, accesses);
      const before = replicasBeside(policies, policy, denial, volume, present).named;
      const added = named.filter((name) => !before.includes(name));
      if (added.length > 0) throw undoes("This share", denial, added, volume, path);
    }
  };
}

/** Throws EPERM if a new one of these folders would bring denied files into a volume that is shared with the denied node. */
export async function checkFoldersKeepDenials(
  policies: NodePolicies,
  folders: readonly SyncedFolder[],
): Promise<void> {
  const policy = policies.compile(policies.local);
  for (const present of policy.rules) {
    const known = [...present.paths, ...present.copyPaths ?? []];
    const denials = await denialsOf(policies, policies.withCopyPaths(present, folders), folders);
    for (const denial of denials.filter(({ glob }) => !known.includes(glob))) {
      for (const [volume, accesses] of policies.mesh.shared) {
        const { path, named } = replicasBeside(policies, policy, denial, volume, accesses);
        if (named.length > 0) throw undoes("Syncing this folder", denial, named, volume, path);
      }
    }
  }
}

/** Throws EPERM if files would lose a denial that holds for them only because their folder is both served and synced. */
export async function checkCopiesStayDenied(
  policies: NodePolicies,
  folders: readonly SyncedFolder[],
  unmounted: readonly string[],
  exists: (path: string) => Promise<boolean>,
): Promise<void> {
  for (const rule of policies.compile(policies.local).rules) {
    const next = new Policy([policies.withCopyPaths({ ...rule, copyPaths: [] }, folders, unmounted)]);
    for (const glob of rule.copyPaths ?? []) {
      const stem = pathOf(stemOf(glob));
      if (next.at(policies.namespace.aliases.ofPath(sampleOf(glob))).rules.length > 0) continue;
      if (unmounted.some((at) => isWithin(stem, at)) || !await exists(stem)) continue;
      throw new NineError(
        "EPERM",
        `This change would end a denial. ${rule.place} holds at ${glob} only while its folder is both served and synced: ` +
          "first add that path to the rule, or remove the rule",
      );
    }
  }
}

/** Throws EPERM if a node that is invited with this role would get round a denial. `accesses` has its access to each volume. */
export async function checkNewcomer(policies: NodePolicies, role: string, accesses: Accesses): Promise<void> {
  const name = "the invited node";
  const { rules, roles } = policies.compile(policies.local);
  const policy = new Policy(rules, new Map(roles).set(name, role));
  for (const denial of (await Promise.all(rules.map((rule) => denialsOf(policies, rule)))).flat()) {
    for (const [volume, access] of accesses) {
      const all = new Map(policies.mesh.shared.get(volume)).set(name, access);
      const { path, named } = replicasBeside(policies, policy, denial, volume, all);
      // A denial that others get round already fails the node's check, and stops no further node.
      if (named.length === 1 && named[0] === name) {
        throw undoes("This invitation", denial, named, volume, path);
      }
    }
  }
}

function undoes(what: string, denial: Denial, nodes: string[], volume: string, path: string): NineError {
  const how = getsRoundText(denial, nodes, volume, path);
  return new NineError("EPERM", `${what} would undo a denial. ${denial.rule.place}: ${how}`);
}

export function getsRoundText(
  { rule, glob }: Denial,
  nodes: readonly string[],
  volume: string,
  path: string,
): string {
  const remedy = governs(rule, "read") ? "--with" : "--read-only";
  const names = nodes.join(", ");
  const isCopy = !rule.paths.includes(glob);
  const copy = isCopy ? `, and a synced folder has the same files at ${glob}` : "";
  const move = isCopy ? "List the files in .lux9ignore" : "Move the files to another volume";
  return `${names} can get round it by a replica of the shared volume ${volume}, which no rule on paths reaches${copy}. ` +
    `${move}, narrow the share with lux9 share ${volume} ${remedy}, or deny sync on ${path} in /agreed/policies`;
}

export function startsWith(path: readonly string[], top: readonly string[]): boolean {
  return top.every((name, i) => name === path[i]);
}

function peer(name: string): Subject {
  return { name: `node:${name}`, standing: "claimed", exports: [] };
}
