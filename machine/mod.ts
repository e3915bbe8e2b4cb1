/**
 * The first process of a machine that is only Lux9 (docs/how-to/image.md). Its entry point is main.ts; this module has what the
 * builder of an image and the node share with it.
 *
 * @module
 */
export * from "./layout.ts";
export { holdBootLog, isMeasuring, measure } from "./measure/client.ts";
