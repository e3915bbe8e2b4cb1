import { deepStrictEqual as assertEquals, ok as assert, throws } from "node:assert/strict";
import { meet } from "../testing/channel.ts";
import { Copy } from "../testing/copy.ts";
import { nameOf } from "../testing/chunked.ts";
import {
  type Demand,
  Demands,
  type DemandStore,
  packMessage,
  type Piece,
  type Stored,
  type Unmet,
} from "../mod.ts";

const TEXT = "some words that take a few chunks and lists, so that they come one after the other";

/** A replica that fetches contents when they are read, unless a merge may need them. */
class OnDemandCopy extends Copy implements DemandStore {
  isOnDemand = true;

  putsOff({ isNeeded }: Stored): boolean {
    return this.isOnDemand && !isNeeded;
  }

  override lacking(): readonly Piece[] {
    return this.isOnDemand ? [] : super.lacking();
  }

  /** The whole content, whatever the range: chunks here have only a few bytes. */
  *lackingOf({ descriptor }: Pick<Demand, "descriptor">): Generator<Piece> {
    for (const piece of this.absent.values()) {
      if (nameOf(descriptor).endsWith(nameOf(piece.id))) yield* this.#below(piece);
    }
  }

  *#below(piece: Piece): Generator<Piece> {
    if (!this.hasChunk(piece.id)) return yield piece;
    if (piece.depth > 0) { for (const each of this.piecesOf(piece)) yield* this.#below(each); }
  }

  demand(path: string): Demand {
    const [row] = [...this.tree.index.nodes()].filter(({ content }) => content?.size === path.length);
    return { descriptor: row.content!.descriptor, start: 0, end: path.length, withLists: false };
  }
}

async function fixture(): Promise<[Copy, OnDemandCopy]> {
  const a = Copy.first(1);
  const b = new OnDemandCopy(2);
  a.tree.write("f", TEXT);
  a.tree.write("g.md", "a\n", true);
  a.flush();
  const [, session] = await meet(a, b);
  assertEquals([session.ending?.kind, session.summary.putOff, session.summary.absent], ["done", 1, 0]);
  return [a, b];
}

/** Relays messages between two peers until both are silent, and returns their number. */
function talk(one: ReturnType<Demands["meet"]>, other: ReturnType<Demands["meet"]>): number {
  for (let count = 0;; count++) {
    const there = one.next();
    const back = other.next();
    if (there) other.receive(there);
    if (back) one.receive(back);
    if (!there && !back) return count;
  }
}

const whole = (copy: Copy): DemandStore => ({
  chunk: (id) => copy.chunk(id),
  putChunk: (id, bytes) => copy.putChunk(id, bytes),
  lackingOf: () => [],
});

Deno.test("a session defers contents that no merge needs, until the replica becomes whole", async () => {
  const [a, b] = await fixture();
  const { content } = [...b.tree.index.nodes()].find(({ content }) => content?.size === TEXT.length)!;
  assertEquals(b.chunked.read(content!), undefined);
  assertEquals(b.tree.read("g.md"), "a\n");
  // Both edit the text, and merge it to the same result.
  b.tree.write("g.md", "a\nb\n", true);
  b.flush();
  a.tree.write("g.md", "0\na\n", true);
  a.flush();
  await meet(a, b);
  assertEquals(b.tree.tree(), a.tree.tree());
  b.isOnDemand = false;
  const [, session] = await meet(a, b);
  assert(session.summary.received.chunks > 8);
  assert(b.chunked.read(content!) !== undefined);
  assertEquals((await meet(a, b))[1].summary.received.chunks, 0);
});

Deno.test("a demand requests lists first and each chunk once, and is answered when complete", async () => {
  const [a, b] = await fixture();
  const answers: [number, Unmet | undefined][] = [];
  const mine = new Demands(b, (id, unmet) => answers.push([id, unmet]));
  mine.add(1, b.demand(TEXT));
  assertEquals(answers.splice(0), [[1, "nobody"]]);
  let news = 0;
  const here = mine.meet(() => news++);
  const there = new Demands(whole(a), () => {}).meet(() => {});
  mine.add(2, b.demand(TEXT));
  mine.add(3, b.demand(TEXT));
  mine.add(4, b.demand(TEXT));
  mine.remove(4);
  assertEquals(news, 1, "they wait for one and the same");
  assert(talk(here, there) >= 3);
  assertEquals(answers.splice(0), [[2, undefined], [3, undefined]]);
  mine.add(5, b.demand(TEXT));
  assertEquals(answers, [[5, undefined]], "it is here");
});

Deno.test("a chunk that one peer lacks is requested from another; the demand fails if none has it or all leave", async () => {
  const [a, b] = await fixture();
  const answers: (Unmet | undefined)[] = [];
  const mine = new Demands(b, (_, unmet) => answers.push(unmet));
  const meets = (copy: Copy) => [mine.meet(() => {}), new Demands(whole(copy), () => {}).meet(() => {})];
  const [poor, poorThere] = meets(new Copy(3));
  mine.add(1, b.demand(TEXT));
  talk(poor, poorThere);
  assertEquals(answers.splice(0), ["nowhere"]);
  const [rich, richThere] = meets(a);
  mine.add(2, b.demand(TEXT));
  while (talk(poor, poorThere) + talk(rich, richThere) > 0);
  assertEquals(answers.splice(0), [undefined]);

  const c = new OnDemandCopy(4);
  await meet(a, c);
  const others = new Demands(c, (_, unmet) => answers.push(unmet));
  const silent = others.meet(() => {});
  others.add(1, c.demand(TEXT));
  assertEquals(answers, []);
  silent.leave();
  assertEquals(answers, ["nobody"]);
});

Deno.test("unrequested chunks, wrong bytes and other messages end an on-demand connection", async () => {
  const [, b] = await fixture();
  const mine = new Demands(b, () => {});
  const here = mine.meet(() => {});
  const id = new Uint8Array(32);
  throws(
    () => here.receive(packMessage({ kind: "chunks", chunks: [{ id, bytes: undefined }] })),
    /not requested/,
  );
  mine.add(1, b.demand(TEXT));
  const [{ id: wanted }] = b.lackingOf(b.demand(TEXT));
  const lie = packMessage({ kind: "chunks", chunks: [{ id: wanted, bytes: new Uint8Array(9) }] });
  throws(() => here.receive(lie), /damaged chunk/);
  throws(() => here.receive(packMessage({ kind: "ack", count: 1 })), /ack arrived/);
  const want = packMessage({ kind: "want", ids: Array.from({ length: 128 }, () => id) });
  for (let i = 0; i < 2; i++) here.receive(want);
  throws(() => here.receive(want), /were requested/);
});

Deno.test("demands that keep the link busy share their rounds, and a lone demand waits for none", () => {
  const here = new Set<number>();
  const answered: number[] = [];
  const rounds: (() => void)[] = [];
  let walks = 0;
  const idOf = (number: number) => new Uint8Array(32).fill(number);
  const demands = new Demands(
    {
      chunk: () => undefined,
      putChunk: (id) => Boolean(here.add(id[0])),
      *lackingOf({ start, end }) {
        walks++;
        for (let i = start; i < end; i++) if (!here.has(i)) yield { id: idOf(i) } as Piece;
      },
    },
    (id) => answered.push(id),
    (round) => rounds.push(round),
  );
  const peer = demands.meet(() => {});
  const add = (id: number, start: number, end: number) =>
    demands.add(id, { descriptor: new Uint8Array(), start, end, withLists: false });
  function arrive(start: number, end: number): void {
    for (let i = start; i < end; i++) {
      peer.receive(packMessage({ kind: "chunks", chunks: [{ id: idOf(i), bytes: Uint8Array.of(i) }] }));
    }
  }

  add(1, 0, 150);
  arrive(0, 150);
  assertEquals([answered.splice(0), rounds], [[1], []]);

  add(2, 150, 160);
  add(3, 160, 250);
  walks = 0;
  arrive(150, 200);
  assertEquals([answered, walks, rounds.length], [[], 0, 1]);
  rounds.pop()!();
  assertEquals(answered.splice(0), [2]);

  // A link that is about to run dry does not wait for the round either.
  add(4, 250, 251);
  arrive(200, 251);
  assertEquals(answered, [3, 4]);
});
