/**
 * The folder that `lux9 vault add` backs up: its settings, its volume, and the report of what the backup covers.
 *
 * @module
 */
export { addWithSource } from "./add_with_source.ts";
export { findSource, knownOf, type Source, type SourceOptions } from "./find_source.ts";
export { previewSource } from "./preview_source.ts";
export { reportSource } from "./report_source.ts";
export { withVolume } from "./with_volume.ts";
