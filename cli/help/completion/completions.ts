import { Argument, Option } from "commander";
import type { Command } from "../../base/command_line/command.ts";
import { complete } from "./complete.ts";
import { SCRIPTS, type Shell, SHELLS } from "./script.ts";
import { print } from "../../base/output.ts";

export function define(command: Command): void {
  command
    .addArgument(new Argument("<shell>", "the shell").choices([...SHELLS]))
    .addOption(new Option("--line <text>", "for the script: the line up to the cursor").hideHelp())
    .addOption(new Option("--word <text>", "for the script: the end of it that bash replaces").hideHelp())
    .details(`
It completes commands and options, and asks the node for paths of the tree and
for names of volumes, snapshots and nodes.

Examples:
  lux9 completions bash > ~/.local/share/bash-completion/completions/lux9
  lux9 completions zsh > ~/.zfunc/_lux9   with fpath+=~/.zfunc before compinit
  lux9 completions fish > ~/.config/fish/completions/lux9.fish`)
    .action(async (shell: Shell, { line, word = "" }: { line?: string; word?: string }) => {
      const lines = line === undefined ? [SCRIPTS[shell]] : await complete(shell, line, word);
      if (lines.length > 0) print(lines.join("\n"));
    });
}
