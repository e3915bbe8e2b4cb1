/**
 * External chunks: those whose bytes are in a file of a thin folder, and not in a pack. This folder reads them and
 * writes their rows. state/thin decides which chunks are external.
 *
 * @module
 */
export { isExternal } from "../chunks/mod.ts";
export { ExternalReader, ExternalReaderOfVolume } from "./external_reader.ts";
export { ExternalRows, pinPrefix } from "./external_rows.ts";
export { type Leaf, leavesOf } from "./leaves.ts";
export { MismatchNotes } from "./mismatch_notes.ts";
export { cPath, SourceFile } from "./source_file.ts";
