/** One line of a listing. It is checked by hand, since a schema would take seconds for a million lines. */

const TEXT_CHARS_MAX = 64 * 1024;
export const LINE_BYTES_MAX = 1024 * 1024;

export interface MemberLine {
  readonly path: string;
  readonly type?: "file" | "directory" | "symlink" | "hardlink";
  readonly target?: string;
  readonly size?: number;
  readonly mtime?: number;
  readonly executable?: boolean;
  readonly key?: string;
  readonly at?: number;
  /** Of a directory: another run lists its members, with this line's key. */
  readonly unlisted?: boolean;
}

export type Line = MemberLine | { readonly block: string };

type Rule = readonly [fits: (value: unknown) => boolean, expected: string];

const isText = (value: unknown) => typeof value === "string" && value.length <= TEXT_CHARS_MAX;
const TEXT: Rule = [isText, `a text of up to ${TEXT_CHARS_MAX} characters`];
const KEY: Rule = [(value) => isText(value) && !(value as string).includes("\0"), `${TEXT[1]}, without NUL`];
const COUNT: Rule = [(value) => Number.isSafeInteger(value) && value as number >= 0, "a whole number from 0"];
const FLAG: Rule = [(value) => typeof value === "boolean", "true or false"];
const TYPES: readonly unknown[] = ["file", "directory", "symlink", "hardlink"];

const RULES = new Map<string, Rule>([
  ["path", TEXT],
  ["type", [(value) => TYPES.includes(value), `one of ${TYPES.join(", ")}`]],
  ["target", TEXT],
  ["size", COUNT],
  ["mtime", [Number.isFinite, "a number of seconds"]],
  ["executable", FLAG],
  ["unlisted", FLAG],
  ["key", KEY],
  ["at", COUNT],
  ["block", KEY],
]);

/** Throws an Error that says what is wrong with the line. Unknown fields are left for later versions. */
export function parseLine(text: string): Line {
  const line = JSON.parse(text);
  if (typeof line !== "object" || line === null || ("path" in line) === ("block" in line)) {
    throw new Error("it must be an object with path or block");
  }
  for (const field of Object.keys(line)) {
    const rule = RULES.get(field);
    if (rule && !rule[0](line[field])) throw new Error(`${field} must be ${rule[1]}`);
  }
  if (line.at !== undefined && line.size === undefined) throw new Error("at needs size");
  if (line.type?.endsWith("link") && line.target === undefined) {
    throw new Error(`a ${line.type} needs target`);
  }
  return line;
}
