export { Exports } from "../../mesh/exports/mod.ts";
