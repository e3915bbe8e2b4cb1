/**
 * The part of WASI 0.2 that a filter needs. It is not in `../mod.ts`, whose exports are public.
 *
 * @module
 */
export { type HostFunction, INTERFACE_OF_RESOURCE, interfaceOf, INTERFACES } from "./interfaces.ts";
export { ComponentProcess, WasiMisuse } from "./process.ts";
export { type CallArguments, type Resource, RESOURCES, type Value } from "./value.ts";
