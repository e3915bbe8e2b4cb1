import { Errno, errnoName, type NineError, withoutStack } from "../mod.ts";
import { SYMBOLS } from "./symbols.ts";

/** Deno's types ask for a bigint wherever C has 64 bits; its calls take an exact number as well. */
type Wide<Call> = Call extends (...args: infer Args) => infer Result
  ? (...args: { [I in keyof Args]: Args[I] extends bigint ? number | bigint : Args[I] }) => Result
  : never;
type Symbols = Deno.DynamicLibrary<typeof SYMBOLS>["symbols"];
type Name = keyof typeof SYMBOLS;

/**
 * The functions of libc. Most return -1 for a failure, whose number is then in `errno()`.
 *
 * Each is bound on first use, because a bound function costs time and a page of machine code in every isolate. The getters stay:
 * V8 inlines them and keeps its fast calls as long as the object does not change.
 */
export const c: { readonly [N in Name]: Wide<Symbols[N]> } = Object.create(getters());

function getters(): object {
  const all = {};
  for (const name of Object.keys(SYMBOLS) as Name[]) {
    let bound: unknown;
    Object.defineProperty(all, name, { get: () => bound ??= bindKeepingErrno(name) });
  }
  return all;
}

/**
 * errno belongs to the thread, and an isolate stays on its thread, so its address is asked for once and read through a
 * view. Between a call's return and this read no other call runs: 2 million alternating failures under garbage
 * collection gave not one wrong number, while asking by a second FFI call would let the runtime come between.
 */
let cell: Int32Array | undefined;

function bindKeepingErrno(name: Name): unknown {
  cell ??= new Int32Array(Deno.UnsafePointerView.getArrayBuffer(bind("__errno_location")()!, 4));
  const before = cell[0];
  const bound = bind(name);
  cell[0] = before;
  return bound;
}

function bind<N extends Name>(name: N): Symbols[N] {
  return (Deno.dlopen("libc.so.6", { [name]: SYMBOLS[name] }).symbols as unknown as Symbols)[name];
}

/**
 * Binds functions for `use` alone. Those of `c` stay callable when the permission for FFI is revoked; these do not. Undefined where
 * FFI is not allowed.
 */
export function withLibc<N extends Name, T>(
  names: readonly N[],
  use: (c: Pick<Symbols, N>) => T,
): T | undefined {
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return undefined;
  const library = openLibc(names);
  try {
    return use(library.symbols);
  } finally {
    library.close();
  }
}

/** Binds functions for the caller alone: unlike those of `c`, no other module can reach them. */
export function openLibc<N extends Name>(
  names: readonly N[],
): { readonly symbols: Pick<Symbols, N>; close(): void } {
  const library = Deno.dlopen("libc.so.6", Object.fromEntries(names.map((name) => [name, SYMBOLS[name]])));
  return { symbols: library.symbols as unknown as Symbols, close: () => library.close() };
}

let isAvailable: boolean | undefined;

/** Whether `c` works: on Linux with glibc, where FFI is allowed. Never prompts for a permission. */
export function hasLibc(): boolean {
  try {
    return isAvailable ??= Deno.permissions.querySync({ name: "ffi" }).state === "granted" &&
      Boolean(c.close);
  } catch {
    return isAvailable = false;
  }
}

/** The number of the last failure. To be read first thing after the call that failed. */
export function errno(): number {
  return cell![0];
}

/** Whether the call that gave `result` was cut short by a signal and is to be made again. */
export function interrupted(result: number): boolean {
  return result < 0 && errno() === Errno.EINTR;
}

const texts = new Map<number, string>();

/** The error for a failed call: `tried` says what was tried on which path. */
export function failure(number: number, tried: string): NineError {
  if (!texts.has(number)) texts.set(number, Deno.UnsafePointerView.getCString(c.strerror(number)!));
  return withoutStack(number, `${tried}: ${errnoName(number)}, ${texts.get(number)}`);
}
