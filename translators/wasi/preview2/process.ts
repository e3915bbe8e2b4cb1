import type { WasiOptions } from "../process.ts";
import type { Resource, Value } from "./value.ts";

/** Each handle takes memory outside the guest's limit. */
const HANDLES_MAX = 16_384;
/** The most bytes that one call moves. The engine needs some 80 bytes of memory for each. */
export const PIECE_BYTES_MAX = 16 * 1024;
export const STDOUT = 1;
export const STDERR = 2;
/** The pollable of every stream. As in preview 1, a stream counts as ready, and a read waits for its bytes. */
export const ALWAYS_READY = 0;

/** The guest has used WASI against its specification, or beyond a bound. This ends the run as a trap does. */
export class WasiMisuse extends Error {}

/** The state of one run of a component. */
export class ComponentProcess {
  /** When each timer is due on the monotonic clock, by the id of its pollable. */
  readonly #timers = new Map<number, bigint>();
  #lastTimer = ALWAYS_READY;
  #handles = 0;
  #inputOffset = 0;

  constructor(readonly options: WasiOptions) {}

  open(resource: Resource, id = 0): Value {
    if (++this.#handles > HANDLES_MAX) throw new WasiMisuse(`it holds more than ${HANDLES_MAX} handles`);
    return { resource, id };
  }

  drop(resource: Resource, id: number): void {
    this.#handles--;
    if (resource === "pollable") this.#timers.delete(id);
  }

  /** Undefined at the end of the input. */
  read(lengthMax: bigint): Uint8Array | undefined {
    const { stdin } = this.options;
    const into = new Uint8Array(Math.min(Number(lengthMax), PIECE_BYTES_MAX));
    if (into.length === 0) return into;
    const count = "readAt" in stdin ? stdin.readAt(into, this.#inputOffset) : stdin.read(into);
    this.#inputOffset += count;
    return count === 0 ? undefined : into.subarray(0, count);
  }

  write(stream: number, bytes: Uint8Array): void {
    const output = stream === STDOUT ? this.options.stdout : this.options.stderr;
    for (let done = 0; done < bytes.length;) done += output.write(bytes.subarray(done));
  }

  timer(dueNs: bigint): Value {
    this.#timers.set(++this.#lastTimer, dueNs);
    return this.open("pollable", this.#lastTimer);
  }

  isReady(pollable: number): boolean {
    return this.#dueNs(pollable) <= this.options.clock.monotonicNs();
  }

  /** Waits until one of the pollables is ready, and returns the positions of all that are. */
  poll(pollables: readonly number[]): number[] {
    if (pollables.length === 0) throw new WasiMisuse("it polls an empty list");
    const firstNs = pollables.map((id) => this.#dueNs(id)).reduce((a, b) => a < b ? a : b);
    const waitNs = firstNs - this.options.clock.monotonicNs();
    if (waitNs > 0n) this.options.sleep(waitNs);
    return pollables.flatMap((id, position) => this.isReady(id) ? [position] : []);
  }

  #dueNs(pollable: number): bigint {
    return this.#timers.get(pollable) ?? 0n;
  }
}
