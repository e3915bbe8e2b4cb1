import { NineError } from "lux9";
import type { JobBind, JobRequest } from "./messages.ts";

const WORDS_MAX = 16_384;
const VARIABLES_MAX = 1024;
const BINDS_MAX = 16;
const PATH_CHARS_MAX = 1024;
/** Rows and columns are 16-bit numbers in `struct winsize`. */
const SIZE_MAX = 0xffff;

type Fields = Readonly<Record<string, unknown>>;

/** Checks the JSON of a `start` line. A server's process loads no packages, so there is no zod here. */
export function parseRequest(json: string): JobRequest {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    throw invalid('start takes JSON, such as {"command":["uname","-a"]}');
  }
  const { command, env = {}, directory, terminal, binds = [] } = fieldsOf(value, "The request", [
    "command",
    "env",
    "directory",
    "terminal",
    "binds",
  ]);
  const words = listOf(command, "command", WORDS_MAX).map((word) => textOf(word, "A word of command"));
  if (!words[0]) throw invalid("command must begin with a program");
  const size = terminal === undefined ? undefined : fieldsOf(terminal, "terminal", ["rows", "columns"]);
  return {
    command: words,
    env: variablesOf(env),
    directory: directory === undefined ? undefined : pathOf(directory, "directory"),
    terminal: size && sizeOf(size.rows, size.columns),
    binds: listOf(binds, "binds", BINDS_MAX).map(bindOf),
  };
}

export function sizeOf(rows: unknown, columns: unknown): { rows: number; columns: number } {
  const fits = (count: unknown): count is number =>
    typeof count === "number" && Number.isInteger(count) && count >= 0 && count <= SIZE_MAX;
  if (fits(rows) && fits(columns)) return { rows, columns };
  throw invalid(`A terminal's rows and columns must be whole numbers up to ${SIZE_MAX}`);
}

function bindOf(value: unknown): JobBind {
  const { ticket, path, volume, target, readOnly = false } = fieldsOf(value, "A bind", [
    "ticket",
    "path",
    "volume",
    "target",
    "readOnly",
  ]);
  if (typeof readOnly !== "boolean") throw invalid("readOnly must be true or false");
  const place = { target: pathOf(target, "A bind's target"), readOnly };
  if (typeof ticket === "string" && /^[0-9a-f]{32}$/.test(ticket)) return { ...place, ticket };
  if (ticket !== undefined) throw invalid("A ticket has 32 hexadecimal digits");
  if (volume !== undefined && !(typeof volume === "string" && /^[!-~]{1,100}$/.test(volume))) {
    throw invalid("A bind's volume must be the id that /mesh/status.json gives");
  }
  return { ...place, path: pathOf(path, "A bind's path"), volume };
}

function variablesOf(value: unknown): Record<string, string> {
  const entries = Object.entries(fieldsOf(value, "env"));
  listOf(entries, "env", VARIABLES_MAX);
  return Object.fromEntries(entries.map(([name, text]) => {
    if (!/^[^=\0]+$/.test(name)) throw invalid(`${quoted(name)} is no name of a variable`);
    return [name, textOf(text, `The variable ${quoted(name)}`)];
  }));
}

function fieldsOf(value: unknown, what: string, known?: readonly string[]): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw invalid(`${what} must be an object`);
  }
  const other = known && Object.keys(value).find((name) => !known.includes(name));
  if (other !== undefined) throw invalid(`${what} has ${quoted(other)}; known are ${known!.join(", ")}`);
  return value as Fields;
}

function listOf(value: unknown, what: string, max: number): readonly unknown[] {
  if (!Array.isArray(value)) throw invalid(`${what} must be a list`);
  if (value.length > max) throw invalid(`${what} has ${value.length} items; the limit is ${max}`);
  return value;
}

function textOf(value: unknown, what: string): string {
  if (typeof value === "string" && !value.includes("\0")) return value;
  throw invalid(`${what} must be a text without NUL`);
}

function pathOf(value: unknown, what: string): string {
  const path = textOf(value, what);
  if (path.length <= PATH_CHARS_MAX && /^(\/|(\/(?!\.\.?(\/|$))[^/]+)+)$/.test(path)) return path;
  throw invalid(
    `${what} is ${
      quoted(path)
    }: write an absolute path without . and .., of at most ${PATH_CHARS_MAX} characters`,
  );
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 100));
}

function invalid(message: string): NineError {
  return new NineError("EINVAL", message);
}
