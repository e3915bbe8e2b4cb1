/**
 * The inner loop of cutting, in WebAssembly: JavaScript checks two bounds and an interrupt for each byte, which takes
 * longer than the hash. The module is assembled here, since it has one loop:
 *
 *     function (at, end, hash, limit) {
 *       do {
 *         // UNROLLED times:
 *         hash = (hash << 1) + gear[bytes[at++]];
 *         if (hash >>> 0 < limit) return at;
 *       } while (at < end);
 *       return 0;
 *     }
 */

/** Memory has the gear table, and then the bytes. Few are copied at once, since a cut makes the rest needless. */
const BYTES_AT = 1024;
const STEP_BYTES = 16_384;
const UNROLLED = 16;
/** The hash depends on this many bytes. */
const WINDOW = 32;

// Opcodes and types of the WebAssembly specification, chapter 5.
const LOOP = 0x03;
const IF = 0x04;
const END = 0x0b;
const BR_IF = 0x0d;
const RETURN = 0x0f;
const GET = 0x20;
const TEE = 0x22;
const LOAD = 0x28;
const LOAD8 = 0x2d;
const CONST = 0x41;
const LT_U = 0x49;
const ADD = 0x6a;
const SHL = 0x74;
const VOID = 0x40;
const I32 = 0x7f;
const FUNCTION = 0x60;
const AT = 0;
const UNTIL = 1;
const HASH = 2;
const LIMIT = 3;

interface Loop {
  run(at: number, end: number, hash: number, limit: number): number;
  readonly memory: Uint8Array;
  gear?: Int32Array;
}

let loop: Loop | undefined;

/** The first position after a byte in from…end at which the hash is below `limit`, or 0. `from` is at least 32. */
export function findCut(
  gear: Int32Array,
  bytes: Uint8Array,
  from: number,
  end: number,
  limit: number,
): number {
  const { run, memory } = loop ??= assemble();
  if (loop.gear !== gear) new Int32Array(memory.buffer).set(loop.gear = gear);
  for (; from < end; from += STEP_BYTES) {
    const count = Math.min(STEP_BYTES, end - from);
    let hash = 0;
    for (let at = from - WINDOW; at < from; at++) hash = (hash << 1) + gear[bytes[at]] | 0;
    memory.set(bytes.subarray(from, from + count), BYTES_AT);
    const found = run(BYTES_AT, BYTES_AT + count, hash, limit) - BYTES_AT;
    // The last turn of the loop may read beyond the end.
    if (found > 0 && found <= count) return from + found;
  }
  return 0;
}

function assemble(): Loop {
  const step = (i: number) =>
    [
      [GET, AT, LOAD8, 0, i, CONST, 2, SHL, LOAD, 2, 0],
      [GET, HASH, CONST, 1, SHL, ADD, TEE, HASH],
      [GET, LIMIT, LT_U, IF, VOID, GET, AT, CONST, i + 1, ADD, RETURN, END],
    ].flat();
  const body = [
    [0, LOOP, VOID],
    ...Array.from({ length: UNROLLED }, (_, i) => step(i)),
    [GET, AT, CONST, UNROLLED, ADD, TEE, AT, GET, UNTIL, LT_U, BR_IF, 0, END],
    [CONST, 0, END],
  ].flat();
  const sized = (bytes: number[]) => [bytes.length & 127 | 128, bytes.length >> 7, ...bytes];
  const text = (name: string) => [...new TextEncoder().encode(name)];
  const sections = {
    header: [...text("\0asm"), 1, 0, 0, 0],
    types: [1, ...sized([1, FUNCTION, 4, I32, I32, I32, I32, 1, I32])],
    functions: [3, ...sized([1, 0])],
    onePage: [5, ...sized([1, 1, 1, 1])],
    exports: [7, ...sized([2, ...sized(text("run")), 0, 0, ...sized(text("memory")), 2, 0])],
    code: [10, ...sized([1, ...sized(body)])],
  };
  const { exports } = new WebAssembly.Instance(
    new WebAssembly.Module(Uint8Array.from(Object.values(sections).flat())),
  );
  return {
    run: exports.run as Loop["run"],
    memory: new Uint8Array((exports.memory as WebAssembly.Memory).buffer),
  };
}
