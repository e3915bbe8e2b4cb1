import { Buffer } from "node:buffer";
import { NineError } from "../../os/mod.ts";

const PLACEHOLDER = /\{(dir|name|stem|ext)\}/g;
/** A name that is empty for some inputs, or stands for several names. */
const VARIABLE_DEPTH = /\{dir\}|^(\{ext\})+$/;
const NAME_BYTES_MAX = 255;

/** Describes the mistake in a recipe's `as`, if it has one. */
export function namingMistake(template: string): string | undefined {
  const filled = template.replace(PLACEHOLDER, "x");
  if (/[{}]/.test(filled)) return "must have no other placeholders than {dir}, {name}, {stem} and {ext}";
  if (!filled.split("/").every(isName)) {
    return 'must be a relative path without . and .., as "{dir}/{stem}.html"';
  }
}

/** A recipe's `as`: gives each input of `each` the path of its output. Paths are lists of names. */
export class Naming {
  /** Whether an output's path is `prefix`, its input's folder, and then exactly `depth` names. */
  readonly keepsFolders: boolean;
  /** The fixed names before those folders, as `en` in `en/{dir}/{name}`. */
  readonly prefix: readonly string[];
  /** The names of the template, after those folders. */
  readonly #parts: readonly string[];

  constructor(readonly template = "{dir}/{name}") {
    const parts = template.split("/");
    const first = parts.findIndex((part) => part.includes("{"));
    const rest = parts.slice(first + 1);
    this.keepsFolders = parts[first] === "{dir}" && rest.length > 0 &&
      !rest.some((part) => VARIABLE_DEPTH.test(part));
    this.prefix = this.keepsFolders ? parts.slice(0, first) : [];
    this.#parts = this.keepsFolders ? rest : parts;
  }

  get depth(): number {
    return this.#parts.length;
  }

  outputOf(input: readonly string[]): string[] {
    const name = input.at(-1)!;
    const [, stem = name, ext = ""] = /^(\.*[^.].*)\.([^.]+)$/s.exec(name) ?? [];
    const values: Record<string, string> = { dir: input.slice(0, -1).join("/"), name, stem, ext };
    const path = this.template.replace(PLACEHOLDER, (_, key) => values[key]);
    const names = path.split("/").filter((one) => one !== "");
    if (names.length > 0 && names.every((one) => one === name || isName(one))) return names;
    throw new NineError(
      "EINVAL",
      `as: ${this.template} turns ${input.join("/")} into ${
        JSON.stringify(path)
      }, which is no valid path: rename or exclude that file`,
    );
  }

  /**
   * The only names that an input can have if its output has the names `tail` after the kept folders. Undefined if only a
   * listing can tell. `ext` is the extension of all inputs, where their glob fixes it.
   */
  candidatesFor(tail: readonly string[], ext: string | undefined): string[] | undefined {
    for (const [i, part] of this.#parts.slice(0, tail.length).entries()) {
      if (VARIABLE_DEPTH.test(part)) return undefined;
      const known = ext === undefined ? part : part.replaceAll("{ext}", ext);
      const [, before, key, after] = /^([^{]*)\{(name|stem)\}([^{]*)$/.exec(known) ?? [];
      if (key === undefined) continue;
      if (!tail[i].startsWith(before) || !tail[i].endsWith(after)) return [];
      const value = tail[i].slice(before.length, tail[i].length - after.length);
      if (key === "name") return [value].filter((name) => name === tail[i] || isName(name));
      if (ext !== undefined) return [`${value}.${ext}`].filter(isName);
    }
  }
}

function isName(name: string): boolean {
  return !/^\.{0,2}$|\0/.test(name) && Buffer.byteLength(name) <= NAME_BYTES_MAX;
}
