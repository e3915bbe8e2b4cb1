import type { WasiOptions } from "../process.ts";
import { ComponentFiles, readStream, writeStream } from "./files.ts";
import type { CallArguments, Resource, Value } from "./value.ts";

export type HostFunction = (process: ComponentProcess, args: CallArguments) => Value | undefined;

export interface ComponentOptions extends WasiOptions {
  /** The contents of a file that the translator carries, if it has one at that path. `open` has the files that the guest has open. */
  readonly packedFile?: (path: string, open: { readonly size: number }) => Uint8Array | undefined;
}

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
  readonly files = new ComponentFiles();
  /** When each timer is due on the monotonic clock, by the id of its pollable. */
  readonly #timers = new Map<number, bigint>();
  #lastTimer = ALWAYS_READY;
  #handles = 0;
  #inputOffset = 0;

  constructor(readonly options: ComponentOptions) {}

  open(resource: Resource, id = 0): Value {
    if (++this.#handles > HANDLES_MAX) throw new WasiMisuse(`it holds more than ${HANDLES_MAX} handles`);
    return { resource, id };
  }

  drop(resource: Resource, id: number): void {
    this.#handles--;
    if (resource === "pollable") this.#timers.delete(id);
    else this.files.drop(resource, id);
  }

  /** Undefined at the end of the stream. */
  read(id: number, lengthMax: bigint): Uint8Array | undefined {
    const into = new Uint8Array(Math.min(Number(lengthMax), PIECE_BYTES_MAX));
    if (into.length === 0) return into;
    const stream = this.files.streams.get(id);
    const count = stream ? readStream(stream, into) : this.#readInput(into);
    return count === 0 ? undefined : into.subarray(0, count);
  }

  #readInput(into: Uint8Array): number {
    const { stdin } = this.options;
    const count = "readAt" in stdin ? stdin.readAt(into, this.#inputOffset) : stdin.read(into);
    this.#inputOffset += count;
    return count;
  }

  write(id: number, bytes: Uint8Array): void {
    const stream = this.files.streams.get(id);
    const output = id === STDOUT ? this.options.stdout : this.options.stderr;
    for (let done = 0; done < bytes.length;) {
      const rest = bytes.subarray(done);
      done += stream ? writeStream(stream, rest) : output.write(rest);
    }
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
