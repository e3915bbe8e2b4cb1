import { type Entry, type Export, type MaybePromise, type Qid, Qt, S } from "../../../9p/mod.ts";
import { namesOnTheWay } from "../../../policies/mod.ts";

/** An open directory that only leads to exports. It lists the names that do. */
export class WayListing {
  #names: readonly string[] = [];

  constructor(readonly dir: string) {}

  /** `find` returns the qid of a name, or undefined if it does not exist. */
  async list(
    cookie: Entry["cookie"],
    max: number,
    exports: readonly Export[],
    find: (name: string) => MaybePromise<Qid | undefined>,
  ): Promise<Entry[]> {
    if (cookie === 0) this.#names = namesOnTheWay(exports, this.dir);
    const entries: Entry[] = [];
    for (let at = Number(cookie); at < this.#names.length && entries.length < max; at++) {
      const name = this.#names[at];
      const qid = await find(name);
      if (qid) entries.push({ name, qid, cookie: at + 1, mode: qid.type & Qt.DIR ? S.IFDIR : S.IFREG });
    }
    return entries;
  }
}
