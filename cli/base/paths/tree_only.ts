import { Exit } from "../exit.ts";
import { shellWord, visible } from "../output.ts";
import type { ConnectOptions } from "../connect.ts";
import { whereWords } from "../../../services/jobs/where_words.ts";
import { locate } from "./locate.ts";

/** For `rm` and `mv`, which take only paths of the tree: the refusal of each path of this machine, with the path to use. */
export async function machinePathRefusals(
  given: readonly string[],
  options: ConnectOptions,
): Promise<Map<string, Exit>> {
  const refusals = new Map<string, Exit>();
  const { paths, connectOptions } = await locate(given, options, { changes: true, keepsLink: true });
  const node = connectOptions.addr === options.addr ? "" : whereWords(connectOptions);
  for (const [i, path] of given.entries()) {
    if (paths[i] === path) continue;
    const message = `${path}: No such file or directory in the tree. For this machine's file, write ${
      shellWord(paths[i])
    }${node}`;
    refusals.set(path, new Exit("failed", visible(message)));
  }
  return refusals;
}
