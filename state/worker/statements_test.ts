import assert from "node:assert/strict";
import { copyKey, newCopyKey } from "../record/mod.ts";
import { sign } from "../sync/mod.ts";
import { authorOf } from "../tree/mod.ts";
import { World } from "../testing/copies.ts";

const DAY = 24 * 3600;

Deno.test("a replica's statements are limited to a few incarnations, and timed by the local clock", async () => {
  await World.with(2, (copies) => {
    const member = copyKey(newCopyKey());
    const honest = copyKey(newCopyKey());
    const now = Math.floor(Date.now() / 1000);
    const said = Array.from({ length: 40 }, (_, i) => {
      const author = authorOf(new Uint8Array(8).fill(100 + i));
      return sign({ author, numbers: new Map(), time: now - 100 + i }, member);
    });
    const other = sign({ author: authorOf(new Uint8Array(8).fill(1)), numbers: new Map(), time: 5 }, honest);
    const late = sign({
      author: authorOf(new Uint8Array(8).fill(2)),
      numbers: new Map(),
      time: now + 2 * DAY,
    }, honest);
    const left = [5, ...said.slice(-16).map(({ time }) => time), late.time];
    const known = copies.map(({ writer, index }, i) => {
      for (const { publicKey } of [member, honest]) writer.copy.letIn(publicKey);
      using store = writer.copy.store({ name: "", heals: false, take: () => Promise.resolve([]) });
      // The same statements are kept, whatever their order, and whether they come at once.
      if (i === 0) store.learn(other, ...said, late);
      else for (const each of [other, ...said.toReversed(), late]) store.learn(each);
      const times = store.statements().slice(1).map(({ time }) => time);
      using brief = writer.copy.store({
        name: "",
        heals: false,
        isBrief: true,
        take: () => Promise.resolve([]),
      });
      assert.deepEqual(brief.statements(), store.statements().slice(0, 1));
      index.renew();
      const [, ...seen] = index.copies(now, 0).map(({ seen }) => Date.parse(seen) / 1000);
      // The first release took only the cut-off time.
      assert.ok(index.copies(0).every(({ seen, isLeftOut }) => Date.parse(seen) > 0 && !isLeftOut));
      assert.ok(seen.length >= left.length && seen.every((sec) => sec < now + DAY), `${seen}`);
      return times.sort((a, b) => a - b);
    });
    assert.deepEqual(known, [left, left]);
  });
});
