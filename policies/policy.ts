import { globTrie, TrieNode } from "./glob_trie.ts";
import { Position, Zone, zoneOf } from "./position.ts";
import { governs, type Roles, type Rule } from "./rule.ts";

/** Above these counts, the cached positions and steps are dropped and rebuilt on demand. */
const POSITIONS_MAX = 10_000;
const STEPS_MAX = 50_000;

/** The control paths by which a text for `/agreed/policies` is judged. Never change them: all releases must judge alike. */
const AGREED_CONTROL = ["agreed", "dag", "log", "mesh", "policies", "quota", "sync", "translators"];

/**
 * As the last name of a path, it stands for a control file that acts on every file in that directory. Writing to it is denied by
 * any rule that keeps the user from reading or changing one of them. No file has this name.
 */
export const ANY_NAME = "\0";
const ON_CONTENTS = ["read", "write", "create", "remove"] as const;

/** Rules compiled to an automaton over the names of a path. Its states are built when a path first reaches them. */
export class Policy {
  readonly #trie: TrieNode;
  readonly #positions = new Map<string, Position>();
  #root: Position;
  /** The start of each step that is remembered. */
  #stepped: Position[] = [];
  #last: { readonly dir: Position; readonly name: string; readonly position: Position } | undefined;

  /** A node passes the control paths that its services declare. */
  constructor(
    readonly rules: readonly Rule[],
    readonly roles: Roles = new Map(),
    readonly isControl: (top: string) => boolean = (top) => AGREED_CONTROL.includes(top),
  ) {
    this.#trie = globTrie(rules);
    this.#root = this.#position([this.#trie], Zone.ROOT);
  }

  /** The position of a file that the tree shows at all of these paths, each given by its names. */
  at(paths: readonly (readonly string[])[]): Position {
    if (paths.length === 1) return this.#follow(paths[0]);
    const all = paths.map((names) => this.#follow(names));
    return this.#position(all.flatMap(({ branches }) => branches), Math.max(...all.map(({ zone }) => zone)));
  }

  /** The position of a name in a directory. A new file is asked about several times in a row. */
  below(dir: Position, name: string): Position {
    if (this.#last?.dir !== dir || this.#last.name !== name) {
      this.#last = { dir, name, position: dir.next.get(name) ?? this.#step(dir, name) };
    }
    return this.#last.position;
  }

  #follow(names: readonly string[]): Position {
    let at = this.#root;
    for (const name of names) at = at.next.get(name) ?? this.#step(at, name);
    return at;
  }

  #step(from: Position, name: string): Position {
    if (name === ANY_NAME) return this.#position(from.branches.map(denialsIn), from.zone);
    // A rule for "é" holds however the accent is encoded.
    const normal = /[^ -~]/.test(name) ? name.normalize() : name;
    const entered: TrieNode[] = [];
    for (const { literals, patterns } of from.branches) {
      const literal = literals.get(normal);
      if (literal) entered.push(literal);
      patterns?.match(normal, entered);
    }
    const isOther = entered.length === 0 && from.zone !== Zone.ROOT;
    if (isOther && from.other) return from.other;
    const zone = from.zone === Zone.ROOT ? zoneOf(name, this.isControl) : from.zone;
    const to = this.#position([...from.branches.filter(({ stays }) => stays), ...entered], zone);
    if (isOther) from.other = to;
    from.next.set(name, to);
    if (this.#stepped.push(from) > STEPS_MAX) this.#forget();
    return to;
  }

  #position(entered: readonly TrieNode[], zone: number): Position {
    if (this.#positions.size > POSITIONS_MAX) this.#forget();
    const branches = [...new Set(entered.flatMap((one) => one.deep ? [one, one.deep] : [one]))];
    const key = `${zone} ${branches.sort((a, b) => a.id - b.id).map(({ id }) => id)}`;
    let position = this.#positions.get(key);
    if (!position) this.#positions.set(key, position = new Position(this, branches, zone));
    return position;
  }

  #forget(): void {
    for (const { next } of this.#stepped) next.clear();
    this.#positions.clear();
    this.#stepped = [];
    this.#root = this.#position([this.#trie], Zone.ROOT);
  }
}

/** A branch for `ANY_NAME`. Its negative id is that of no branch in the trie. */
function denialsIn({ id, ending, passing }: TrieNode): TrieNode {
  const branch = new TrieNode(-1 - id, false);
  for (const rule of [...ending, ...passing]) {
    if (rule.effect === "deny" && ON_CONTENTS.some((action) => governs(rule, action))) {
      branch.ending.push({ ...rule, actions: ["write"] });
    }
  }
  return branch;
}
