import assert from "node:assert/strict";
import { pair, TGETATTR } from "../../9p/server/eager/testing/peers.ts";
import { Slice, turns } from "./turns.ts";

const REQUESTS = 21;
/** A slice has five pieces. Without a nap between slices, a request waits for hundreds. */
const PIECES_MAX = 50;

Deno.test("Slice.yieldIfDue and turns.next let sockets have their turn between pieces of work", async (t) => {
  await t.step("of 1 ms and more", async () => {
    const slice = new Slice();
    await assertRequestsArrive(async () => {
      spin(0.2);
      await slice.yieldIfDue();
    });
  });
  await t.step("of 0.2 ms, two at a time", () =>
    assertRequestsArrive(async () => {
      const piece = async () => {
        await turns.next();
        spin(0.2);
      };
      await Promise.all([piece(), piece()]);
    }));
});

Deno.test("Slice.yieldIfDue is undefined as long as nothing has taken long", () => {
  assert.equal(new Slice().yieldIfDue(), undefined);
});

/** Counts the pieces of work between the sending of a request and its arrival. */
async function assertRequestsArrive(piece: () => Promise<void>): Promise<void> {
  const ends = await pair();
  using server = ends[0];
  using client = ends[1];
  const counts: number[] = [];
  while (counts.length < REQUESTS) {
    let hasArrived = false;
    const reading = server.read(new Uint8Array(64)).then(() => hasArrived = true);
    await piece();
    const writing = client.write(TGETATTR);
    let pieces = 0;
    for (; !hasArrived && pieces <= PIECES_MAX; pieces++) await piece();
    await Promise.all([reading, writing]);
    counts.push(pieces);
  }
  const median = counts.toSorted((a, b) => a - b)[REQUESTS >> 1];
  assert(median <= PIECES_MAX, `Requests waited for ${counts.join(", ")} pieces`);
}

function spin(ms: number): void {
  for (const end = performance.now() + ms; performance.now() < end;);
}
