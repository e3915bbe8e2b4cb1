/**
 * File contents: cut from the log into packs, fetched from other replicas, and merged if they are text.
 *
 * @module
 */
export { ContentWriter } from "./content_writer.ts";
export { FetchedChunks } from "./fetched_chunks.ts";
export { bytesOf, mergedText } from "./merged_text.ts";
export { TextMerger } from "./text_merger.ts";
export { FolderChunks } from "./folder_chunks.ts";
