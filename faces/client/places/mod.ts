/**
 * The folders in which a user keeps files, from `/places.json`: where the web UI and agents start, and which of them are synced.
 *
 * @module
 */
export { type Place, PLACE_KINDS, startingPlaces } from "./places.ts";
export { checkKeepsSync, syncWarning } from "./sync_warning.ts";
