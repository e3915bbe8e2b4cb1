import { NAME } from "../manifest/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { split } from "./split.ts";

/** One module of a pipeline with the arguments as they were written: `n=10`, or a bare value. */
export interface Stage {
  readonly name: string;
  readonly args: readonly string[];
  /** The values that stood in quotes, without these, by the index of their argument. The manifest decides which form counts. */
  readonly unquoted?: ReadonlyMap<number, string>;
  /** For arguments from a recipe's `with`, which all have a name: the value of each as YAML reads it. */
  readonly yamlValues?: readonly (string | number | boolean)[];
}

export const STAGES_MAX = 16;
const ARGS_MAX = 64;

/**
 * Reads `NAME[:ARG…][,NAME[:ARG…]]…`, as `gunzip,head:n=10,jq:.[0]`: stages in the order in which bytes go through. A
 * comma or colon within brackets or quotes belongs to its argument; `%2C`, `%3A` and `%2F` stand for those that do not,
 * and for a slash, which a path cannot have. Blanks around a name do not count, nor does the end of a line behind an
 * argument. EINVAL. With `paths`, a name with a slash in it is the path of a module's file, in which the same `%` escapes
 * stand. So is the name of a script, such as `clean.py`.
 */
export function parsePipeline(text: string, { paths = false }: { readonly paths?: boolean } = {}): Stage[] {
  const parts = split(text, ",");
  if (parts.length > STAGES_MAX) {
    throw new NineError("EINVAL", `A pipeline of ${parts.length} stages; the limit is ${STAGES_MAX}`);
  }
  return parts.map((part, i) => {
    // Blanks on both sides of a comma are layout: `grep:a , wc` looks for "a".
    const isSpaced = /^\s/.test(parts[i + 1] ?? "") && !/[:=]$/.test(part.trimEnd());
    const [written, ...args] = split(isSpaced ? part.trimEnd() : withoutLineEnd(part), ":");
    const name = written.trim();
    if (args.length > ARGS_MAX) {
      throw new NineError("EINVAL", `${args.length} arguments for ${name}; the limit is ${ARGS_MAX}`);
    }
    if (paths && /\/|^[\w-]+\.(m?[jt]s|py)$/.test(name)) return stageOf(unescape(name), args);
    if (!NAME.test(name)) {
      throw new NineError(
        "EINVAL",
        `${JSON.stringify(name)} in the pipeline ${JSON.stringify(text)} is not a translator name: ` +
          (name === ""
            ? "there is a comma too many, or a name too few"
            : "use lower-case letters, digits and -") +
          ". Write NAME[:ARG…][,NAME…], and %2C for a comma in an argument",
      );
    }
    return stageOf(name, args);
  });
}

/** `"VALUE"` or `NAME="VALUE"`, with either kind of quotes. */
const QUOTED = /^\s*(?:[a-z][a-z0-9_-]*=)?(["'])((?:\\.|(?!\1)[^\\])*)\1\s*$/s;

/** Quotes are found before escapes are read, so `%22` is always a character. */
function stageOf(name: string, written: readonly string[]): Stage {
  const unquoted = new Map<number, string>();
  for (const [i, arg] of written.entries()) {
    const [, quote, value] = QUOTED.exec(arg) ?? [];
    if (quote) unquoted.set(i, unescape(value.replaceAll(`\\${quote}`, quote)));
  }
  return { name, args: written.map(unescape), ...(unquoted.size > 0 && { unquoted }) };
}

/** Adds a hint to the ENOENT for stage `index` if its name may be the rest of an argument, as in `grep:full, stop`. */
export function withCommaHint(thrown: unknown, stages: readonly Stage[], index: number): unknown {
  if (errnoOf(thrown) !== Errno.ENOENT || !stages[index - 1]?.args.length) return thrown;
  const hint = `If the comma belongs to the argument of ${stages[index - 1].name}, write %2C for it`;
  return new NineError("ENOENT", `${reasonOf(thrown)}. ${hint}`);
}

/** As YAML leaves it behind a text of several lines. Blanks alone may belong to an argument. */
function withoutLineEnd(part: string): string {
  const kept = part.trimEnd();
  return kept + part.slice(kept.length).replace(/(?<![ \t])[ \t]*[\r\n]\s*$/, "");
}

/** The text that `parsePipeline` reads as these stages. */
export function formatPipeline(stages: readonly Stage[]): string {
  return stages.map(({ name, args }) => [name, ...args.map(escape)].join(":")).join(",");
}

const ESCAPED = /[%,:/"'()[\]{}\\\0\r\n]/g;

function escape(arg: string): string {
  return arg.replace(ESCAPED, (char) => "%" + char.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0"));
}

function unescape(arg: string): string {
  try {
    return arg.includes("%") ? decodeURIComponent(arg.replace(/%(?![0-9A-Fa-f]{2})/g, "%25")) : arg;
  } catch {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(arg)} has a % that is not followed by the code of a UTF-8 character`,
    );
  }
}
