/**
 * Parses the usual command lines of short commands without commander, which takes longer to load than they take to run
 * (docs/design/command-line.md#start-time). Every other line goes to commander: help, mistakes, `--flag=value`, repeated options.
 */
import type { Command } from "./command.ts";
import { commandNamed, type CommandShape, usualArguments } from "./arguments.ts";
import { COMMANDS } from "../../commands.ts";

/** Their `define` uses only the methods of `Definition`. plain_call_test.ts compares each with commander. */
export const PLAIN_COMMANDS = [
  "cat",
  "put",
  "get",
  "ls",
  "stat",
  "tail",
  "rm",
  "mkdir",
  "status",
  "cpu",
  "search",
];

type Action = (...args: unknown[]) => unknown;

/** A command's action, and the arguments that commander would call it with. */
export interface PlainCall {
  readonly name: string;
  readonly action: Action;
  readonly operands: readonly unknown[];
  readonly options: Readonly<Record<string, unknown>>;
}

/** Undefined where the line is left to commander. */
export async function plainCall(typed: readonly string[]): Promise<PlainCall | undefined> {
  const name = commandNamed(typed);
  if (name === undefined || !PLAIN_COMMANDS.includes(name)) return undefined;
  const definition = new Definition(name);
  (await COMMANDS.find((row) => row.name === name)!.load()).define(definition as unknown as Command);
  const [first, ...words] = usualArguments(typed, new Definition("lux9", [definition]));
  return first === name ? definition.parse(words) : undefined;
}

/** Stands in for commander's `Command`, and records what `define` declares. */
class Definition implements CommandShape {
  readonly options: { short?: string; long?: string; required: boolean; key: string; isParsed: boolean }[] =
    [];
  readonly #defaults: Record<string, unknown> = {};
  readonly #operands: { syntax: string; preset: unknown }[] = [];
  #action: Action | undefined;

  constructor(readonly ownName: string, readonly commands: readonly CommandShape[] = []) {}

  name = (): string => this.ownName;
  aliases = (): string[] => [];
  details = (): this => this;
  description = (): this => this;
  usage = (): this => this;

  /** `flags` is as `-n, --lines <count>`. */
  option(flags: string, _help: string, preset?: unknown): this {
    const [, short, long, value] = /^(-\w)?(?:, )?(--[\w-]+)?( <[\w:]+>)?$/.exec(flags)!;
    const key = (long ?? short).replace(/^(--no-|--?)/, "").replace(
      /-(\w)/g,
      (_, first) => first.toUpperCase(),
    );
    const isParsed = typeof preset === "function";
    this.options.push({ short, long, required: value !== undefined, key, isParsed });
    if (isParsed) return this;
    if (long?.startsWith("--no-")) preset ??= true;
    if (preset !== undefined) this.#defaults[key] = preset;
    return this;
  }

  /** `syntax` is as `<path>`, `[path]` or `<path...>`. */
  argument(syntax: string, _help: string, preset?: unknown): this {
    this.#operands.push({ syntax, preset });
    return this;
  }

  action(action: Action): this {
    this.#action = action;
    return this;
  }

  parse(words: string[]): PlainCall | undefined {
    const options = { ...this.#defaults };
    const given: string[] = [];
    const seen = new Set<string>();
    for (let at = 0; at < words.length; at++) {
      if (words[at] === "--") {
        given.push(...words.slice(at + 1));
        break;
      }
      if (words[at] === "-" || !words[at].startsWith("-")) {
        given.push(words[at]);
        continue;
      }
      const option = this.options.find(({ short, long }) => words[at] === short || words[at] === long);
      if (!option || option.isParsed || seen.has(option.key)) return undefined;
      seen.add(option.key);
      if (option.required && (++at === words.length || words[at].startsWith("-"))) return undefined;
      options[option.key] = option.required ? words[at] : !option.long?.startsWith("--no-");
    }
    const operands: unknown[] = [];
    for (const { syntax, preset } of this.#operands) {
      const isList = syntax.includes("...");
      if (given.length > 0) operands.push(isList ? given.splice(0) : given.shift());
      else if (syntax.startsWith("<")) return undefined;
      else operands.push(preset ?? (isList ? [] : undefined));
    }
    return given.length > 0 ? undefined : { name: this.ownName, action: this.#action!, operands, options };
  }
}
