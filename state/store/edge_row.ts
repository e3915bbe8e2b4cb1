import { NineError } from "../../os/mod.ts";
import { edgeSum } from "./node_row.ts";

export interface EdgeRow {
  readonly eid: number;
  readonly name: string;
  readonly ino: number;
}

/** Throws EIO if the row does not match its checksum. */
export function checkEdge(
  { eid, parent, name, ino, sum }: EdgeRow & { readonly parent: number; readonly sum: number },
): void {
  if (edgeSum(eid, parent, name, ino) === sum) return;
  throw new NineError(
    "EIO",
    `The index row of name ${JSON.stringify(name)} in directory ${parent} does not match its checksum: ` +
      "run lux9 volume verify",
  );
}
