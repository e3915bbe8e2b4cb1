import { reasonOf } from "../../../os/mod.ts";
import type { Native } from "../symbols.ts";
import type { MappedMemory } from "./mapped_memory.ts";

/** wasmtime_new_memory_callback_t: env, the request, and the place of the result. */
const CREATE = { parameters: ["pointer", "pointer", "pointer"], result: "pointer" } as const;
/** wasmtime_memory_get_callback_t: env, and the places of the size and the capacity. It returns the base. */
const GET = { parameters: ["pointer", "pointer", "pointer"], result: "u64" } as const;
/** wasmtime_memory_grow_callback_t: env, the new size. */
const GROW = { parameters: ["pointer", "u64"], result: "pointer" } as const;

/**
 * Gives the guests of an engine a memory of ours (wasmtime/config.h). This is the only way to a component's memory. Its callbacks
 * belong to one thread and are never freed, so only a confined process has one.
 */
export class MemoryCreator {
  readonly #native: Native;
  readonly #create = new Deno.UnsafeCallback(
    CREATE,
    (_env, request, result) =>
      this.#orError(() => {
        // wasmtime_memory_request_t: type, minimum, maximum, reserved size, guard size, kind.
        const [, minimum, , reserved, guard] = wordsAt(request, 5);
        // Wasmtime asks for an empty memory as the heap for exceptions. No interpreter has one, and it must not get an image.
        if (!this.#memory || this.#isTaken || minimum === 0n) throw new Error("memory count too high");
        this.#isTaken = true;
        this.#memory.open(Number(reserved), Number(guard));
        this.#memory.growTo(Number(minimum));
        // wasmtime_linear_memory_t: env, get_memory, grow_memory, finalizer.
        writeWords(result, [0n, addressOf(this.#get), addressOf(this.#grow), 0n]);
      }),
  );
  readonly #get = new Deno.UnsafeCallback(GET, (_env, sizeAt, capacityAt) => {
    const { base, size, capacity } = this.#memory!;
    writeWords(sizeAt, [BigInt(size)]);
    writeWords(capacityAt, [BigInt(capacity)]);
    return base;
  });
  readonly #grow = new Deno.UnsafeCallback(
    GROW,
    (_env, size) => this.#orError(() => this.#memory!.growTo(Number(size))),
  );
  #memory: MappedMemory | undefined;
  #isTaken = false;

  constructor(native: Native) {
    this.#native = native;
  }

  /** wasmtime_memory_creator_t: env, new_memory, finalizer. */
  get struct(): BigUint64Array<ArrayBuffer> {
    return BigUint64Array.of(0n, addressOf(this.#create), 0n);
  }

  /** `useStore` must create and delete one store, whose only memory this becomes. */
  lend<T>(memory: MappedMemory, useStore: () => T): T {
    this.#memory = memory;
    this.#isTaken = false;
    try {
      return useStore();
    } finally {
      this.#memory = undefined;
    }
  }

  /** No exception may pass through native code. */
  #orError(action: () => void): Deno.PointerValue {
    try {
      action();
      return null;
    } catch (thrown) {
      return this.#native.wasmtime_error_new(new TextEncoder().encode(`${reasonOf(thrown)}\0`));
    }
  }
}

function addressOf({ pointer }: { pointer: Deno.PointerValue }): bigint {
  return Deno.UnsafePointer.value(pointer);
}

function writeWords(at: Deno.PointerValue, words: readonly bigint[]): void {
  wordsAt(at, words.length).set(words);
}

function wordsAt(at: Deno.PointerValue, count: number): BigUint64Array {
  return new BigUint64Array(Deno.UnsafePointerView.getArrayBuffer(at!, 8 * count));
}
