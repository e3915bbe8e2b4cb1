/** A node's record of its connections. The one with the highest sequence number counts. */
export interface LinkState {
  readonly key: string;
  readonly sequence: number;
  /** The members that it has a connection with. */
  readonly links: readonly string[];
  /** Whether it relays, and has an address that every network reaches. */
  readonly isOpenRelay: boolean;
}

/** The sequence number of each record that a node has. */
export type Summary = Readonly<Record<string, number>>;

/** The newest record of each node, as OSPF's link-state database has them (RFC 2328, 12). */
export class LinkStates<State extends LinkState> {
  readonly #states = new Map<string, State>();

  get size(): number {
    return this.#states.size;
  }

  get(key: string): State | undefined {
    return this.#states.get(key);
  }

  values(): MapIterator<State> {
    return this.#states.values();
  }

  isNews({ key, sequence }: Pick<LinkState, "key" | "sequence">): boolean {
    return sequence > (this.#states.get(key)?.sequence ?? 0);
  }

  /** Keeps a record if it is news, and returns whether it was. */
  take(state: State): boolean {
    if (!this.isNews(state)) return false;
    this.#states.set(state.key, state);
    return true;
  }

  /** Drops the records of other keys. */
  keep(isKept: (key: string) => boolean): void {
    for (const key of this.#states.keys()) if (!isKept(key)) this.#states.delete(key);
  }

  /** In the order of the keys, so that equal databases have equal texts. */
  summary(): Summary {
    return Object.fromEntries([...this.#states.keys()].sort().map((key) => [key, this.get(key)!.sequence]));
  }

  /** The records that a node with this summary lacks. */
  newerThan(summary: Summary): State[] {
    return [...this.#states.values()].filter(({ key, sequence }) => sequence > (summary[key] ?? 0));
  }

  /**
   * The nodes that `own` reaches from its links. A link between two others counts only if both name it: the last record of
   * a dead node still names all of its links.
   */
  reached(own: string, links: Iterable<string>): Set<string> {
    const reached = new Set(links);
    for (const key of reached) {
      for (const other of this.#states.get(key)?.links ?? []) {
        if (other === own || reached.has(other)) continue;
        if (this.#states.get(other)?.links.includes(key)) reached.add(other);
      }
    }
    return reached;
  }
}
