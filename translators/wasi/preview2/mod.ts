/**
 * The part of WASI 0.2 that a filter needs. It is not in `../mod.ts`, which a browser loads too.
 *
 * @module
 */
export { INTERFACE_OF_RESOURCE, interfaceOf, INTERFACES } from "./interfaces.ts";
export { pathIn } from "../memory.ts";
export { type ComponentOptions, ComponentProcess, type HostFunction, WasiMisuse } from "./process.ts";
export { type CallArguments, type Resource, RESOURCES, type Value } from "./value.ts";
export { WasiError } from "../errno.ts";
