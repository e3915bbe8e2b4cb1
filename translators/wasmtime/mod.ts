/**
 * wasmtime's C API through FFI: its library, one owner for each object, and one way into a guest.
 *
 * @module
 */
export { findProblem } from "./command_check.ts";
export { Component } from "./component/component.ts";
export { ComponentHost } from "./component/host.ts";
export { LinkedComponent } from "./component/linked_component.ts";
export type { Guest, GuestEnd, GuestTask } from "./guest.ts";
export { LinkedModule } from "./linked_module.ts";
export { enter, type Left } from "./enter.ts";
export { collectGarbage } from "./garbage.ts";
export { Host } from "./host.ts";
export { checkLibrary, findLibrary, openLibrary, WASMTIME_HOW, WASMTIME_VERSION } from "./library.ts";
export { MappedMemory } from "./memory/mapped_memory.ts";
export { MemoryCreator } from "./memory/memory_creator.ts";
export { MemoryImage } from "./memory/memory_image.ts";
export { compileModule, created, moduleOf, serializeModule } from "./module.ts";
export { selfTest } from "./native_check.ts";
export { Owned, type Pointer } from "./owned.ts";
export {
  fingerprint,
  INSTANCES_MAX,
  MEMORY_BYTES_MAX,
  newEngine,
  runsThatFit,
  type Settings,
  TABLE_ELEMENTS_MAX,
  TABLES_MAX,
} from "./settings.ts";
export type { Library, Native } from "./symbols.ts";
export { takeErrorText } from "./vector.ts";
export { wasmOf } from "./wat.ts";
