import type { Command } from "../base/command_line/command.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { readSecret } from "../base/terminal/read_secret.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { whereWords } from "../../services/jobs/where_words.ts";

/** With its escapes, it must fit a line of a control file. */
const SECRET_BYTES_MAX = 6000;
const TOO_LONG = `A secret has at most ${SECRET_BYTES_MAX} bytes: grant a file with --read instead`;

export function defineSecret(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the secret's name")
    .option("--rm", "delete the secret")
    .option(...DRY_RUN)
    .details(`
The value is read from the standard input, without its last newline. On a terminal it is not shown. It is kept in the node's
data directory, not in lux9.yaml. A server that is granted the secret gets the value at its next start, and the command names those
that still run with the old value.

Examples:
  lux9 server secret token < token.txt
  lux9 server add feeds ./feeds.ts --secret token
  lux9 server secret --rm token`)
    .action(store);
}

async function store(name: string, { rm, ...options }: ConnectOptions & { rm?: boolean }): Promise<void> {
  await using tree = await connectToNode(options);
  if (options.dryRun) {
    const { isStored } = await askServers<{ isStored: boolean }>(tree, ["check-secret", name]);
    if (rm && !isStored) refuse(`There is no secret ${name}`);
    return would([`${rm ? "delete" : isStored ? "replace" : "store"} the secret ${name}`]);
  }
  const value = rm
    ? null
    : await readSecret({ prompt: "Value: ", bytesMax: SECRET_BYTES_MAX, tooLong: TOO_LONG });
  if (value === "") throw new Exit("usage", "The secret is empty: give it on the standard input");
  const { running, granted } = await askServers<{ running: string[]; granted: string[] }>(tree, [
    "secret",
    name,
    JSON.stringify(value),
  ]);
  print(visible(`${rm ? "Deleted" : "Stored"} the secret ${name}`));
  const lux9 = (words: string) => `lux9 server ${words}${whereWords(options)}`;
  for (const server of rm ? granted : running) {
    const advice = rm
      ? `${server} cannot start again until you run ${lux9(`set ${server} --rm --secret ${name}`)}`
      : `${server} has the old value until you run ${lux9(`restart ${server}`)}`;
    print(visible(advice));
  }
}
