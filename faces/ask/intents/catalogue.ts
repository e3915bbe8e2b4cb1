import { FILES } from "./files.ts";
import type { Intent } from "./intent.ts";
import { MESH } from "./mesh.ts";
import { NODE } from "./node.ts";
import { PROGRAMS } from "./programs.ts";
import { VOLUMES } from "./volumes.ts";

/** Of two intents that fit equally well, the earlier one wins. */
export const INTENTS: readonly Intent[] = [
  ...FILES,
  ...VOLUMES,
  ...NODE,
  ...MESH,
  ...PROGRAMS,
];
