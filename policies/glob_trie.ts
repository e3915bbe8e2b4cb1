import { GlobIndex, literalOf, splitPath } from "./glob.ts";
import type { Rule } from "./rule.ts";

/** A node in the trie of all globs: a state of a nondeterministic automaton over names. */
export class TrieNode {
  readonly literals = new Map<string, TrieNode>();
  patterns: GlobIndex<TrieNode> | undefined;
  /** The branch for `**`, which is entered without a name. */
  deep: TrieNode | undefined;
  /** The rules with a glob that ends here, and those with a glob that goes on. */
  readonly ending: Rule[] = [];
  readonly passing: Rule[] = [];

  /** A branch that `stays` is never left: it stands for `**`. */
  constructor(readonly id: number, readonly stays: boolean) {}
}

/** The root of the trie. Every glob gets `**` at its end, since a rule covers all that is below. */
export function globTrie(rules: readonly Rule[]): TrieNode {
  const root = new TrieNode(0, false);
  const branches = new Map<string, TrieNode>();

  function child(parent: TrieNode, pattern: string): TrieNode {
    if (pattern === "**" && parent.stays) return parent;
    const literal = literalOf(pattern);
    const key = `${parent.id}/${literal ?? `/${pattern}`}`;
    let branch = branches.get(key);
    if (branch !== undefined) return branch;
    branches.set(key, branch = new TrieNode(branches.size + 1, pattern === "**"));
    if (branch.stays) parent.deep = branch;
    else if (literal !== undefined) parent.literals.set(literal, branch);
    else (parent.patterns ??= new GlobIndex()).add(pattern, branch);
    return branch;
  }

  for (const rule of rules) {
    for (const glob of [...rule.paths, ...rule.copyPaths ?? []]) {
      let at = root;
      for (const pattern of [...splitPath(glob.normalize()), "**"]) {
        at.passing.push(rule);
        at = child(at, pattern);
      }
      at.ending.push(rule);
    }
  }
  return root;
}
