import { type MountedServer, pathOfText, type Qid, type U64 } from "../../../9p/mod.ts";

/** Lets open files keep their qid.path when the next version numbers its files anew: locks and caches know a file by it. */
export class KeptQids {
  /** The path to show, by the server's own. Empty as long as the versions agree. */
  #shown = new Map<U64, U64>();

  /** Each pair has a file's path on the server, and the path that its clients know. */
  keep(pairs: readonly (readonly [own: U64, known: U64])[]): void {
    const moved = pairs.filter(([own, known]) => own !== known);
    // Another file may now have the known path as its own.
    const displaced = moved.map(([, known]) => [known, pathOfText(crypto.randomUUID())] as const);
    this.#shown = new Map([...displaced, ...moved]);
  }

  shown(qid: Qid): Qid {
    const path = this.#shown.get(qid.path);
    return path === undefined ? qid : { ...qid, path };
  }

  showIn<N, H>(inner: MountedServer<N, H>): MountedServer<N, H> {
    const withQid = <T extends { qid: Qid }>(one: T): T =>
      this.#shown.has(one.qid.path) ? { ...one, qid: this.shown(one.qid) } : one;
    return {
      ...inner,
      hasGlobalQids: false,
      qid: (node) => this.shown(inner.qid(node)),
      getattr: async (...args) => withQid(await inner.getattr(...args)),
      list: async (...args) =>
        (await inner.list!(...args)).map((entry) =>
          withQid(entry.attr && this.#shown.size > 0 ? { ...entry, attr: withQid(entry.attr) } : entry)
        ),
    };
  }
}
