import type { Tree } from "../../../9p/mod.ts";
import { orderMesh } from "./order_mesh.ts";

type Terms = Readonly<Record<string, string | boolean | undefined>>;

/** Writes a line of `/mesh/ctl` that changes only the `named` terms, of which false lifts one. */
export async function orderTerms(tree: Tree, start: readonly string[], named: Terms): Promise<void> {
  const given = Object.entries(named).filter(([, value]) => value !== undefined);
  await orderMesh(tree, [...start, ...given.map(wordOf)]);
}

function wordOf([name, value]: [string, Terms[string]]): string {
  if (typeof value === "string") return `${name}=${value}`;
  return value ? name : `no-${name}`;
}
