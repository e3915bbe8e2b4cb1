/** The garbage collector comes early enough for smaller buffers. */
export const FREED_BYTES_MIN = 16 * 1024;

/** For tests: buffers from this many bytes on are overwritten when they are freed. See docs/design/runtime.md#buffers. */
export const POISON_VARIABLE = "LUX9_POISON_FROM";
const POISON = 0xdb;

/** Undefined unless buffers are poisoned. */
const poisonFrom = readPoisonFrom();
const poisoned = new WeakSet<ArrayBuffer>();

/**
 * Frees a buffer at once. Left to the garbage collector, the buffers of a transfer cause many full collections. This is the
 * only way to free one early.
 *
 * Only the buffer's owner may call it: the code that allocated the buffer, or that was handed it for good. All views of it
 * are empty afterwards. A view of a part of a buffer frees nothing, since the rest may have another owner.
 */
export function freeNow(owned: Uint8Array | ArrayBufferLike): void {
  const buffer = ArrayBuffer.isView(owned) ? owned.buffer : owned;
  if (!(buffer instanceof ArrayBuffer) || owned.byteLength !== buffer.byteLength) return;
  if (poisonFrom !== undefined) poison(buffer, poisonFrom);
  if (buffer.byteLength >= FREED_BYTES_MIN) buffer.transfer(0);
}

/** Emptying the views does not stop a system call that is under way. It would go on with the right bytes, until they are reused. */
function poison(buffer: ArrayBuffer, bytesMin: number): void {
  if (poisoned.has(buffer)) throw new TypeError("A buffer was freed twice, so it had two owners");
  if (buffer.byteLength < bytesMin) return;
  // At an unchanged length V8 moves the memory to the new buffer without a copy.
  new Uint8Array(buffer.transfer()).fill(POISON).buffer.transfer(0);
  poisoned.add(buffer);
}

/** A browser has no variables, and a server's process may not read them. */
function readPoisonFrom(): number | undefined {
  const permission = globalThis.Deno?.permissions.querySync({ name: "env", variable: POISON_VARIABLE });
  if (permission?.state !== "granted") return undefined;
  const bytes = Number(Deno.env.get(POISON_VARIABLE));
  return bytes >= 1 ? bytes : undefined;
}
