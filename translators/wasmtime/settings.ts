import { Owned } from "./owned.ts";
import type { Native } from "./symbols.ts";
import { WASMTIME_VERSION } from "./library.ts";
import { canReserve } from "./can_reserve.ts";
import type { MemoryCreator } from "./memory/memory_creator.ts";

/** 64 KiB below 4 GiB, so that the size of a memory fits a u32. */
export const MEMORY_BYTES_MAX = 2 ** 32 - 2 ** 16;
export const TABLE_ELEMENTS_MAX = 2 ** 18;
export const TABLES_MAX = 4;
/** Core instances in one run. A component has one for each of its libraries, and a few that connect them. */
export const INSTANCES_MAX = 64;
/** Also from a host call out of a full stack there must be room for JavaScript: in a Worker, V8 has about 1 MiB in all. */
const STACK_BYTES_MAX = 256 * 1024;
/**
 * Wasmtime before 51.0.1 miscompiles a function whose frame has this size (RUSTSEC-2026-0634). It still counts the size
 * correctly, so on a smaller stack the function traps before its first instruction.
 */
const MISCOMPILED_FRAME_BYTES = 64 * 1024 * 1024;
/** How much of a memory slot stays resident between runs, cleared instead of unmapped. The heap of js begins above 2 MiB. */
const RESIDENT_BYTES = 4 * 1024 * 1024;
/** Wasmtime reserves 4 GiB and guard pages for each memory, so that compiled code needs no bounds checks. */
const MEMORY_SLOT_BYTES = 2 ** 32 + 64 * 1024 * 1024;
const TABLE_SLOT_BYTES = TABLE_ELEMENTS_MAX * 8;
/** A pool is used only if it would fit this many times. There are two engines, and V8 reserves addresses for each Worker too. */
const POOL_HEADROOM = 4;

/** How a module is compiled: `metered` counts fuel, which costs time (docs/design/translators.md#time-and-fuel). */
export interface Settings {
  readonly metered: boolean;
  /** For the interpreter of a script, whose memory is mapped from an image. Never together with `metered`. */
  readonly mapped?: boolean | undefined;
}

/** Compiled modules are kept under this text. Raise its number when a setting changes, or when more modules are refused. */
export function fingerprint({ metered, mapped }: Settings): string {
  const kind = mapped ? "mapped 1" : metered ? "metered" : "not metered";
  return `wasmtime ${WASMTIME_VERSION}, settings 4, ${kind}`;
}

/**
 * An engine. Results must not depend on the machine or on chance: no threads, NaNs canonical, relaxed SIMD as its
 * specification's deterministic profile has it. What WASI commands do not use is off: it would be one more thing to bound.
 *
 * Where the address space allows it, a pool is reserved for `storesMax` stores at one time. Elsewhere, as on a Raspberry Pi 4,
 * each run maps its own memory, which takes a little longer. The compiled code is the same for both.
 * A `mapped` engine has no pool, and needs a `creator` to run guests.
 */
export function newEngine(
  native: Native,
  { metered, mapped }: Settings,
  storesMax: number,
  { stackBytes = STACK_BYTES_MAX, creator }: { stackBytes?: number; creator?: MemoryCreator } = {},
): Owned {
  if (stackBytes >= MISCOMPILED_FRAME_BYTES) {
    throw new RangeError(`A stack of ${stackBytes} bytes must be smaller than ${MISCOMPILED_FRAME_BYTES}`);
  }
  const config = new Owned("configuration", native.wasm_config_new(), () => {});
  const c = config.ptr();
  native.wasmtime_config_epoch_interruption_set(c, true);
  native.wasmtime_config_consume_fuel_set(c, metered);
  native.wasmtime_config_max_wasm_stack_set(c, BigInt(stackBytes));
  // No call is asynchronous, but wasmtime refuses a smaller size.
  native.wasmtime_config_async_stack_size_set(c, BigInt(stackBytes));
  native.wasmtime_config_cranelift_nan_canonicalization_set(c, true);
  native.wasmtime_config_wasm_relaxed_simd_deterministic_set(c, true);
  native.wasmtime_config_wasm_threads_set(c, false);
  // With this on, wasmtime 50 traps in any host call that borrows two handles, such as a component's rename.
  // RUSTSEC-2026-0641 needs it too.
  native.wasmtime_config_concurrency_support_set(c, false);
  native.wasmtime_config_shared_memory_set(c, false);
  native.wasmtime_config_wasm_gc_set(c, false);
  native.wasmtime_config_wasm_function_references_set(c, false);
  native.wasmtime_config_wasm_exceptions_set(c, true);
  native.wasmtime_config_wasm_tail_call_set(c, true);
  native.wasmtime_config_wasm_multi_memory_set(c, false);
  native.wasmtime_config_wasm_memory64_set(c, false);
  native.wasmtime_config_memory_may_move_set(c, false);
  if (mapped) {
    // Wasmtime aborts if it has an image of its own for a memory that it did not map.
    native.wasmtime_config_memory_init_cow_set(c, false);
    if (creator) native.wasmtime_config_host_memory_creator_set(c, creator.struct);
  } else if (hasRoomForPool(storesMax)) {
    using pooling = newPooling(native, storesMax);
    native.wasmtime_pooling_allocation_strategy_set(c, pooling.ptr());
  }
  return new Owned("engine", native.wasm_engine_new_with_config(config.consume()), native.wasm_engine_delete);
}

/** Wasmtime's C API cannot report that a pool does not fit: it aborts the process. */
function hasRoomForPool(storesMax: number): boolean {
  const slots = (storesMax + 1) * POOL_HEADROOM;
  return canReserve(slots * MEMORY_SLOT_BYTES, "inaccessible") &&
    canReserve(slots * TABLES_MAX * TABLE_SLOT_BYTES, "writable");
}

/** How many of `wanted` concurrent runs fit into half of the free address space. At least one is always tried. */
export function runsThatFit(wanted: number): number {
  let runs = wanted;
  while (runs > 1 && !canReserve(2 * runs * MEMORY_SLOT_BYTES, "inaccessible")) runs = Math.ceil(runs / 2);
  return runs;
}

/** Slots that stay mapped make a fresh instance cheap, and Workers do not fight over the kernel's memory map. */
function newPooling(native: Native, storesMax: number): Owned {
  const pooling = new Owned(
    "pooling configuration",
    native.wasmtime_pooling_allocation_config_new(),
    native.wasmtime_pooling_allocation_config_delete,
  );
  const p = pooling.ptr();
  native.wasmtime_pooling_allocation_config_total_core_instances_set(p, storesMax * INSTANCES_MAX);
  // Exceptions live in a heap, which takes the slot of a memory. One is enough: no built-in module throws, and other
  // modules have a process to themselves.
  native.wasmtime_pooling_allocation_config_total_gc_heaps_set(p, 1);
  native.wasmtime_pooling_allocation_config_total_memories_set(p, storesMax + 1);
  native.wasmtime_pooling_allocation_config_total_tables_set(p, storesMax * TABLES_MAX);
  // Stacks are for asynchronous calls, of which there are none here. Each takes address space.
  native.wasmtime_pooling_allocation_config_total_stacks_set(p, 1);
  native.wasmtime_pooling_allocation_config_max_tables_per_module_set(p, TABLES_MAX);
  native.wasmtime_pooling_allocation_config_table_elements_set(p, BigInt(TABLE_ELEMENTS_MAX));
  native.wasmtime_pooling_allocation_config_max_memory_size_set(p, BigInt(MEMORY_BYTES_MAX));
  native.wasmtime_pooling_allocation_config_max_core_instance_size_set(p, BigInt(4 * 1024 * 1024));
  native.wasmtime_pooling_allocation_config_linear_memory_keep_resident_set(p, BigInt(RESIDENT_BYTES));
  native.wasmtime_pooling_allocation_config_table_keep_resident_set(p, 64n * 1024n);
  return pooling;
}
