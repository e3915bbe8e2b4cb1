import { posix, resolve } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { earlierExportWarnings } from "./earlier_exports.ts";
import { printAnswer, summaryOf } from "./print_answer.ts";
import { request } from "./request.ts";
import { Exit } from "../base/exit.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../base/connect.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import type { Answer } from "../../services/configuration/requests.ts";

interface Options extends ConnectAndJsonOptions {
  readonly allow?: string[];
  readonly write?: boolean;
  readonly compute?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<folder>", "a folder of the node's machine")
    .argument("<path>", "where it appears in the tree")
    .option(
      "--allow <node>",
      "this node of the mesh may read it; can be given several times",
      (node: string, earlier: string[] = []) => [...earlier, node],
    )
    .option("--write", "with --allow: it may change files too")
    .option("--compute", "with --allow: it may run translators here, as the outputs of recipes need")
    .option("--json", "as JSON")
    .details(`
Mounts the folder now, and adds it to "mounts" in lux9.yaml. lux9 rollback
undoes that; later, remove its line from lux9.yaml and run lux9 apply.
--allow also does what lux9 mesh allow does, and lux9 mesh deny takes that back.

Examples:
  lux9 serve ~/photos /photos
  lux9 serve . /project
  lux9 serve ~/project /project --allow beta --write
  lux9 mount alpha:/project ~/project                   on beta`)
    .action(serve);
}

async function serve(
  folder: string,
  path: string,
  { json, allow, write, compute, ...where }: Options,
): Promise<void> {
  if (folder === "" || !path.startsWith("/")) {
    throw new Exit(
      "usage",
      "Give a folder, and then an absolute path in the tree: lux9 serve ~/photos /photos",
    );
  }
  if (write && !allow) throw new Exit("usage", "--write needs --allow NODE: your own node may always write");
  if (compute && !allow) {
    throw new Exit("usage", "--compute needs --allow NODE: your own node may always compute");
  }
  const mount = () => mountFolder(resolve(withUserFolder(folder)), path, allow ?? [], where);
  if (allow) {
    const { serveToNodes } = await import("./serve_to_nodes.ts");
    return await serveToNodes(
      mount,
      { path: posix.resolve(path), nodes: allow, write, compute, json },
      where,
    );
  }
  const answer = await mount();
  printAnswer(answer, json, summaryOf(answer));
}

async function mountFolder(
  folder: string,
  path: string,
  allowed: readonly string[],
  where: ConnectOptions,
): Promise<Answer> {
  const wasTaken = await isInTree(path, where);
  const answer = await request(where, ["serve", folder, path]);
  if (answer.changes.length === 0) return answer;
  const warnings = [...answer.warnings];
  if (wasTaken) {
    warnings.push(
      `The folder hides what the tree had at ${path}. To undo that, remove its line from lux9.yaml, and run lux9 apply${
        whereWords(where)
      }`,
    );
  }
  warnings.push(...await earlierExportWarnings(posix.resolve(path), allowed, where));
  return { ...answer, warnings };
}

async function isInTree(path: string, where: ConnectOptions): Promise<boolean> {
  try {
    await using tree = await connectToNode(where);
    await tree.stat(path);
    return true;
  } catch {
    // The command also works without a node, and the request reports any other problem.
    return false;
  }
}
