/**
 * Asks `/search`, the node's index of names and contents. The command, the API and MCP share this client.
 *
 * @module
 */
export { type Hit, type Hits, HITS_MAX, type Query, search, WORDS_LENGTH_MAX } from "./search.ts";
