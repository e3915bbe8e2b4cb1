import { NineError } from "../../../os/mod.ts";
import { KEY_BYTES, unpackRecord } from "../../../state/record/mod.ts";
import {
  type Fetching,
  isNewer,
  type Message,
  packMessage,
  packStatement,
  type Piece,
  PROTOCOL,
  speakerOf,
  type Statement,
  unpackMessage,
  unpackStatement,
} from "../../../state/sync/mod.ts";
import { type Author, AUTHOR_BYTES, authorOf } from "../../../state/tree/mod.ts";
import { type Head, LACKING_MAX, type Numbers, type Vector } from "../head/mod.ts";
import { Conversation, type Replica } from "./conversation.ts";
import { LogWriter, recordsBeyond } from "./record_log.ts";
import { type Pass, repliesTo, rootsOf, uploadOf } from "./uploads.ts";
import { freeNow } from "../../../lib/free_now.ts";
import type { OpenVault } from "../objects/mod.ts";

const STATEMENTS_MAX = 256;

/** No digest of statements equals this, so the replica always sends its own. */
const NO_DIGEST = new Uint8Array(16);

export interface SessionOptions {
  /** Whether the replica's records go into the vault. */
  readonly stores: boolean;
  /** Whether each change of the log becomes a version of its own in the replica's history. */
  readonly replays?: boolean;
  /** The member that answers for the vault's records. */
  readonly peer?: string;
  /** Records up to these have their contents in the vault already. */
  readonly complete?: Numbers;
  readonly pass?: Pass;
}

export type Outcome =
  /** `changes` has yet to be committed, and is undefined if nothing is new. `refusal` is about a record that the replica refused. */
  | { readonly kind: "done"; readonly changes?: Partial<Head>; readonly refusal?: string }
  /** The replica has taken a new author, and needs another session. */
  | { readonly kind: "again" }
  /** The replica has all that the vault has, but has pruned records that the vault lacks. */
  | { readonly kind: "behind" }
  /** The log cannot bring the replica up to date: it needs the vault's state. */
  | { readonly kind: "apart" };

/** Exchanges records and their chunks between a replica and the state `head` of a vault. Throws Damaged. */
export async function runSession(
  vault: OpenVault,
  head: Head,
  replica: Replica,
  options: SessionOptions,
): Promise<Outcome> {
  using talk = await Conversation.begin(replica, {
    do: "sync",
    settles: true,
    isVault: true,
    replays: options.replays,
    peer: options.peer,
  });
  const hello = unpackMessage(await talk.expect());
  if (hello.kind !== "hello") throw new NineError("EIO", `The volume began an exchange with ${hello.kind}`);
  return await new Session(vault, head, talk, hello, options).run();
}

export function numbersOf(vector: Vector): Numbers {
  return vector.map(([author, { number }]) => [author, number]);
}

type Of<Kind> = Extract<Message, { kind: Kind }>;

/**
 * The vault's side of the sync protocol. `Session` of state/sync cannot play it: that reads its store synchronously, and
 * resolves forks by rewriting records.
 */
class Session {
  readonly #vector: Map<string, Vector[number][1]>;
  readonly #log: LogWriter;
  readonly #copies: Set<string>;
  readonly #lacking: Piece[] = [];
  readonly #statements: Map<string, Statement>;
  #outgoing: AsyncGenerator<Uint8Array[]> | undefined;
  /** Batches of records that wait for their chunks. */
  readonly #incoming: (readonly Uint8Array[])[] = [];
  #upload: { readonly fetching: Fetching; readonly roots: readonly Piece[] } | undefined;
  #isLast: boolean;
  #isDone = false;
  #isNews = false;
  #sent = 0;
  #taken = 0;
  #addedBytes = 0;
  #refusal: string | undefined;

  constructor(
    readonly vault: OpenVault,
    readonly head: Head,
    readonly talk: Conversation,
    readonly hello: Of<"hello">,
    readonly options: SessionOptions,
  ) {
    this.#vector = new Map(head.vector);
    this.#log = new LogWriter(vault.objects, head.log);
    this.#copies = new Set(head.copies);
    const statements = head.statements.map((text) => unpackStatement(Uint8Array.fromBase64(text)));
    this.#statements = new Map(statements.map((each) => [speakerOf(each), each]));
    this.#isLast = !options.stores || [...hello.vector.keys()].every((author) => !this.#isAhead(author));
  }

  async run(): Promise<Outcome> {
    const { head, hello, talk, options } = this;
    const has = (author: string) => hello.vector.get(author as Author)?.number ?? 0;
    const isLacking = head.vector.some(([author, { number }]) => number > has(author));
    if (head.floor.some(([author, number]) => number > has(author))) return { kind: "apart" };
    // Nobody waits for an unknown replica, so the log may delete the remains of a file that it has written to.
    const isKnown = [...head.copies, ...head.writers].includes(hello.key.toHex());
    if (!isKnown && isLacking && this.#isAhead(hello.author)) return { kind: "apart" };
    await this.#greet();
    if (isLacking) this.#outgoing = recordsBeyond(this.vault.objects, head.log, has);
    await this.#sendRecords();
    if (options.stores && head.lacking.length > 0) {
      await this.#beginUpload(head.lacking.map((piece) => ({ ...piece, id: Uint8Array.fromHex(piece.id) })));
      // A batch without records, which ends when these contents have come.
      this.#incoming.push([]);
    }
    await this.#advance();
    for (let bytes = await talk.receive(); bytes !== undefined; bytes = await talk.receive()) {
      const message = unpackMessage(bytes);
      if (message.kind === "probe") return { kind: "apart" };
      await this.#take(message);
      if (message.kind === "chunks") freeNow(bytes);
    }
    const { ended, next } = talk.told !== undefined && "ended" in talk.told
      ? talk.told
      : { ended: undefined, next: undefined };
    if (next === "again") return { kind: "again" };
    if (ended?.kind === "gone" && !isLacking) return { kind: "behind" };
    if (ended?.kind === "refused") throw new NineError("EIO", ended.reason);
    if (ended === undefined || ended.kind === "cut") {
      throw new NineError("EIO", "The volume ended the exchange early");
    }
    if (ended.kind !== "done") return { kind: "apart" };
    return { kind: "done", refusal: this.#refusal, ...options.stores && { changes: await this.#changes() } };
  }

  #isAhead(author: string): boolean {
    return (this.hello.vector.get(author as Author)?.number ?? 0) > (this.#vector.get(author)?.number ?? 0);
  }

  async #greet(): Promise<void> {
    const { head, hello, options } = this;
    const vector = new Map<Author, { number: number; hash: Uint8Array }>(
      head.vector.map((
        [author, { number, hash }],
      ) => [author as Author, { number, hash: Uint8Array.fromHex(hash) }]),
    );
    // Claiming the replica's records keeps it from sending them.
    if (!options.stores) {
      for (const [author, last] of hello.vector) if (this.#isAhead(author)) vector.set(author, last);
    }
    await this.#send({
      kind: "hello",
      protocol: PROTOCOL,
      format: hello.format,
      volume: new TextEncoder().encode(head.volume),
      author: authorOf(new Uint8Array(AUTHOR_BYTES)),
      key: new Uint8Array(KEY_BYTES),
      name: "vault",
      vector,
      statements: NO_DIGEST,
    });
    for (const each of this.#statements.values()) {
      await this.#send({ kind: "statements", statements: [each], isLast: false });
    }
    await this.#send({ kind: "statements", statements: [], isLast: true });
  }

  async #take(message: Message): Promise<void> {
    switch (message.kind) {
      case "statements":
        return this.#learn(message.statements);
      case "done":
        return this.#learn(message.statement ? [message.statement] : []);
      case "ack":
        if (message.count === this.#sent) await this.#sendRecords();
        return;
      case "want":
        return await this.#serve(message.ids);
      case "refuse":
        this.#refusal ??= message.reason;
        return;
      case "records":
        this.#incoming.push(message.records);
        this.#isLast = message.isLast;
        return await this.#advance();
      case "chunks":
        await this.#takeChunks(message.chunks);
        return await this.#advance();
    }
  }

  /** One bundle at a time, which stays within the replica's window. */
  async #sendRecords(): Promise<void> {
    if (this.#outgoing === undefined) return;
    const { value: records = [], done = false } = await this.#outgoing.next();
    if (done) this.#outgoing = undefined;
    this.#sent += records.length;
    await this.#send({ kind: "records", records, isLast: done });
  }

  async #serve(ids: readonly Uint8Array[]): Promise<void> {
    const stored = await this.vault.chunks();
    for await (const reply of repliesTo(ids, (id) => stored.read(id))) await this.#send(reply);
  }

  async #takeChunks(chunks: Of<"chunks">["chunks"]): Promise<void> {
    const stored = await this.vault.chunks();
    const take = async (chunks: Of<"chunks">["chunks"]) => {
      this.#isNews ||= chunks.some(({ id, bytes }) => bytes !== undefined && !stored.has(id));
      this.#upload!.fetching.receive({ kind: "chunks", chunks });
      await this.vault.flush();
    };
    await take(chunks.filter(({ bytes }) => bytes !== undefined));
    const elsewhere: Uint8Array[] = [];
    for (const { id } of chunks.filter(({ bytes }) => bytes === undefined)) {
      // A list that the replica never fetched.
      const bytes = await stored.read(id);
      if (bytes) await take([{ id, bytes }]);
      else elsewhere.push(id);
    }
    const found = elsewhere.length > 0 ? await this.options.pass?.(elsewhere) : [];
    for (const [i, id] of elsewhere.entries()) await take([{ id, bytes: found?.[i] }]);
  }

  /** Stores each batch of records once its chunks are stored, and says when nothing is left. */
  async #advance(): Promise<void> {
    const complete = new Map(this.options.complete);
    for (; this.#incoming.length > 0; this.#incoming.shift()) {
      const [batch] = this.#incoming;
      if (this.#upload === undefined) {
        const records = batch.map(unpackRecord);
        await this.#beginUpload(
          rootsOf(records.filter(({ record }) => record.number > (complete.get(record.author) ?? 0))),
        );
      }
      const want = this.#upload?.fetching.ask();
      if (want) await this.#send(want);
      if (this.#upload?.fetching.isThrough === false) return;
      for (const root of this.#upload?.fetching.absent ?? []) {
        if (this.#lacking.length < LACKING_MAX) this.#lacking.push(this.#upload!.roots[root]);
      }
      this.#upload = undefined;
      for (const bytes of batch) await this.#store(bytes);
      if (batch.length > 0) await this.#send({ kind: "ack", count: this.#taken });
    }
    if (!this.#isLast || this.#isDone) return;
    this.#isDone = true;
    await this.#send({ kind: "done", statement: undefined });
  }

  async #beginUpload(roots: readonly Piece[]): Promise<void> {
    if (roots.length > 0) this.#upload = { fetching: uploadOf(await this.vault.chunks(), roots), roots };
  }

  async #store(bytes: Uint8Array): Promise<void> {
    const signed = unpackRecord(bytes);
    const { author, number, vouches } = signed.record;
    await this.#log.add(signed, bytes);
    this.#vector.set(author, { number, hash: signed.hash.toHex() });
    for (const key of vouches) this.#copies.add(key.toHex());
    this.#taken++;
    this.#addedBytes += bytes.length;
    this.#isNews = true;
  }

  #learn(statements: readonly Statement[]): void {
    for (const statement of statements) {
      const before = this.#statements.get(speakerOf(statement));
      if (before !== undefined && !isNewer(statement, before)) continue;
      this.#statements.set(speakerOf(statement), statement);
      // News of other replicas is not worth a head of its own.
      this.#isNews ||= statement.author === this.hello.author;
    }
  }

  async #changes(): Promise<Partial<Head> | undefined> {
    const { head, hello } = this;
    const isSupplied = this.#lacking.length < head.lacking.length && head.lacking.length < LACKING_MAX;
    if (!this.#isNews && !isSupplied) return undefined;
    const key = hello.key.toHex();
    const statements = [...this.#statements.values()].sort((a, b) => b.time - a.time).slice(
      0,
      STATEMENTS_MAX,
    );
    // A full list also stands for contents that did not fit, so only a checkpoint shortens it.
    const lacking = head.lacking.length >= LACKING_MAX
      ? head.lacking
      : this.#lacking.map((piece) => ({ ...piece, id: piece.id.toHex() }));
    return {
      log: await this.#log.finish(),
      vector: [...this.#vector],
      copies: [...this.#copies],
      lacking,
      writers: [...new Set([...head.writers, key])],
      statements: statements.map((each) => packStatement(each).toBase64()),
      // Each change also leaves a small pack.
      addedBytes: head.addedBytes + (this.#taken > 0 ? this.#addedBytes + 4096 : 0),
    };
  }

  #send(message: Parameters<typeof packMessage>[0]): Promise<void> {
    return this.talk.send(packMessage(message));
  }
}
