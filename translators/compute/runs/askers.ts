import { Subscribers } from "../../../os/mod.ts";

/** The users who wait for a run that is shared: they come and go while it waits and runs. */
export class Askers {
  /** In the order in which they came; one may wait several times. */
  readonly #counts = new Map<string, number>();
  #last: string;
  /** `names` has changed. */
  readonly changed = new Subscribers();

  /** `first` requested the run, and is added later. */
  constructor(readonly first: string) {
    this.#last = first;
  }

  get names(): Iterable<string> {
    return this.#counts.keys();
  }

  /** The user whom the run is charged to: the longest waiting one, else the last to leave. */
  get answerable(): string {
    const [longest = this.#last] = this.#counts.keys();
    return longest;
  }

  add(name: string): void {
    const count = this.#counts.get(name) ?? 0;
    this.#counts.set(name, count + 1);
    if (count === 0) this.changed.emit();
  }

  remove(name: string): void {
    const count = this.#counts.get(name)!;
    if (count > 1) this.#counts.set(name, count - 1);
    else {
      this.#counts.delete(name);
      this.#last = name;
      this.changed.emit();
    }
  }
}
