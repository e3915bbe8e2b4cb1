import { type Command as Commander, CommanderError } from "commander";
import { commandNamed, usualArguments } from "./base/command_line/arguments.ts";
import { type CommandRow, COMMANDS } from "./commands.ts";
import { Exit, EXITS } from "./base/exit.ts";
import { Command } from "./base/command_line/command.ts";
import { progress } from "./base/terminal/mod.ts";
import { guessText, helpText, SHORT_HELP } from "./help/help.ts";
import { watchShares } from "./base/hung_shares/watch_shares.ts";
import { print } from "./base/output.ts";
import { VERSION } from "./version.ts";
import { subcommand } from "./base/command_line/subcommands.ts";
import { configureWeb } from "../lib/io/http_client.ts";

const loadWebSettings = (): Promise<typeof import("./configuration/web_settings.ts")> =>
  import(import.meta.resolve("./configuration/web_settings.ts"));

/** Parses the command line with commander, runs the command, and returns the exit code. Throws the command's errors. */
export async function dispatch(typed: readonly string[]): Promise<number> {
  const named = commandNamed(typed);
  if (named !== undefined && !COMMANDS.some(({ name }) => name === named)) {
    const { runExternal }: typeof import("./base/command_line/external.ts") = await import(
      import.meta.resolve("./base/command_line/external.ts")
    );
    const code = await runExternal(named, typed);
    if (code !== undefined) return code;
  }
  const root = await rootCommand(({ name }) => name === named);
  const args = usualArguments(typed, root);
  const help = helpText(args);
  if (help !== undefined) {
    print(help);
    return EXITS.done.code;
  }
  const guess = guessText(named);
  if (guess !== undefined) throw new Exit("usage", guess);
  if (args.length === 0) {
    root.outputHelp();
    return EXITS.usage.code;
  }
  try {
    await root.parseAsync(args, { from: "user" });
    return EXITS.done.code;
  } catch (thrown) {
    if (!(thrown instanceof CommanderError)) throw thrown;
    // Commander has printed the mistake. It also throws after printing the help or the version.
    return thrown.exitCode === 0 ? EXITS.done.code : EXITS.usage.code;
  }
}

/** The command `lux9` with all commands below it; those named in `whole` have their options and actions, the others a line. */
export async function rootCommand(whole: (row: CommandRow) => boolean): Promise<Command> {
  const root = new Command("lux9")
    .description("Everything is a file, every file is a function: a node that serves one tree over 9P")
    .version(VERSION, "-V, --version", "print the version")
    .exitOverride()
    .showSuggestionAfterError()
    .hook("preAction", (_, command) => {
      // JSON is read by programs, which need no progress line.
      if (!command.opts().json) progress.begin(nameOf(command));
      watchShares(nameOf(command), { words: Deno.args });
      configureWeb(async () => (await loadWebSettings()).webSettingsIn(command.opts().home));
    });
  root.helpInformation = () => SHORT_HELP;
  for (const row of COMMANDS) {
    const command = subcommand(root, row.name, row.summary);
    if (!whole(row)) continue;
    const { define } = await row.load();
    define(command);
  }
  return root.helpCommand(true);
}

/** `volume gc` */
function nameOf(command: Commander): string {
  const { parent } = command;
  return parent?.parent ? `${nameOf(parent)} ${command.name()}` : command.name();
}
