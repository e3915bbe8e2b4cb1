/**
 * A folder, or some names in it, as a zip archive that is made while it is sent.
 *
 * @module
 */
export { sendZip } from "./send_zip.ts";
