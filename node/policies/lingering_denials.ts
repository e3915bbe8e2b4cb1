import { REPLACEMENT_MS } from "../../lib/saves/removals.ts";
import type { Rule } from "../../policies/mod.ts";

type Files = ReadonlyMap<string, { readonly rules: readonly Rule[] }>;

/**
 * The deny rules of the policies that were removed a moment ago. `mv` and some editors remove a file before they write it anew,
 * and that must not open the paths that it protects.
 */
export class LingeringDenials {
  readonly #byPath = new Map<string, { readonly rules: readonly Rule[]; readonly timer: number }>();

  /** `onEnded` is called when the time of some rules is up. */
  constructor(readonly onEnded: () => void) {}

  get rules(): Rule[] {
    return [...this.#byPath.values()].flatMap(({ rules }) => rules);
  }

  /** Starts the time for the files that were `removed` from a folder, and ends it for those that are `present` again. */
  update(folder: string, present: Files, removed: Files): void {
    for (const name of [...present.keys(), ...removed.keys()]) this.#end(`${folder}/${name}`);
    for (const [name, file] of removed) {
      const path = `${folder}/${name}`;
      const rules = file.rules.filter(({ effect }) => effect === "deny").map((rule) => (
        { ...rule, place: `${rule.place}, which lasts for ${REPLACEMENT_MS / 1000} s after its removal` }
      ));
      if (rules.length === 0) continue;
      const timer = Number(setTimeout(() => {
        this.#end(path);
        this.onEnded();
      }, REPLACEMENT_MS));
      Deno.unrefTimer(timer);
      this.#byPath.set(path, { rules, timer });
    }
  }

  #end(path: string): void {
    clearTimeout(this.#byPath.get(path)?.timer);
    this.#byPath.delete(path);
  }
}
