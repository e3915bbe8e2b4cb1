export { exportedTree } from "../../mesh/exports/mod.ts";
