/**
 * `lux9 explain --graph` and `--dependents`: which files are made from which.
 *
 * @module
 */
import type { Tree } from "../../../9p/client_only.ts";
import { onPath } from "../../base/on_path.ts";
import { print, printJson, printLines, visible } from "../../base/output.ts";
import { dependentsOf, findRecipes } from "./dependents.ts";
import { dependentGraph, sourceGraph } from "./graph.ts";
import { addSources, type Computed } from "./sources.ts";
import { graphSvg } from "./svg.ts";
import { graphLines } from "./text.ts";

export type Form = "list" | "text" | "svg" | "json";

export async function printSources(tree: Tree, path: string, form: Form): Promise<void> {
  const computed: Computed = new Map();
  await onPath(path, () => addSources(tree, path, computed));
  if (form === "json") {
    return printJson({ path, computed: [...computed].map(([path, sources]) => ({ path, ...sources })) });
  }
  const root = sourceGraph(computed, path);
  if (form === "svg") print(graphSvg(root, "to root"));
  else printLines(graphLines(root));
}

/** Searches the recipes below `top`. */
export async function printDependents(tree: Tree, path: string, top: string, form: Form): Promise<void> {
  const { qid } = await onPath(path, () => tree.stat(path, { follow: true }));
  const computed = await findRecipes(tree, top, path);
  const dependents = dependentsOf(computed, path, `${qid.path}`);
  // Paths below /x and members of trees are only the way from one recipe to another.
  const isOutput = (one: string) => one !== path && computed.get(one)?.recipe === `${one}.fn`;
  const outputs = [...dependents.keys()].filter(isOutput).sort();
  if (form === "json") return printJson({ path, dependents: outputs });
  if (form === "list") return printLines(outputs.map(visible));
  const root = dependentGraph(computed, dependents, path);
  if (form === "svg") print(graphSvg(root, "from root"));
  else printLines(graphLines(root));
}
