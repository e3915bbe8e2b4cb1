import { Qt, type Tree } from "../../../9p/client_only.ts";
import { ignoreErrno, isWithin, reasonOf } from "../../../os/mod.ts";
import { outputName } from "../../../servers/computed/mod.ts";
import { visible, warn } from "../../base/output.ts";
import { addSources, type Computed, type Sources } from "./sources.ts";
import { LIKELY_CONTROL_PATHS, unsearchedPaths } from "../../../faces/client/files/mod.ts";

/** The outputs of all recipes in a directory and below it, and their computed inputs. Directories at `first` go first. */
export async function findRecipes(tree: Tree, top: string, first: string): Promise<Computed> {
  const computed: Computed = new Map();
  const skipped = top === "/" ? await unsearchedPaths(tree, LIKELY_CONTROL_PATHS) : [];
  // A directory that is mounted twice is searched once.
  const seen = new Set<string>();
  async function search(dir: string): Promise<void> {
    const entries = await Array.fromAsync(tree.list(dir));
    const pathOf = (name: string) => `${dir === "/" ? "" : dir}/${name}`;
    for (const { name, qid } of entries) {
      const output = qid.type & Qt.DIR ? undefined : outputName(name);
      if (output === undefined) continue;
      await ignoreErrno(["ENOENT"], addSources(tree, pathOf(output), computed)).catch(skip(pathOf(name)));
    }
    const rank = ({ name }: { name: string }) => isWithin(first, pathOf(name)) ? 0 : 1;
    for (const { name, qid } of entries.sort((a, b) => rank(a) - rank(b))) {
      const path = pathOf(name);
      if (!(qid.type & Qt.DIR) || computed.has(path) || skipped.includes(path) || seen.has(`${qid.path}`)) {
        continue;
      }
      seen.add(`${qid.path}`);
      await search(path).catch(skip(path));
    }
  }
  await search(top);
  return computed;
}

function skip(path: string): (thrown: unknown) => void {
  return (thrown) => warn(`${visible(path)} was not searched: ${reasonOf(thrown)}`);
}

/**
 * For the file at `path` and for each computed file that changes with it: the files that are made from it directly. `path`
 * may also be a directory, a recipe, or a module's folder.
 */
export function dependentsOf(
  computed: Computed,
  path: string,
  id: string | undefined,
): Map<string, string[]> {
  const uses = ({ recipe, modules, inputs }: Sources) =>
    recipe !== undefined && isWithin(recipe, path) ||
    inputs.some((input) => input.id === id || isWithin(input.path, path)) ||
    modules.some(({ name }) =>
      ["/translators", "/translators/built-in"].some((top) => isWithin(path, `${top}/${name}`))
    );
  const paths = [...computed.keys()].sort();
  const readers = new Map<string, Set<string>>();
  for (const output of paths) {
    for (const input of computed.get(output)!.inputs) {
      if (input.computed) readers.getOrInsertComputed(input.path, () => new Set()).add(output);
    }
  }
  const found = new Map([[path, paths.filter((output) => output !== path && uses(computed.get(output)!))]]);
  // The iterator also visits the entries that are added meanwhile.
  for (const outputs of found.values()) {
    for (const output of outputs) if (!found.has(output)) found.set(output, [...readers.get(output) ?? []]);
  }
  return found;
}
