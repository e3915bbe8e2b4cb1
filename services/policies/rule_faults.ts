import { type CopySide, NOBODY, pathOf } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import { EVERYONE, type Policy, type Rule, splitPath, stemOf } from "../../policies/mod.ts";
import { linkedPaths } from "./links.ts";
import {
  type Denial,
  denialsOf,
  getsRoundText,
  replicasBeside,
} from "../../node/policies/replicas_beside.ts";

/** A way in which a rule misses its aim on this node, with the correction. */
export interface RuleFault {
  readonly text: string;
  /** The rule is a denial that protects nothing there. Such a policy is refused, and a stored one fails the node's check. */
  readonly isFatal: boolean;
}

/** Finds the rules that name nobody, whose path goes through a symbolic link, or that a member's replica gets round. */
export class RuleFaults {
  /** `signal` ends the search for links, which may ask servers that do not answer. */
  constructor(
    readonly node: ServiceContext,
    readonly policy: Policy,
    readonly tree: CopySide,
    readonly signal: AbortSignal,
  ) {}

  /** `rule` is one of `policy.rules`. */
  async of(rule: Rule): Promise<RuleFault[]> {
    const faults = [...this.#unknownNames(rule)];
    for (const denial of await denialsOf(this.node.policies, rule)) {
      faults.push(...this.#besideReplica(denial));
    }
    for (const glob of rule.paths) {
      // A path that cannot be examined now is examined again by each status.
      const linked = await orAborted(this.#throughLink(rule, glob), this.signal).catch(() => undefined);
      if (linked) faults.push(linked);
    }
    return faults;
  }

  *#unknownNames({ effect, who, except, isAgreed, later = [] }: Rule): Generator<RuleFault> {
    for (const name of new Set([...who, ...except])) {
      const problem = later.includes(name) ? undefined : unknownName(this.node, name, isAgreed);
      if (problem === undefined) continue;
      // An exception for nobody only makes a denial stricter.
      const isFatal = effect === "deny" && who.includes(name);
      const text = isFatal
        ? `${problem}. If ${name} will come later, add the comment "# later: ${name}"`
        : problem;
      yield { text, isFatal };
    }
  }

  async #throughLink(rule: Rule, glob: string): Promise<RuleFault | undefined> {
    const stem = stemOf(glob);
    const coversOnlyNames = rule.actions.every((action) => action === "create" || action === "remove");
    for await (const { links: [link], path } of linkedPaths(this.tree, glob, this.signal)) {
      if (this.policy.at(this.node.namespace.aliases.ofPath(splitPath(path))).rules.includes(rule)) continue;
      // Such a rule protects the link itself.
      if (coversOnlyNames && splitPath(link).length === splitPath(glob).length) continue;
      // A wildcard also matches links that have nothing to do with the rule, as a link to a file has.
      const isMeant = splitPath(link).length <= stem.length ||
        await this.tree.stat(pathOf(stemOf(path))).catch(() => undefined) !== undefined;
      if (!isMeant) continue;
      return {
        text:
          `${link} is a symbolic link, and rules do not follow links: to cover the files behind it, add the path ${path}`,
        isFatal: rule.effect === "deny",
      };
    }
  }

  /** A denial for `everyone` is not fatal: it holds for this node's users, tokens and exports, for which it is usually meant. */
  *#besideReplica(denial: Denial): Generator<RuleFault> {
    for (const [volume, accesses] of this.node.policies.mesh.shared) {
      const { path, unhindered, named } = replicasBeside(
        this.node.policies,
        this.policy,
        denial,
        volume,
        accesses,
      );
      if (named.length > 0) yield { text: getsRoundText(denial, named, volume, path), isFatal: true };
      else if (unhindered.length > 0) yield { text: beyondRules(volume, path), isFatal: false };
    }
  }
}

/** Why a word of `who` stands for nobody on this node, with the correction. Undefined if it is known. */
export function unknownName(node: ServiceContext, who: string, isAgreed = false): string | undefined {
  const { users: { principals }, policies: { mesh }, config } = node;
  if (who === EVERYONE || /^(none$|nobody$|role:|node:\*)/.test(who)) return undefined;
  const name = who.replace(/^(node|group|srv):/, "");
  if (who.startsWith("node:")) {
    if (mesh.names.has(name)) return undefined;
    const present = [...mesh.roles.keys()].join(", ");
    return present
      ? `the mesh has no node ${name}: its nodes are ${present}`
      : `this node is in no mesh, so there is no node ${name}`;
  }
  const isUser = principals.uid(who) !== NOBODY;
  if (mesh.names.has(who) && (isAgreed || !isUser)) return `${who} is a node: write node:${who}`;
  if (who.startsWith("srv:")) {
    return Object.hasOwn(config.servers ?? {}, name) ? undefined : `lux9.yaml has no server ${name}`;
  }
  if (who.startsWith("group:")) {
    const isKnown = principals.gid(name) !== NOBODY ||
      Object.values(config.users).some(({ groups }) => groups.includes(name));
    return isKnown ? undefined : `neither the machine nor lux9.yaml has a group ${name}`;
  }
  if (!isUser) return `neither the machine nor lux9.yaml has a user ${who}`;
  const known = principals.user(principals.uid(who));
  return known === who ? undefined : `${who} goes by the name ${known} here: write that`;
}

export function beyondRules(volume: string, path: string): string {
  return `the volume ${volume} is shared, and rules on paths do not reach a member's own replica: sync on ${path} decides, for the whole volume`;
}
