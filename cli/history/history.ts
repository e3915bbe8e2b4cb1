import type { Command } from "../base/command_line/command.ts";
import { momentText } from "../base/text/field_text.ts";
import { locate } from "../base/paths/locate.ts";
import { onPath } from "../base/on_path.ts";
import { printJson, printTable, shellWord, visible, warn } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { fullHistoryOf, historyOf, versionsOf } from "../../faces/client/history/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<path>", "a file in a volume, or the path of a removed one; also inside a mount")
    .option("--json", "as JSON")
    .details(`
Examples:
  lux9 history /data/notes.md
  lux9 history ~/tree/data/notes.md
  lux9 cat /data/notes.md@1042        prints the version with that number

It lists the versions of the file and of earlier files with the same path. The path of a removed file works too.
Where the volume has other replicas, each line ends with the node that wrote the version.
A version that is "not kept on this node", as with a thin folder, can be read only if a peer or vault has it.`)
    .action(history);
}

async function history(given: string, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  const { paths: [located], connectOptions } = await locate([given], options, {
    prefersHere: true,
    needsVolume: true,
  });
  // A relative path that is in none of the node's folders starts at the root of the tree.
  const path = located.startsWith("/") ? located : `/${located}`;
  await using tree = await connectToNode(connectOptions);
  const { versions, more } = await onPath(located, () => versionsOf(tree, path)).catch(async (thrown) => {
    const isRefused = errnoOf(thrown) === Errno.EACCES || errnoOf(thrown) === Errno.EPERM;
    if (isRefused || errnoOf(thrown) === Errno.ENOENT) {
      // Only the node's owner gets numbered versions. Others get those of their own files, as in the API.
      const own = await ignoreErrno(
        ["EACCES", "EPERM", "ENOENT", "ENODATA", "EOPNOTSUPP"],
        fullHistoryOf(tree, path),
      );
      if (own?.type === "file") return own;
    }
    if (isRefused) {
      throw new NineError(
        errnoOf(thrown),
        `${
          reasonOf(thrown)
        }. You can list the versions of your own files in volumes: for others, ask the node's owner`,
      );
    }
    const isFolder = errnoOf(thrown) === Errno.ENODATA &&
      (await historyOf(tree, path).catch(() => undefined))?.type === "directory";
    if (!isFolder) throw thrown;
    throw new NineError(
      "ENODATA",
      visible(
        `${path} is a folder, and only files have versions: lux9 restore ${
          shellWord(path)
        } --dry-run lists its removed files`,
      ),
    );
  });
  const rows = versions.map((
    { time, by = "", size = 0, node, isAbsent, ...rest },
  ) => [
    "version" in rest ? String(rest.version) : visible(rest.source),
    momentText(time),
    visible(by),
    bytesText(size),
    ...node === undefined ? [] : [`on ${visible(node)}`],
    ...isAbsent ? ["(not kept on this node)"] : [],
  ]);
  if (json) printJson(versions);
  else printTable(rows, [0, 3]);
  if (more) {
    warn(
      `There are more versions, older than these ${versions.length}: lux9 restore finds them by their time`,
    );
  }
}
