import type { Import } from "./imports.ts";

/**
 * The cycles between sibling folders, each as the imports that form it. A folder stands for all files below it, and a cycle may
 * lead through files that lie beside the folders. A folder and its own subfolder may import each other.
 */
export function cyclesBetweenFolders(imports: readonly Import[]): Import[][] {
  const graph = new Map<string, Map<string, Import>>();
  for (const found of imports) {
    if (found.target === undefined || found.target === found.file) continue;
    const [source, target] = siblingsOf(found.file, found.target);
    if (!graph.has(source)) graph.set(source, new Map());
    if (!graph.get(source)!.has(target)) graph.get(source)!.set(target, found);
  }
  const folders = [...graph.keys()].filter((name) => name.endsWith("/")).sort();
  const routes = new Map(folders.map((folder) => [folder, routesFrom(folder, graph)]));
  const cycles = folders.flatMap((one, i) =>
    folders.slice(i + 1).flatMap((other) => {
      const there = routes.get(one)!.get(other);
      const back = routes.get(other)!.get(one);
      return there && back ? [[...there, ...back]] : [];
    })
  );
  // One wrong import can close many cycles, so only the shortest through it is reported.
  const reported = new Set<Import>();
  return cycles.sort((a, b) => a.length - b.length).filter((cycle) => {
    const isNew = !cycle.some((found) => reported.has(found));
    for (const found of cycle) reported.add(found);
    return isNew;
  });
}

/** The entries of the deepest common folder that hold the two files: `a/b/` and `a/c.ts` for `a/b/x.ts` and `a/c.ts`. */
function siblingsOf(source: string, target: string): string[] {
  const paths = [source, target].map((path) => path.split(/(?<=\/)/));
  const depth = paths[0].findIndex((name, i) => name !== paths[1][i]);
  return paths.map((names) => names.slice(0, depth + 1).join(""));
}

/** The shortest chain of imports to each sibling that can be reached. */
function routesFrom(start: string, graph: Map<string, Map<string, Import>>): Map<string, Import[]> {
  const routes = new Map<string, Import[]>([[start, []]]);
  for (const [name, route] of routes) {
    for (const [next, found] of graph.get(name) ?? []) {
      if (!routes.has(next)) routes.set(next, [...route, found]);
    }
  }
  return routes;
}
