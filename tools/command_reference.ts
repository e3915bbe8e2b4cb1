/** Writes the reference of commands from their help. */
import type { Command } from "../cli/command_line/command.ts";
import { COMMANDS } from "../cli/commands.ts";
import { rootCommand } from "../cli/dispatch.ts";
import { exitsText } from "../cli/exit.ts";
import { FLAG_RULES, TOPICS } from "../cli/help/help.ts";

export const PAGE: URL = new URL("../docs/reference/commands.md", import.meta.url);
const COMMON = ["--home", "--addr", "--aname"];

export async function commandReference(): Promise<string> {
  const { commands } = await rootCommand(() => true);
  return [
    "# Commands",
    "Made from the help by `./lux9 task commands`. `lux9 help COMMAND` explains the options and has examples.",
    FLAG_RULES,
    exitsText(),
    ...TOPICS.flatMap((topic) => [
      `## ${topic[0].toUpperCase()}${topic.slice(1)}`,
      commands.filter((_, i) => COMMANDS[i].group === topic).flatMap((one) => linesOf(one, [])).join("\n"),
    ]),
  ].join("\n\n") + "\n";
}

function linesOf(command: Command, above: readonly string[]): string[] {
  const names = [...above, command.name()];
  if (command.commands.length > 0) return command.commands.flatMap((inner) => linesOf(inner, names));
  const operands = command.registeredArguments.map((one) => {
    const word = one.name().toUpperCase() + (one.variadic ? "…" : "");
    return one.required ? word : `[${word}]`;
  });
  const flags = command.options.filter(({ hidden }) => !hidden).map(({ long, short }) => long ?? short!)
    .filter((flag) => !COMMON.includes(flag)).join(" ");
  const summary = command.summary() || command.description();
  return [`- \`${[...names, ...operands].join(" ")}\`: ${summary}${flags && ` (\`${flags}\`)`}`];
}

if (import.meta.main) await Deno.writeTextFile(PAGE, await commandReference());
