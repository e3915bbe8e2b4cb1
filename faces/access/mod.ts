/**
 * Who may come in by HTTP: tokens, their scopes, and share links. Commands use it without a node.
 *
 * @module
 */
export { formatScope, parseScope } from "./scope.ts";
export { ShareLinks, tokenOfLink } from "./share_links.ts";
export { type Grant, isLive, type Token, TOKEN_TEXT, Tokens } from "./tokens.ts";
