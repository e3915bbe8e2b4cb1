/** Hears of changes to stored files and directories. */
export interface TreeWatch extends Disposable {
  /** Call it before looking at the node, or at `name` in it. False if a change there could go unheard. */
  add(node: object, name?: string): boolean;
  hasChanged(): boolean;
}

/**
 * inotify misses stores through a mapping that stays open, so a proof lasts no longer than a mount's cache of a served folder.
 * It also gives the watches back.
 */
const LIFETIME_MS = 60_000;

/** Proves that nothing has changed of what one request has looked at, without another look at each file. */
export class Proof {
  /** Undefined once the proof has ended. */
  #watch: TreeWatch | undefined;
  /** Facts that no watch covers, each with the value that it had at first. */
  readonly #facts = new Map<string, { readonly read: () => unknown; readonly value: unknown }>();
  /** The proofs of the answers that the request took without looking. */
  readonly #premises = new Set<Proof>();
  readonly #timer = setTimeout(() => this.end(), LIFETIME_MS).unref();
  #impossibleUntilMs = 0;
  #isRecording = true;
  #isUsed = false;

  constructor(watch: TreeWatch, readonly onEnd: () => void) {
    this.#watch = watch;
  }

  /** Whether its request is still under way. */
  get isRecording(): boolean {
    return this.#isRecording && this.#watch !== undefined;
  }

  /** Whether it has recently met something that cannot be watched, as another try would. */
  get isImpossible(): boolean {
    return performance.now() < this.#impossibleUntilMs;
  }

  /** See `TreeWatch.add`. */
  addFile(node: object, name?: string): void {
    try {
      if (this.isRecording && !this.#watch!.add(node, name)) this.giveUp();
    } catch {
      // The request's own look at the file reports the error.
      this.end();
    }
  }

  /** The proof holds only while `read` returns the same value. */
  addFact(name: string, read: () => unknown): void {
    if (this.isRecording && !this.#facts.has(name)) this.#facts.set(name, { read, value: read() });
  }

  addPremise(proof: Proof): void {
    this.#premises.add(proof);
  }

  /** An answer relies on it, so it outlasts its request. */
  use(): void {
    this.#isUsed = true;
  }

  endRequest(): void {
    this.#isRecording = false;
    if (!this.#isUsed) this.end();
  }

  holds(): boolean {
    const proofs = new Set<Proof>([this]);
    for (const proof of proofs) {
      if (!proof.#holdsItself()) {
        this.end();
        return false;
      }
      for (const premise of proof.#premises) proofs.add(premise);
    }
    return true;
  }

  #holdsItself(): boolean {
    return this.#watch?.hasChanged() === false &&
      this.#facts.values().every(({ read, value }) => read() === value);
  }

  /** The request depends on something that cannot be watched. */
  giveUp(): void {
    this.#impossibleUntilMs = performance.now() + LIFETIME_MS;
    this.end();
  }

  end(): void {
    if (!this.#watch) return;
    clearTimeout(this.#timer);
    this.#watch[Symbol.dispose]();
    this.#watch = undefined;
    this.#facts.clear();
    this.#premises.clear();
    this.onEnd();
  }
}
