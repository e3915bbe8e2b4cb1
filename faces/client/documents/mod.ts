/**
 * Finds a server of documents, and a user's rights on its files.
 *
 * @module
 */
export { documentServerAt, documentsToLink, type LinkedDocuments, rightOn } from "./document_servers.ts";
