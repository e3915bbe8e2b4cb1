import type { Answer, Line } from "../protocol/control.ts";
import type { HostAsk } from "../protocol/messages.ts";
import { RunStop } from "./stop.ts";

type InputAsk = { readonly op: "stdin"; readonly offset: number; readonly count: number };

/** The calls of one run to the node, of which only one may be under way. The next chunk of the input can be asked for ahead. */
export class Calls {
  #next: InputAsk | undefined;
  /** `take` is set if another call has needed the line meanwhile. */
  #ahead: { readonly ask: InputAsk; take?: () => Answer } | undefined;

  /** `wait` returns when the call is answered, and throws a RunStop if the run ends before that. */
  constructor(
    readonly line: Line,
    readonly post: (call: number, ask: HostAsk) => void,
    readonly wait: () => void,
  ) {}

  ask(ask: HostAsk): Answer {
    const ahead = this.#ahead;
    const isAhead = ask.op === "stdin" && ask.offset === ahead?.ask.offset && ask.count === ahead.ask.count;
    if (isAhead) this.#ahead = undefined;
    else {
      this.settle();
      this.post(this.line.nextCall(), ask);
    }
    const answer = isAhead && ahead.take ? ahead.take() : this.#take();
    if (ask.op === "stdin") {
      this.#next = { op: "stdin", offset: ask.offset + answer.raw.length, count: ask.count };
    }
    return answer;
  }

  /** Has the node read the chunk behind the last one while the guest works. */
  readAhead(): void {
    this.#ahead = { ask: this.#next! };
    this.post(this.line.nextCall(), this.#next!);
  }

  /** Frees the line. An error in the chunk that was read ahead counts only if the guest gets there. */
  settle(): void {
    const ahead = this.#ahead;
    if (!ahead || ahead.take) return;
    try {
      const raw = this.#take().raw.slice();
      ahead.take = () => ({ raw });
    } catch (thrown) {
      if (thrown instanceof RunStop) throw thrown;
      ahead.take = () => {
        throw thrown;
      };
    }
  }

  #take(): Answer {
    this.wait();
    return this.line.take();
  }
}
