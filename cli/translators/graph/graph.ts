import type { Computed, Sources } from "./sources.ts";

/** A file or a module. `next` leads away from the file that was asked about. */
export interface Vertex {
  readonly kind: "stored" | "computed" | "module" | "missing";
  readonly label: string;
  readonly next: Vertex[];
}

/** From a file through its modules, last first, to its inputs. */
export function sourceGraph(computed: Computed, root: string): Vertex {
  const vertexOf = fileVertices(computed);
  for (const [path, sources] of computed) {
    const first = moduleVertices(sources).reduceRight(link, vertexOf(path));
    for (const input of sources.inputs) link(first, vertexOf(input.path));
    for (const pattern of sources.missing) {
      link(first, { kind: "missing", label: `${pattern} (not found)`, next: [] });
    }
  }
  return vertexOf(root);
}

/** From a file through modules to the files that they make of it. */
export function dependentGraph(
  computed: Computed,
  dependents: ReadonlyMap<string, string[]>,
  root: string,
): Vertex {
  const vertexOf = fileVertices(computed);
  const firstModules = new Map<string, Vertex>();
  const firstModuleOf = (output: string) => {
    const chain = [...moduleVertices(computed.get(output)!), vertexOf(output)];
    chain.reduce(link);
    return chain[0];
  };
  for (const [path, outputs] of dependents) {
    for (const output of outputs) {
      link(vertexOf(path), firstModules.getOrInsertComputed(output, firstModuleOf));
    }
  }
  return vertexOf(root);
}

function link(from: Vertex, to: Vertex): Vertex {
  from.next.push(to);
  return to;
}

function fileVertices(computed: Computed): (path: string) => Vertex {
  const vertices = new Map<string, Vertex>();
  return (path) =>
    vertices.getOrInsertComputed(
      path,
      () => ({ kind: computed.has(path) ? "computed" : "stored", label: path, next: [] }),
    );
}

function moduleVertices({ modules }: Sources): Vertex[] {
  return modules.map(({ name, args, hash }) => {
    const label = [name, ...args].join(" ");
    return hash === undefined
      ? { kind: "missing", label: `${label} (not installed)`, next: [] }
      : { kind: "module", label, next: [] };
  });
}
