import type { Command } from "../base/command_line/command.ts";
import { namesOf, pathOf, type Tree } from "../../9p/client_only.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { isDirectory } from "../base/tree_paths.ts";
import { locate } from "../base/paths/locate.ts";

interface Options extends ConnectOptions {
  parents?: boolean;
  mode?: string;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<path...>", "the directories to make")
    .option("-p, --parents", "make missing parents too; an existing directory is no error")
    .option("-m, --mode <octal>", "permissions (default: 777 less the bits of the umask)")
    .details(`
Examples:
  lux9 mkdir /data/project
  lux9 mkdir -p -m 700 /data/a/b/c`)
    .action(mkdir);
}

async function mkdir(given: string[], options: Options): Promise<void> {
  const { mode: text } = options;
  if (text !== undefined && !/^[0-7]{1,4}$/.test(text)) {
    throw new Exit("usage", `--mode ${text}: write permissions in octal, as 755`);
  }
  const mode = text === undefined ? defaultMode() : parseInt(text, 8);
  const { paths, connectOptions } = await locate(given, options, { changes: true });
  await using tree = await connectToNode(connectOptions);
  for (const path of paths) {
    await onPath(path, () => options.parents ? mkdirs(tree, namesOf(path), mode) : tree.mkdir(path, mode));
  }
}

const defaultMode = () => 0o777 & ~Deno.umask();

async function mkdirs(tree: Tree, names: readonly string[], mode: number): Promise<void> {
  for (let depth = 1; depth <= names.length; depth++) {
    const path = pathOf(names.slice(0, depth));
    try {
      await tree.mkdir(path, depth === names.length ? mode : defaultMode() | 0o300);
    } catch (thrown) {
      const mayBeThere = errnoOf(thrown) === Errno.EEXIST || errnoOf(thrown) === Errno.EACCES ||
        errnoOf(thrown) === Errno.EROFS;
      if (!mayBeThere || !await isDirectory(tree, path)) throw thrown;
    }
  }
}
