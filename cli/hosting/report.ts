import { askServers, type ServerRow } from "../../faces/client/control/mod.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { noteExposed } from "./note_exposed.ts";

export interface Options extends ConnectOptions {
  readonly json?: boolean;
}

/** Gives a command to the node, and prints the state of the server afterwards. */
export async function commandServer(words: readonly string[], options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const row = await askServers(tree, words);
  if (row.warning) warn(visible(row.warning));
  if (words[0] === "add") await noteExposed(tree, row);
  if (options.json) printJson(row);
  else print(visible(sentenceOf(row, words[0])));
}

function sentenceOf({ name, at, pid }: ServerRow, verb: string): string {
  const path = at ?? `/srv/${name}`;
  if (verb === "stop") return `Stopped ${name}`;
  return pid === null
    ? `${name} is at ${path}, and starts at its first use`
    : `${name} is running at ${path}`;
}
