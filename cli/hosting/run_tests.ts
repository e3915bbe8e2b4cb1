import type { Command } from "../command_line/command.ts";
import { NineError, resolvePath } from "../../os/mod.ts";
import { testCommand } from "../../sdk/launch/mod.ts";
import { Exit } from "../exit.ts";
import { progress } from "../terminal/mod.ts";

export function defineTest(command: Command): void {
  command
    .argument("[folder]", "the server's folder", ".")
    .option("--filter <text>", "run only the tests with this in their names")
    .option("--no-check", "do not check types")
    .details(`
Runs deno test on the folder's *_test.ts, with the Deno that comes with Lux9. It needs no node. Unlike a server, tests are not
confined. Compiled code and packages are kept in .lux9 in the folder.

Examples:
  lux9 server test weather
  lux9 server test --no-check --filter greeting`)
    .action(test);
}

async function test(folder: string, { filter, check }: { filter?: string; check: boolean }): Promise<void> {
  if (!await Deno.stat(folder).then(({ isDirectory }) => isDirectory, () => false)) {
    throw new NineError("ENOTDIR", `${folder} is not a folder: lux9 server new makes one with a test`);
  }
  const cache = resolvePath(`${folder}/.lux9`);
  await Deno.mkdir(cache, { recursive: true });
  await Deno.writeTextFile(`${cache}/.gitignore`, "*\n");
  progress.end();
  const flags = ["--ignore=.lux9", ...filter ? [`--filter=${filter}`] : [], ...check ? [] : ["--no-check"]];
  const { success } = await testCommand(folder, cache, flags).spawn().status;
  if (!success) throw new Exit("failed", "");
}
