/**
 * The part of this node's tree that other members may see: `export:` in lux9.yaml.
 *
 * @module
 */
export { exportedTree } from "./exported_tree.ts";
export { Exports } from "./exports.ts";
