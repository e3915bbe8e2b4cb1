/**
 * Updates of a node: it follows the roll in `/agreed`, fetches releases, and passes the health gate. Loaded only by a node that
 * takes updates, or is asked about them.
 *
 * @module
 */
export { Updater } from "./updater.ts";
