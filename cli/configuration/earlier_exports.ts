import { isWithin } from "../../os/mod.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import type { AllowedNode } from "../../services/mesh/mod.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { shellWord, visible } from "../base/output.ts";

/**
 * Names the nodes that can use a folder which was just served at `path`. An export may be of a directory above
 * it, or have been made ahead of it. The exports of `path` to the nodes in `replaced` are about to be replaced.
 */
export async function earlierExportWarnings(
  path: string,
  replaced: readonly string[],
  where: ConnectOptions,
): Promise<string[]> {
  const warnings: string[] = [];
  for (const { node, paths } of await allowedNodes(where)) {
    for (const { path: exported, write } of paths) {
      if (exported === path && replaced.includes(node)) continue;
      if (!isWithin(path, exported) && !isWithin(exported, path)) continue;
      const shared = isWithin(path, exported) ? path : exported;
      warnings.push(visible(
        `${node} may ${
          write ? "read and change" : "read"
        } ${shared}, because ${exported} was already exported to it. ` +
          `To end that: lux9 mesh deny ${shellWord(node)} ${shellWord(exported)}${whereWords(where)}`,
      ));
    }
  }
  return warnings;
}

async function allowedNodes(where: ConnectOptions): Promise<AllowedNode[]> {
  try {
    await using tree = await connectToNode(where);
    return JSON.parse(await tree.readText("/mesh/allowed.json"));
  } catch {
    // The command also works without a node, and without a mesh.
    return [];
  }
}
