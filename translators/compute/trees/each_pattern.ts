import { ANY_DEPTH, fits, literal, readings } from "../../recipe/mod.ts";

/** The glob of `each`: a folder, and a pattern for the paths below it, which are also the outputs' paths. */
export class EachPattern {
  /** A path without wildcards. */
  readonly base: string;
  readonly #parts: readonly string[];

  constructor(glob: string) {
    const names = glob.split("/").filter((name) => name !== "" && name !== ".");
    // Brackets alone do not end the base: `Trip [2024]` is a folder's name.
    const first = names.findIndex((name) => /[*?]/.test(name.replace(/\\./gs, "")));
    const base = names.slice(0, first).map((name) => literal(name).replace(/[\\*?[]/g, "\\$&"));
    this.base = (glob.startsWith("/") ? "/" : "./") + base.join("/");
    this.#parts = [...names.slice(first), ...names.at(-1) === ANY_DEPTH ? ["*"] : []];
  }

  /** Whether a file at these names below the base is an input or, for a directory, whether inputs can be below it. */
  matches(names: readonly string[], isDirectory: boolean): boolean {
    const parts = this.#parts;
    // The indexes of the parts that the next name may match.
    let next = new Set([0]);
    for (const name of names) {
      const after = new Set<number>();
      for (const at of next) {
        if (parts[at] === ANY_DEPTH) {
          next.add(at + 1);
          if (!name.startsWith(".")) after.add(at);
        } else if (at < parts.length && readings(parts[at]).some((part) => fits(part, name))) {
          after.add(at + 1);
        }
      }
      next = after;
    }
    return isDirectory ? next.values().some((at) => at < parts.length) : next.has(parts.length);
  }
}
