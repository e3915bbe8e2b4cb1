import type { Member } from "./listing.ts";

/** The variables that tell a tree translator, or an inverse, what to write. */
export type Environment = readonly (readonly [name: string, value: string])[];

export const LIST: Environment = [["LUX9_TREE", "list"]];

/** Asks for the new source. A tree translator also gets the variables of a read. */
export const INVERSE: Environment = [["LUX9_INVERSE", "1"]];

/** Asks for a member or, if it lies in a block, for that block. */
export function readEnvironment({ path, key, block }: Member): Environment {
  return [
    ["LUX9_TREE", "read"],
    ["LUX9_MEMBER", block === undefined ? path : ""],
    ["LUX9_KEY", block ?? key],
  ];
}
