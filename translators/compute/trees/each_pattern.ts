import { ANY_DEPTH, literal, matcherOf, partsOf } from "../../recipe/mod.ts";

/** A glob of `each`: a folder, and a pattern for the paths below it. */
export class EachPattern {
  /** A path without wildcards. */
  readonly base: string;
  /** The extension that every match has, as in `*.md`. */
  readonly extension: string | undefined;
  readonly #parts: readonly string[];
  readonly #matchers: readonly ((name: string) => boolean)[];

  constructor(readonly glob: string) {
    const names = partsOf(glob);
    // Brackets alone do not end the base: `Trip [2024]` is a folder's name.
    const first = names.findIndex((name) => /[*?]/.test(name.replace(/\\./gs, "")));
    const base = names.slice(0, first).map((name) => literal(name).replace(/[\\*?[]/g, "\\$&"));
    this.base = (glob.startsWith("/") ? "/" : "./") + base.join("/");
    this.#parts = [...names.slice(first), ...names.at(-1) === ANY_DEPTH ? ["*"] : []];
    this.#matchers = this.#parts.map(matcherOf);
    this.extension = /^[^.].*\.(\w+)$/s.exec(this.#parts.at(-1) ?? "")?.[1];
  }

  /** Whether matches can lie in folders below the base. */
  get isDeep(): boolean {
    return this.#parts.length > 1;
  }

  /** Whether a file at these names below the base is an input or, for a directory, whether inputs can be below it. */
  matches(names: readonly string[], isDirectory: boolean, { takesDots = false } = {}): boolean {
    const parts = this.#parts;
    // The indexes of the parts that the next name may match.
    let next = new Set([0]);
    for (const name of names) {
      const isHidden = !takesDots && name.startsWith(".");
      const after = new Set<number>();
      for (const at of next) {
        if (parts[at] === ANY_DEPTH) {
          next.add(at + 1);
          if (!isHidden) after.add(at);
        } else if (at < parts.length && this.#matchers[at](name)) {
          if (!isHidden || parts[at].startsWith(".")) after.add(at + 1);
        }
      }
      next = after;
    }
    return isDirectory ? next.values().some((at) => at < parts.length) : next.has(parts.length);
  }
}
