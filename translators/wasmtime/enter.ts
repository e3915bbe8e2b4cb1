import { collectGarbage } from "./garbage.ts";
import { Owned } from "./owned.ts";
import type { Native } from "./symbols.ts";
import { takeErrorText, takeText, VEC_BYTES } from "./vector.ts";

/** Why the guest was left before its end. */
export interface Left {
  /** Of a trap by an instruction; absent where the host or wasmtime ended it. */
  readonly code?: TrapCode;
  /** The last line of what wasmtime says: the lines before are a backtrace. */
  readonly message: string;
}

/** Numbers of wasmtime_trap_code_t (wasmtime/trap.h). */
const TRAP_CODES = [
  "stack overflow",
  "memory out of bounds",
  "heap misaligned",
  "table out of bounds",
  "indirect call to null",
  "bad signature",
  "integer overflow",
  "integer division by zero",
  "bad conversion to integer",
  "unreachable code reached",
  "interrupt",
  "out of fuel",
] as const;
export type TrapCode = typeof TRAP_CODES[number] | `trap ${number}` | "other";

/** An exception that the guest does not catch has this message, and no code. */
const UNCAUGHT = "thrown Wasm exception";

const trapSlot = new BigUint64Array(1);
const trapSlotBytes = new Uint8Array(trapSlot.buffer);
/** A guest never enters another: one Worker has one run at a time. */
let inside = false;

/**
 * The one door into a guest. `call` gets the place where the C function puts a trap, and returns the error that the
 * function returns; both are owned before anything can throw.
 */
export function enter(
  native: Native,
  call: (trap: Uint8Array<ArrayBuffer>) => Deno.PointerValue,
): Left | undefined {
  if (inside) throw new Error("A guest was entered from inside a guest");
  collectGarbage?.();
  trapSlot[0] = 0n;
  inside = true;
  let error: Deno.PointerValue;
  try {
    error = call(trapSlotBytes);
  } finally {
    inside = false;
  }
  if (error === null && trapSlot[0] === 0n) return undefined;
  return leave(native, error, Deno.UnsafePointer.create(trapSlot[0]));
}

function leave(native: Native, error: Deno.PointerValue, trap: Deno.PointerValue): Left {
  using ownedTrap = trap && new Owned("trap", trap, native.wasm_trap_delete);
  if (error !== null) return leftByMessage(lastLine(takeErrorText(native, error)));
  const code = new Uint8Array(1);
  const isCoded = native.wasmtime_trap_code(ownedTrap!.ptr(), code);
  const text = new Uint8Array(VEC_BYTES);
  native.wasm_trap_message(ownedTrap!.ptr(), text);
  const message = lastLine(takeText(native, text));
  if (isCoded) return { code: TRAP_CODES[code[0]] ?? `trap ${code[0]}`, message };
  return message.endsWith(UNCAUGHT) ? { code: "other", message } : { message };
}

/** The C API gives no code for a component's trap. These texts are those of the pinned version. */
function leftByMessage(line: string): Left {
  const message = line.replace(/^\d+: /, "");
  if (message === "wasm trap: call stack exhausted") return { code: "stack overflow", message };
  if (message.startsWith("wasm trap: all fuel consumed")) return { code: "out of fuel", message };
  if (message.startsWith("wasm trap: wasm `unreachable`")) {
    return { code: "unreachable code reached", message };
  }
  const [, called] = /^unknown import: `(.+#.+)`/.exec(message) ?? [];
  if (called) return { code: "other", message: `it called ${called}, which a translator does not have` };
  return message.startsWith("wasm trap: ") ? { code: "other", message } : { message };
}

function lastLine(text: string): string {
  const lines = text.replace(/\0+$/, "").trimEnd().split("\n");
  return lines[lines.length - 1].trim().slice(0, 500);
}
