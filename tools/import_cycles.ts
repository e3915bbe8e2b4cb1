import type { Import } from "./imports.ts";

type Graph = Map<string, Map<string, Import>>;

/**
 * The cycles between sibling folders, each as the imports that form it. A folder stands for all files below it, and a cycle may
 * lead through files that lie beside the folders. A folder and its own subfolder may import each other.
 */
export function cyclesBetweenFolders(imports: readonly Import[]): Import[][] {
  const graph = graphOf(imports, siblingsOf);
  const folders = [...graph.keys()].filter((name) => name.endsWith("/")).sort();
  const routes = new Map(folders.map((folder) => [folder, routesFrom(folder, graph)]));
  const cycles = folders.flatMap((one, i) =>
    folders.slice(i + 1).flatMap((other) => {
      const there = routes.get(one)!.get(other);
      const back = routes.get(other)!.get(one);
      return there && back ? [[...there, ...back]] : [];
    })
  );
  return shortestOf(cycles);
}

/** The cycles through the files of a folder and its subfolders, each as the imports that form it. */
export function cyclesBetweenFiles(imports: readonly Import[], folder: string): Import[][] {
  const graph = graphOf(imports, (source, target) => [source, target]);
  const cycles = [...graph].filter(([file]) => file.startsWith(`${folder}/`)).flatMap(([file, targets]) =>
    [...targets].flatMap(([target, found]) => {
      const back = routesFrom(target, graph).get(file);
      return back ? [[found, ...back]] : [];
    })
  );
  return shortestOf(cycles);
}

/** The first import from each node to each other node. `nodesOf` says which two nodes an import connects. */
function graphOf(imports: readonly Import[], nodesOf: (source: string, target: string) => string[]): Graph {
  const graph: Graph = new Map();
  for (const found of imports) {
    if (found.target === undefined || found.target === found.file) continue;
    const [source, target] = nodesOf(found.file, found.target);
    if (!graph.has(source)) graph.set(source, new Map());
    if (!graph.get(source)!.has(target)) graph.get(source)!.set(target, found);
  }
  return graph;
}

/** One wrong import can close many cycles, so only the shortest through it is reported. */
function shortestOf(cycles: Import[][]): Import[][] {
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

/** The shortest chain of imports to each node that can be reached. */
function routesFrom(start: string, graph: Graph): Map<string, Import[]> {
  const routes = new Map<string, Import[]>([[start, []]]);
  for (const [name, route] of routes) {
    for (const [next, found] of graph.get(name) ?? []) {
      if (!routes.has(next)) routes.set(next, [...route, found]);
    }
  }
  return routes;
}
