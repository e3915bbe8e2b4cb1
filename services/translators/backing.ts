import type { Namespace } from "../../namespace/mod.ts";

type Node = Parameters<Namespace["path"]>[0];

/** The mount that serves a node of the namespace, and its own node for it. */
export function backingOf(node: object): Pick<Node, "mount" | "inner"> {
  return (node as Node).point?.backings[0] ?? node as Node;
}
