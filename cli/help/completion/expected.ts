import type { Option } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { usualArguments } from "../../base/command_line/arguments.ts";
import type { ConnectOptions } from "../../base/connect.ts";

/** Names that only the node knows. */
export type Kind = "paths" | "volumes" | "shares" | "snapshots" | "nodes" | "servers";

/** The candidates for the word at the cursor. */
export interface Expected {
  /** Commands, options or choices. A tab and a description may follow each. */
  readonly words?: readonly string[];
  readonly kind?: Kind;
  /** Files of this machine, where nothing else fits. */
  readonly files?: boolean;
}

export interface Context {
  readonly where: ConnectOptions;
  /** The command's arguments before the cursor. */
  readonly operands: readonly string[];
}

/** Keyed by `COMMAND NAME`, where NAME is an argument's name in the help, or an option's flag. The first match counts. */
const VALUES: readonly (readonly [RegExp, Expected])[] = [
  [/^mount --with$/, { words: ["fuse", "9pfuse", "v9fs"] }],
  [/^share volume$/, { kind: "volumes", files: true }],
  [/ (server|--needs)$/, { kind: "servers" }],
  [/^server \w+ --open-to$/, { words: ["peers", "translators"] }],
  [/^server \w+ --(read|write)-tree$/, { kind: "paths" }],
  [/^server \w+ (name|--secret)$/, {}],
  [/^subscribe volume$/, { kind: "shares" }],
  [/^(volume (create|clone)|snapshot create) name$/, {}],
  [/ (--)?volume$|^volume \w+ name$/, { kind: "volumes" }],
  [/^snapshot \w+ (name|a|b)$| --snapshot$/, { kind: "snapshots" }],
  [/ (node|--replace)$|^share --with$/, { kind: "nodes" }],
  [/ (path|old|new|old-or-new|--at|--aname)$/, { kind: "paths" }],
];

/** `typed` are the words between `lux9` and `word`, which the cursor is in. */
export function expectedAfter(program: Command, typed: readonly string[], word: string): Expected & Context {
  const isHelp = typed[0] === "help";
  const where: Record<string, string> = {};
  const operands: string[] = [];
  const names: string[] = [];
  let command = program;
  let waiting: Option | undefined;
  let takesOptions = true;
  const usual = usualArguments(isHelp ? typed.slice(1) : typed, program);
  // A bare group gets its command that lists, but here the command is still to be typed.
  for (const one of usual.filter((one) => typed.includes(one) || !/^(ls|list|status)$/.test(one))) {
    const inner = command.commands.find((inner) => [inner.name(), ...inner.aliases()].includes(one));
    if (waiting) {
      where[waiting.name()] = one;
      waiting = undefined;
    } else if (one === "--") takesOptions = false;
    else if (takesOptions && /^-./.test(one)) {
      const [flag, value] = one.split(/=(.*)/s);
      const option = command.options.find(({ short, long }) => flag === short || flag === long);
      if (option && value !== undefined) where[option.name()] = value;
      else if (option?.required) waiting = option;
    } else if (inner) {
      command = inner;
      names.push(inner.name());
    } else operands.push(one);
  }
  return { ...expected(), where, operands };

  function expected(): Expected {
    if (typed.at(-1) === "--home") return { files: true };
    if (waiting) return valueOf(waiting.long, waiting.argChoices);
    const help = command.createHelp();
    if (takesOptions && word.startsWith("-")) {
      const words = help.visibleOptions(command).flatMap(({ short, long, description }) =>
        [short, long].filter(Boolean).map((flag) => `${flag}\t${description}`)
      );
      return { words };
    }
    if (isHelp || command.commands.length > 0) {
      return {
        words: help.visibleCommands(command).map((one) =>
          `${one.name()}\t${help.subcommandDescription(one)}`
        ),
      };
    }
    // Their sources are on one side and their target on the other, and any later word may be the target.
    if (names[0] === "put" && operands.length === 0) return { files: true };
    if ((names[0] === "put" || names[0] === "get") && operands.length > 0) {
      const mayBePath = word.startsWith("/") || word === "" && names[0] === "put";
      return { kind: mayBePath ? "paths" : undefined, files: true };
    }
    const all = command.registeredArguments;
    const argument = all[operands.length] ?? all.find(({ variadic }) => variadic);
    return argument ? valueOf(argument.name(), argument.argChoices) : {};
  }

  function valueOf(name: string | undefined, choices: readonly string[] | undefined): Expected {
    if (choices) return { words: choices };
    return VALUES.find(([pattern]) => pattern.test([...names, name].join(" ")))?.[1] ?? { files: true };
  }
}
