/**
 * The tree over WebDAV, RFC 4918, classes 1, 2 and 3. README.md lists the habits of clients, with their sources.
 *
 * @module
 */
export { webdav } from "./webdav.ts";
