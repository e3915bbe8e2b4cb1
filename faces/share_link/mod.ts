/**
 * `/link/SECRET/`: a shared file or folder, for a visitor without a token.
 *
 * @module
 */
export { shareLink } from "./share_link.ts";
