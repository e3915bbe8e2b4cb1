import { compareBytes, Malformed } from "../tree/mod.ts";
import { FILL_BYTES, type Statements } from "./protocol/messages.ts";
import {
  digestOf,
  isNewer,
  isSigned,
  packStatement,
  speakerOf,
  type Statement,
} from "./protocol/statement.ts";
import type { SyncStore } from "./protocol/sync_store.ts";
import { AUTHORS_MAX } from "./protocol/vector.ts";

/** Gossips statements within a session: if the two sides' digests differ, each sends all that it knows. */
export class StatementGossip {
  readonly #store: Pick<SyncStore, "self" | "authors" | "statements" | "learn" | "foundLoss">;
  /** The statements that this replica knew when it sent its hello. */
  #own: readonly Statement[] = [];
  #digest: Uint8Array | undefined;
  #toSend: Statement[] = [];
  #owes = false;
  #awaits = true;
  #heard = 0;

  constructor(store: Pick<SyncStore, "self" | "authors" | "statements" | "learn" | "foundLoss">) {
    this.#store = store;
  }

  /** Whether this side still has statements to send. `awaits` says the same of the peer. */
  get owes(): boolean {
    return this.#owes;
  }

  get awaits(): boolean {
    return this.#awaits;
  }

  /** Takes a snapshot of the known statements, and returns its digest. */
  digest(): Uint8Array {
    this.#own = this.#store.statements();
    return this.#digest = digestOf(this.#own);
  }

  /** Compares the peer's digest with this side's, and queues all statements if they differ. */
  compare(digest: Uint8Array): void {
    this.#awaits = compareBytes(digest, this.#digest ?? digestOf(this.#own)) !== 0;
    this.#owes = this.#awaits;
    if (this.#owes) this.#toSend = [...this.#own];
  }

  next(): Statements {
    const statements: Statement[] = [];
    let bytes = 0;
    while (this.#toSend.length > 0 && bytes < FILL_BYTES) {
      const statement = this.#toSend.shift() as Statement;
      bytes += packStatement(statement).length;
      statements.push(statement);
    }
    this.#owes = this.#toSend.length > 0;
    return { kind: "statements", statements, isLast: !this.#owes };
  }

  /** This replica's own statement for the end of the session, if it has changed. */
  last(): Statement | undefined {
    const self = speakerOf(this.#store.self);
    const said = this.#own.find((each) => speakerOf(each) === self);
    const statement = this.#store.statements().find((each) => speakerOf(each) === self);
    const isNew = statement && (!said || isNewer(statement, said));
    return isNew ? statement : undefined;
  }

  /** Throws Malformed for unrequested statements, and for those that `learn` rejects. */
  receive({ statements, isLast }: Statements): void {
    if (!this.#awaits) throw new Malformed("Statements arrived that were not requested");
    this.learn(statements);
    if (isLast) this.#awaits = false;
  }

  /**
   * Stores the statements that are newer than the known ones. Throws Malformed for a bad signature or too
   * many.
   */
  learn(statements: readonly Statement[]): void {
    this.#heard += statements.length;
    if (this.#heard > AUTHORS_MAX) {
      throw new Malformed(`${this.#heard} copies sent statements; the limit is ${AUTHORS_MAX}`);
    }
    const known = new Map(this.#store.statements().map((each) => [speakerOf(each), each]));
    const authors = this.#store.authors();
    const self = speakerOf(this.#store.self);
    const news: Statement[] = [];
    for (const each of statements) {
      const speaker = speakerOf(each);
      const before = known.get(speaker);
      const key = authors.get(each.author)?.key;
      if (key && compareBytes(key, each.key) !== 0) continue;
      if (speaker === self) {
        const hadMore = [...each.numbers].some(([author, number]) =>
          number > (authors.get(author)?.number ?? 0)
        );
        if (hadMore && isSigned(each)) this.#store.foundLoss?.(each);
      }
      if (speaker === self || before && !isNewer(each, before)) continue;
      if (!isSigned(each)) throw new Malformed("A statement of a copy is not signed by that copy");
      news.push(each);
    }
    if (news.length > 0) this.#store.learn(...news);
  }
}
