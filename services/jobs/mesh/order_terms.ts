import { Errno, errnoOf, type Tree } from "../../../9p/mod.ts";
import { orderMesh } from "./order_mesh.ts";

type Terms = Readonly<Record<string, string | boolean | undefined>>;

/**
 * Writes a line of `/mesh/ctl` that changes only the `named` terms, of which false lifts one. `before` are the terms in force,
 * if there are any. A node of 0.6.0 drops every term that a line leaves out, so it gets them all.
 */
export async function orderTerms(
  tree: Tree,
  start: readonly string[],
  named: Terms,
  before: Terms | undefined,
): Promise<void> {
  const given = Object.entries(named).filter(([, value]) => value !== undefined);
  const all = Object.entries({ ...before, ...Object.fromEntries(given) })
    .filter(([, value]) => value !== undefined && value !== false);
  const orderAll = () => orderMesh(tree, [...start, ...all.map(wordOf)]);
  if (before === undefined) return await orderAll();
  try {
    await orderMesh(tree, [...start, ...given.map(wordOf), "keep"]);
  } catch (thrown) {
    // If the cause is another than the word `keep`, the second line fails in the same way.
    if (errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    await orderAll();
  }
}

function wordOf([name, value]: [string, Terms[string]]): string {
  if (typeof value === "string") return `${name}=${value}`;
  return value ? name : `no-${name}`;
}
