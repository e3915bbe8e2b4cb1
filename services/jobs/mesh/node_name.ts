import { hostname } from "node:os";

/** The default name of a node: the host name, reduced to the allowed characters. */
export function usualNodeName(): string {
  const name = hostname().split(".")[0].replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "");
  return name.slice(0, 64) || "node";
}
