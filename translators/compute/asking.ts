import type { RequestContext } from "../../9p/mod.ts";
import type { Evaluation } from "./evaluation.ts";
import { Slice } from "../../lib/async/turns.ts";
import { NineError } from "../../os/mod.ts";
import type { Input } from "./inputs/input.ts";
import type { Pins } from "./inputs/stored_input.ts";
import type { OpenTree } from "./trees/tree.ts";
import { FolderReaders } from "./inputs/folder_readers.ts";
import type { Proof } from "./proofs/proof.ts";
import { ALL_READERS } from "./inputs/readers.ts";

/** The longest chain of computed files. */
const DEPTH_MAX = 16;
/** How many inputs are opened for one computed file, including the inputs of its inputs. A page may use several summaries of a full glob. */
const INPUTS_MAX = 50_000;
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
  /** Trees that are open, one each however many members are named. */
  readonly trees: Map<unknown, OpenTree>;
  /** The stored files that have been opened. */
  readonly stored: Input[];
  /** The directories of the recipes with `each` whose outputs have been used. */
  readonly eachDirectories: Set<string>;
  folderReaders: FolderReaders;
  /** The read bits that the directories above the inputs leave, as far as those have been found. */
  readers: number;
  readonly pins: Pins;
  readonly slice: Slice;
  inputs: number;
  /** Whether runs may go to other nodes even if their inputs are here. */
  isSpread: boolean;
  /** Only a size is wanted, which is not worth fetching evicted inputs. */
  isForListing?: boolean;
  /** Batches are computing the outputs of recipes with `each`, so this request must not begin any of those. */
  isBesideBatches?: boolean;
  /** Records what the request looks at from some point on. */
  proof?: Proof;
  /** A proof has spared it the opening of some inputs, so `stored` is incomplete. */
  hasProvedInputs?: boolean;
}

/** An evaluation that is under way. With `start` false, it wants only cached results. */
interface Outer {
  readonly asking: Asking;
  readonly start: boolean;
}

/** By the signal of the evaluation's calls, which passes through every file server. */
const outers = new WeakMap<AbortSignal, Outer>();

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
      trees: new Map(),
      stored: [],
      folderReaders: new FolderReaders(),
      readers: ALL_READERS,
      eachDirectories: new Set(),
      pins: { bytesLeft: PINNED_BYTES_MAX },
      slice: new Slice(),
      inputs: 0,
      isSpread: false,
    });
  }

  /** The evaluation that makes this call, if any. A recipe's walk into a tree stays within its bounds, and in its chain. */
  static of({ signal }: RequestContext): Outer | undefined {
    return outers.get(signal);
  }

  /** Marks the calls with this signal as part of this evaluation. */
  claim(signal: AbortSignal, start: boolean): void {
    outers.set(signal, { asking: this, start });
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

  /** Begins a proof. What the request has found before was not watched, so it has to be found again. */
  record(proof: Proof): void {
    const { shared } = this;
    shared.proof = proof;
    shared.folderReaders = new FolderReaders();
    for (const [id, evaluation] of [...shared.evaluations]) {
      shared.evaluations.delete(id);
      // It stays held, under an id that nobody asks for.
      shared.evaluations.set(Symbol(), evaluation);
    }
  }

  /** One more input; E2BIG where there are too many. */
  count(more = 1): void {
    const { inputsMax } = this.shared;
    if ((this.shared.inputs += more) > inputsMax) {
      throw new NineError(
        "E2BIG",
        `${
          this.way[0].path
        } is computed from more than ${inputsMax} files, including the inputs of its inputs`,
      );
    }
  }

  /** Yields to the event loop if this has run long. Throws the signal's reason if it is aborted. */
  async yieldIfDue(signal: AbortSignal): Promise<void> {
    const turn = this.shared.slice.yieldIfDue();
    if (turn) await turn;
    signal.throwIfAborted();
  }

  /** Releases the evaluations when the request ends, successfully or not. */
  end(): void {
    this.shared.proof?.endRequest();
    for (const evaluation of this.shared.evaluations.values()) evaluation.release();
    this.shared.evaluations.clear();
    for (const { inputs } of this.shared.trees.values()) inputs.release();
    this.shared.trees.clear();
  }
}
