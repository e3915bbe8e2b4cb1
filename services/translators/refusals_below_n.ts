/** The errors for an output below `/n/NODE` that this node cannot compute. ENOENT would say that a listed file is not there. */
import { posix } from "node:path";
import { shellWord } from "../../lib/text/shell_word.ts";
import { isWithin, NineError } from "../../os/mod.ts";

/** `self` is this node's name in the mesh. Undefined for an output of this node. */
export function moduleRefusal(output: string, module: string, self: string): NineError | undefined {
  const there = onNode(output);
  return there && new NineError(
    "EACCES",
    `There is no translator ${module} on this node, and ${there.node} does not compute for it. Install the translator here, ` +
      `or run on ${there.node}: ${allowCommand(self, posix.dirname(there.path))} --compute`,
  );
}

/** For an input's folder that is missing here. Undefined if that lies beside or below the recipe, and so is exported too. */
export function inputRefusal(recipe: string, folder: string, self: string): NineError | undefined {
  const there = onNode(folder);
  if (!there || there.node !== onNode(recipe)?.node || isWithin(folder, posix.dirname(recipe))) {
    return undefined;
  }
  return new NineError(
    "EACCES",
    `The recipe reads from ${there.path}, which ${there.node} does not show to this node. ` +
      `If it exists, run on ${there.node}: ${allowCommand(self, there.path)}`,
  );
}

function onNode(here: string): { node: string; path: string } | undefined {
  const [, node, path] = /^\/n\/([^/]+)(\/.*)$/s.exec(here) ?? [];
  return node === undefined ? undefined : { node, path };
}

function allowCommand(self: string, path: string): string {
  return `lux9 mesh allow ${shellWord(self)} ${shellWord(path)}`;
}
