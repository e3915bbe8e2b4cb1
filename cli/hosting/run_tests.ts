import { resolve } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { exists, NineError, resolvePath, statIfThere } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { interruptible } from "../base/interrupt.ts";
import { print, printBytes, visible, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { runDenoTests } from "../../sdk/launch/mod.ts";
import { linkLibrary } from "./link_library.ts";
import { grantsOf, keyAndValue, more, type SettingFlags, withGrants } from "./setting_flags.ts";

interface TestOptions extends SettingFlags {
  readonly filter?: string;
  readonly check: boolean;
  readonly start: boolean;
  readonly main?: string;
}

export function defineTest(command: Command): void {
  command
    .argument("[folder]", "the server's folder", ".")
    .option("--filter <text>", "run only the tests with this in their names")
    .option("--no-check", "do not check types")
    .option("--no-start", "do not start the server after the tests")
    .option("--main <file>", "the server's module in that folder (default: main.ts)")
    .option("--option <key=value>", "pass a text to the module, in its context's options", more);
  withGrants(command)
    .details(`
Runs deno test on the folder's *_test.ts, which are not confined. Then it starts the server confined, on a temporary node with an
empty tree. Give it the options and grants that it needs to start. A secret has the value "test", unless you write --secret
NAME=VALUE. Compiled code and packages are kept in .lux9 in the folder.

Examples:
  lux9 server test weather
  lux9 server test feeds --connect example.org:443 --secret token
  lux9 server test --no-check --no-start --filter greeting`)
    .action(test);
}

async function test(given: string, options: TestOptions): Promise<void> {
  const { filter, check, start, main } = options;
  const folder = resolvePath(given);
  if (!statIfThere(folder)?.isDirectory) {
    throw new NineError("ENOTDIR", `${given} is not a folder: lux9 server new makes one with a test`);
  }
  await linkLibrary(folder);
  progress.end();
  const flags = ["--ignore=.lux9", ...filter ? [`--filter=${filter}`] : [], ...check ? [] : ["--no-check"]];
  if (!await runDenoTests(folder, `${folder}/.lux9`, flags)) throw new Exit("failed", "");
  if (!start) return;
  if (main !== undefined || exists(`${folder}/main.ts`)) await startConfined(folder, options);
  else warn(visible(`The server was not started, as ${given} has no main.ts: name its module with --main`));
}

async function startConfined(folder: string, options: TestOptions): Promise<void> {
  const { main = "main.ts", option = [], secret = [] } = options;
  const secrets = Object.fromEntries(
    secret.map((text) => text.includes("=") ? keyAndValue(text) : [text, "test"]),
  );
  const entry = {
    module: resolve(folder, main),
    options: Object.fromEntries(option.map(keyAndValue)),
    grants: { ...grantsOf(options), secrets: Object.keys(secrets) },
  };
  const { trialStart }: typeof import("./trial_start.ts") = await import(
    import.meta.resolve("./trial_start.ts")
  );
  const trial = { entry, secrets, downloads: `${folder}/.lux9` };
  const log = await interruptible(() => "Interrupted", (signal) => trialStart(trial, signal));
  if (log === undefined) return print(visible(`${main} starts confined`));
  // The node has escaped the server's text.
  printBytes(new TextEncoder().encode(log));
  throw new Exit(
    "failed",
    visible(
      `${main} does not start confined. If it needs options or grants, pass them as to lux9 server add`,
    ),
  );
}
