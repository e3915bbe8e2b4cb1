import type { FolderSpec } from "./types.ts";

/** The options with which `lux9 folder add` continues a folder as it was, each after a space. */
export function addFlags({ direction = "both", thin }: Pick<FolderSpec, "direction" | "thin">): string {
  return (direction === "both" ? "" : ` --${direction}`) + (thin ? " --thin" : "");
}
