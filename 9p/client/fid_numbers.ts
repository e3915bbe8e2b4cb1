import { NineError } from "../../os/mod.ts";
import { NOFID } from "../wire/codec.ts";

/** Allocates a session's fid numbers, reusing only those that were freed. */
export class FidNumbers {
  readonly #free: number[] = [];
  #next = 0;

  /** How many are taken. */
  get inUse(): number {
    return this.#next - this.#free.length;
  }

  take(): number {
    const number = this.#free.pop();
    if (number !== undefined) return number;
    if (this.#next >= NOFID) throw new NineError("EMFILE", `All ${NOFID} fids of the session are in use`);
    return this.#next++;
  }

  give(number: number): void {
    this.#free.push(number);
  }
}
