/**
 * The tree's documents, implemented with Automerge. This is a separate module so that an isolate that only
 * reads the index need not load Automerge, which takes some 16 MB.
 *
 * @module
 */
export { automerge, loadWithChanges } from "./automerge_document.ts";
