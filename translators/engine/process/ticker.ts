import type { Pointer } from "../../wasmtime/mod.ts";
import { TICK_MS } from "../protocol/clockwork.ts";

const CLOCK_MONOTONIC = 1;
const SIGEV_THREAD = 2;
/** struct itimerspec: the interval and the first expiry, each in seconds and nanoseconds. */
const TICKING = BigInt64Array.from([0, TICK_MS * 1e6, 0, TICK_MS * 1e6], BigInt);
const STOPPED = new BigInt64Array(4);

/** Before glibc 2.34 these are not in libc. */
const { symbols: rt } = Deno.dlopen("librt.so.1", {
  /** `int timer_create(clockid_t clockid, struct sigevent *sevp, timer_t *timerid);` */
  timer_create: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  /** `int timer_settime(timer_t timerid, int flags, const struct itimerspec *new, struct itimerspec *old);` */
  timer_settime: { parameters: ["u64", "i32", "buffer", "pointer"], result: "i32" },
});

/**
 * Moves an engine's epoch on while a guest runs. glibc calls wasmtime's function from a thread of its own, with the engine as
 * its argument: see sigevent(7). A Worker for this, as the node has, would cost each process an isolate.
 */
export class Ticker {
  readonly #timer: bigint;

  constructor(library: string, engine: Pointer) {
    const { increment } = Deno.dlopen(library, {
      increment: { name: "wasmtime_engine_increment_epoch", type: "pointer" },
    }).symbols;
    // struct sigevent: sigev_value, then sigev_signo and sigev_notify, then sigev_notify_function.
    const event = new BigUint64Array(8);
    event.set([
      Deno.UnsafePointer.value(engine),
      BigInt(SIGEV_THREAD) << 32n,
      Deno.UnsafePointer.value(increment),
    ]);
    const timer = new BigUint64Array(1);
    if (rt.timer_create(CLOCK_MONOTONIC, event, timer) !== 0) throw new Error("timer_create failed");
    this.#timer = timer[0];
  }

  during<T>(work: () => T): T {
    rt.timer_settime(this.#timer, 0, TICKING, null);
    try {
      return work();
    } finally {
      rt.timer_settime(this.#timer, 0, STOPPED, null);
    }
  }
}
