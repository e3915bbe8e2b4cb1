import { RunClock, type WasiOptions } from "../../wasi/mod.ts";
import type { RunOrder } from "../protocol/messages.ts";
import type { Asked } from "../run.ts";

/** The most that `crypto.getRandomValues` fills at once. */
const RANDOM_BYTES_MAX = 65_536;

/** The module js asks for secure bytes in pieces of at most this size, and for those of `Math.random` in larger ones. */
const JS_SECURE_BYTES_MAX = 256;
/** Python seeds the module random with 624 words. All other random bytes that it asks for are those of `os.urandom`. */
export const PYTHON_SEED_BYTES = 2496;

type Random = WasiOptions["random"];

/** The date and the secure random bytes of one run. Both are simulated unless the order has a date. */
export class ChangingInputs {
  readonly clock: RunClock;
  /** Set once the guest has got something that the next run would not get again. */
  asked: Asked | undefined;

  constructor(readonly order: Pick<RunOrder, "args" | "env" | "script" | "date">) {
    const { date } = order;
    const dateNs = (sleptNs: bigint) => {
      this.asked ??= "the date";
      return date === "live" ? BigInt(Date.now()) * 1_000_000n : BigInt(date!) * 1_000_000n + sleptNs;
    };
    this.clock = new RunClock(date === undefined ? {} : { dateNs });
  }

  /** The source for a guest that starts from the beginning. A compiled module needs random bytes for its hash tables, and keeps the simulated ones. */
  random(simulated: Random): Random {
    const { args, env, script } = this.order;
    const secure = this.secure(simulated);
    if (env.some(([name]) => name === "LUX9_SCRIPT")) {
      let seedLeft = PYTHON_SEED_BYTES;
      return { fill: (into) => ((seedLeft -= into.length) >= 0 ? simulated : secure).fill(into) };
    }
    if (!script && args[0] !== "js") return simulated;
    return { fill: (into) => (into.length > JS_SECURE_BYTES_MAX ? simulated : secure).fill(into) };
  }

  secure(simulated: Random): Random {
    if (this.order.date === undefined) return simulated;
    return {
      fill: (into) => {
        this.asked ??= "secure random bytes";
        for (let at = 0; at < into.length; at += RANDOM_BYTES_MAX) {
          crypto.getRandomValues(into.subarray(at, at + RANDOM_BYTES_MAX) as Uint8Array<ArrayBuffer>);
        }
      },
    };
  }
}
