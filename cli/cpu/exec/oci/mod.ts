/**
 * OCI images by digest, from a layout, an archive or a registry, unpacked without root.
 *
 * @module
 */
export { type Image, unpackedImage } from "./image.ts";
export { parseReference } from "./reference.ts";
