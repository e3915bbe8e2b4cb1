import type { Evaluation } from "./evaluation.ts";
import { Slice } from "../../lib/turns.ts";
import { NineError } from "../../os/mod.ts";
import type { Pins } from "./stored_input.ts";

/** The longest chain of computed files. */
const DEPTH_MAX = 16;
/** How many inputs are opened for one computed file, those of what it is made from included. */
const INPUTS_MAX = 10_000;
/** Of short inputs that are kept in memory for one computed file. */
const PINNED_BYTES_MAX = 16 * 1024 * 1024;

/** One computed file on the way to another, outermost first. */
interface Step {
  readonly id: unknown;
  readonly path: string;
}

/** State shared by all evaluations of one request. */
interface Shared {
  readonly inputsMax: number;
  /** Held evaluations of intermediate outputs, one each however often it is named. */
  readonly evaluations: Map<unknown, Evaluation>;
  readonly pins: Pins;
  readonly slice: Slice;
  inputs: number;
}

/**
 * The context of an evaluation: the request, and the chain of files that led here. However many recipes name
 * each other, each is evaluated once, and there is a bound for all of them together.
 */
export class Asking {
  private constructor(readonly way: readonly Step[], readonly shared: Shared) {}

  static first(inputsMax = INPUTS_MAX): Asking {
    return new Asking([], {
      inputsMax,
      evaluations: new Map(),
      pins: { bytesLeft: PINNED_BYTES_MAX },
      slice: new Slice(),
      inputs: 0,
    });
  }

  /** One file further. ELOOP where it comes back to itself or grows too long. */
  further(step: Step): Asking {
    const way = [...this.way, step];
    if (this.way.some(({ id }) => id === step.id)) {
      throw new NineError(
        "ELOOP",
        `${way.map(({ path }) => path).join(" is computed from ")}: a file cannot be computed from itself`,
      );
    }
    if (way.length > DEPTH_MAX) {
      throw new NineError(
        "ELOOP",
        `${
          way[0].path
        } is computed from other computed files, ${way.length} levels deep; the limit is ${DEPTH_MAX}`,
      );
    }
    return new Asking(way, this.shared);
  }

  evaluated(id: unknown): Evaluation | undefined {
    return this.shared.evaluations.get(id);
  }

  /** Keeps an evaluation, which is held, to the end of the request. */
  keep(id: unknown, evaluation: Evaluation): void {
    this.shared.evaluations.set(id, evaluation);
  }

  /** One more input; E2BIG where there are too many. */
  count(): void {
    const { inputsMax } = this.shared;
    if (++this.shared.inputs > inputsMax) {
      throw new NineError(
        "E2BIG",
        `${
          this.way[0].path
        } is computed from more than ${inputsMax} files, including the inputs of its inputs`,
      );
    }
  }

  /** Yields to the event loop if this has run long. Throws the signal's reason if it is aborted. */
  async breathe(signal: AbortSignal): Promise<void> {
    const turn = this.shared.slice.breathe();
    if (turn) await turn;
    signal.throwIfAborted();
  }

  /** Releases the evaluations when the request ends, successfully or not. */
  end(): void {
    for (const evaluation of this.shared.evaluations.values()) evaluation.release();
    this.shared.evaluations.clear();
  }
}
