/**
 * Finds a server of documents, and a user's rights on its files.
 *
 * @module
 */
export { documentServerAt, documentsToLink, rightOn } from "./document_servers.ts";
