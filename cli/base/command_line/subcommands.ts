import type { CommandOptions } from "commander";
import type { Command } from "./command.ts";

export type SubcommandRow = readonly [name: string, summary: string, define: (command: Command) => void];

/** Adds a command below another. Its own help begins with the summary, as a sentence. */
export function subcommand(
  parent: Command,
  name: string,
  summary: string,
  options?: CommandOptions,
): Command {
  if (options?.isDefault) parent.defaultName = name;
  return parent.command(name, options).summary(summary).description(
    summary[0].toUpperCase() + summary.slice(1),
  );
}

export function addSubcommands(parent: Command, rows: readonly SubcommandRow[]): void {
  for (const [name, summary, define] of rows) define(subcommand(parent, name, summary));
}
