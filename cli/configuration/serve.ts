import { resolve } from "node:path";
import type { Command } from "../command_line/command.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { printAnswer, summaryOf } from "./print_answer.ts";
import { request } from "./request.ts";
import { Exit } from "../exit.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../connect.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<folder>", "a folder of the node's machine")
    .argument("<path>", "where it appears in the tree")
    .option("--json", "as JSON")
    .details(`
Mounts the folder now, and adds it to "mounts" in lux9.yaml. lux9 rollback
undoes that; later, remove its line from lux9.yaml and run lux9 apply.

Examples:
  lux9 serve ~/photos /photos
  lux9 serve . /project`)
    .action(serve);
}

async function serve(
  folder: string,
  path: string,
  { json, ...options }: ConnectAndJsonOptions,
): Promise<void> {
  if (folder === "" || !path.startsWith("/")) {
    throw new Exit(
      "usage",
      "Give a folder, and then an absolute path in the tree: lux9 serve ~/photos /photos",
    );
  }
  const answer = await request(options, ["serve", resolve(withUserFolder(folder)), path]);
  printAnswer(answer, json, summaryOf(answer));
}
