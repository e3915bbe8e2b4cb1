/**
 * Folders in a volume that stay on this node, such as `node_modules`: a file server around the volume's.
 *
 * @module
 */
export { Annexes } from "./annexes.ts";
export { type LocalRule, localRule } from "./local_rule.ts";
export { withAnnexes } from "./with_annexes.ts";
