/** Names of one directory that are remembered before the dead ones among them are first looked for. */
const SWEEP_MIN = 1000;

/** The nodes in a directory that somebody still refers to, so that a place is one object. */
export class Children<N extends object> {
  readonly #nodes = new Map<string, WeakRef<N>>();
  #sweepAt = SWEEP_MIN;

  get(name: string): N | undefined {
    return this.#nodes.get(name)?.deref();
  }

  set(name: string, node: N): N {
    if (this.#nodes.size >= this.#sweepAt) {
      for (const [name, ref] of this.#nodes) if (!ref.deref()) this.#nodes.delete(name);
      // Sweeping only after the count doubles keeps the cost per name constant.
      this.#sweepAt = Math.max(SWEEP_MIN, this.#nodes.size * 2);
    }
    this.#nodes.set(name, new WeakRef(node));
    return node;
  }
}
