import assert from "node:assert/strict";
import { RETENTION } from "../volume/mod.ts";
import { settle } from "./convergence.ts";
import type { PowerLossCopy } from "./power_loss_copy.ts";
import { World } from "./world.ts";

const YEAR_SEC = 365 * 86_400;
const log = () => {};

async function write(copy: PowerLossCopy, path: string, text: string): Promise<void> {
  copy.write(path, text);
  await copy.catchUp();
}

Deno.test("replicas keep syncing when one's clock is years ahead or in 1970, and so do their peers", async () => {
  for (const skewSec of [YEAR_SEC, 60 * YEAR_SEC, -1_700_000_000]) {
    const world = await World.open({ copies: 3, log });
    try {
      const [a, b, c] = world.copies;
      a.wiring.clock.skewSec = skewSec;
      await write(a, "wrong", "by a wrong clock");
      // A replica with a correct clock writes after that.
      await world.meetings.quiet([0, 1]);
      await write(b, "wrong", "by a right one");
      await world.meetings.quiet([1, 2]);
      a.wiring.clock.skewSec = 0;
      await write(a, "right", "again");
      await write(c, "b", "third");
      await settle(world);
      for (const copy of world.copies) {
        assert.deepEqual(["wrong", "right", "b"].map((path) => copy.read(path)), [
          "by a right one",
          "again",
          "third",
        ]);
      }
    } finally {
      world.close();
    }
  }
});

Deno.test("a clock that is ten years ahead while history is thinned takes none of it", async () => {
  const world = await World.open({ copies: 1, log });
  try {
    const [copy] = world.copies;
    const { clock } = copy.wiring;
    for (let i = 0; i < 30; i++) {
      await write(copy, "b", `version ${i}`);
      clock.step(3600);
    }
    const history = () => copy.index.past.history(copy.at("b"), 100).length;
    const before = history();
    assert.ok(before >= 30);
    for (const skewSec of [10 * YEAR_SEC, -20 * YEAR_SEC, 0]) {
      clock.skewSec = skewSec;
      await write(copy, "other", `by a clock that is wrong by ${skewSec}`);
      copy.writer.garbage.collect(RETENTION);
      copy.index.renew();
      assert.equal(history(), before);
    }
  } finally {
    world.close();
  }
});

Deno.test("a write sets the time of the last change even if that was in the future", async () => {
  const world = await World.open({ copies: 2, log });
  try {
    const [copy, other] = world.copies;
    copy.wiring.clock.skewSec = YEAR_SEC;
    copy.chmod("b", 0o600);
    await copy.catchUp();
    copy.wiring.clock.skewSec = 0;
    copy.append("b", "more");
    await copy.catchUp();
    await world.meetings.quiet([0, 1]);
    for (const each of [copy, other]) {
      const { mtime, ctime } = each.row("b");
      assert.deepEqual(ctime, mtime);
      each.check();
    }
  } finally {
    world.close();
  }
});
