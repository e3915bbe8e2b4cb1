import type { Command } from "commander";
import { type CommandRow, COMMANDS } from "./commands.ts";
import { exitsText } from "./exit.ts";
import { HelpfulCommand, progress } from "./terminal/mod.ts";
import { VERSION } from "./version.ts";

/** The program with all its commands; those named in `whole` have their options and actions, the others a line. */
export async function buildProgram(whole: (row: CommandRow) => boolean): Promise<Command> {
  const program = new HelpfulCommand("lux9")
    .description("Everything is a file, every file is a function: a node that serves one tree over 9P")
    .version(VERSION, "-V, --version", "print the version")
    .exitOverride()
    .showSuggestionAfterError()
    .hook("preAction", (_, command) => {
      // JSON is read by programs, which need no progress line.
      if (!command.opts().json) progress.begin(nameOf(command));
    })
    .addHelpText(
      "after",
      `\nlux9 help COMMAND shows a command's options and examples.\n${exitsText()}`,
    );
  for (const row of COMMANDS) {
    const command = program.command(row.name).summary(row.summary).description(sentence(row.summary));
    command.helpGroup(`${row.group}:`);
    if (!whole(row)) continue;
    const { define } = await row.load();
    define(command);
  }
  // Joins the last group, where commander would give it a heading of its own.
  return program.commandsGroup(`${COMMANDS.at(-1)!.group}:`).helpCommand(true);
}

/** `volume gc` */
function nameOf(command: Command): string {
  const { parent } = command;
  return parent?.parent ? `${nameOf(parent)} ${command.name()}` : command.name();
}

function sentence(summary: string): string {
  return summary[0].toUpperCase() + summary.slice(1);
}
