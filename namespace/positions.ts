import type { FileServer, Scope } from "../9p/mod.ts";
import {
  concerns,
  governs,
  type Policy,
  type Position,
  type Rule,
  type Subject,
  Zone,
} from "../policies/mod.ts";
import { Aliases, namesIn } from "./aliases.ts";
import type { Node } from "./node.ts";
import { type MountTree, namesOf } from "./tree.ts";

const VISITOR: Subject = { name: "none", standing: "none" };

/** Where the files of a tree stand in the policy that is in force. */
export class Positions {
  #policy: Policy | undefined;
  #aliases: Aliases | undefined;
  /** Grows when the policy or the mounts change. */
  #version = 0;
  /** Whether any rule asks for reads to be recorded. */
  auditsReads = false;

  constructor(readonly tree: MountTree) {}

  get aliases(): Aliases {
    return this.#aliases ??= new Aliases(this.tree);
  }

  enforce(policy: Policy): void {
    this.#policy = policy.rules.length > 0 ? policy : undefined;
    this.auditsReads = policy.rules.some(({ effect }) => effect === "audit");
    this.#version++;
  }

  mountsChanged(): void {
    this.#aliases = undefined;
    this.#version++;
  }

  /** The position of a node, or of a name or a relative path in it. Undefined while there are no rules. */
  of(node: Node, name?: string): Position | undefined {
    const policy = this.#policy;
    if (policy === undefined) return undefined;
    if (name !== undefined) {
      if (name.includes("/")) return policy.at(this.aliases.ofNode(node, name.split("/")));
      if (node.judged?.version !== this.#version) this.of(node);
      return this.#below(node, name) ?? policy.at(this.aliases.ofNode(node, [name]));
    }
    const known = this.#known(node);
    if (known) return known;
    const { mount, inner } = node;
    // The file behind a snapshot or mirror node can move while the node keeps its name.
    if (!mount || (mount.source.origin?.kind ?? "store") !== "store") {
      return policy.at(this.aliases.ofNode(node));
    }
    const { server } = mount;
    const position = this.#below(mount.node(server.parent(inner!)), server.name(inner!)) ??
      policy.at(this.aliases.ofNode(node));
    node.judged = { version: this.#version, names: namesIn(server, inner!), position };
    return position;
  }

  /**
   * The rule that keeps a file from the visitors of a share link, if the scopes are a link's. A rule's path that also covers the
   * linked path does not count, since the link's maker has named that path.
   */
  denialInLink(scopes: readonly Scope[], node: Node, name?: string): Rule | undefined {
    const policy = this.#policy;
    const link = scopes.find(({ isPublic }) => isPublic);
    if (!policy || !link) return undefined;
    const denies = (rule: Rule) =>
      rule.effect === "deny" && governs(rule, "read") && concerns(rule, VISITOR, policy.roles);
    // Each path of a rule ends in a branch of its own.
    const denying = this.of(node, name)!.branches.filter(({ ending }) => ending.some(denies));
    if (denying.length === 0) return undefined;
    const { branches } = policy.at(this.aliases.ofPath(namesOf(link.path)));
    return denying.find((branch) => !branches.includes(branch))?.ending.find(denies);
  }

  /** Other copies and other programs rename files unseen, so the names are compared each time. */
  #known({ mount, inner, judged }: Node): Position | undefined {
    return judged?.version === this.#version && hasNames(mount!.server, inner!, judged.names)
      ? judged.position
      : undefined;
  }

  /** The short way: one step from a directory whose position is known. */
  #below(dir: Node, name: string): Position | undefined {
    const above = this.#known(dir);
    return above?.zone === Zone.FILES && this.aliases.followsDirectory(dir.mount!, name)
      ? this.#policy!.below(above, name)
      : undefined;
  }
}

function hasNames(server: FileServer<object>, inner: object, names: readonly string[]): boolean {
  let at = inner;
  for (let i = names.length - 1; i >= 0; i--, at = server.parent(at)) {
    if (server.name(at) !== names[i]) return false;
  }
  return server.parent(at) === at;
}
