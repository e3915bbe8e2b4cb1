import assert from "node:assert/strict";
import { SpecificError } from "../../../os/mod.ts";
import { noise } from "../../../tests/support/noise.ts";
import { OBJECT } from "../store/mod.ts";
import { scrub } from "./scrub.ts";
import { World } from "./testing/vaults.ts";

Deno.test("the steps of a pass read each object once, and go on past an unreadable one", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.write("photo", noise(700_000, 1));
  await copy.update();
  const names = world.files().sort((a, b) => Deno.statSync(b).size - Deno.statSync(a).size)
    .map((path) => path.split("/").at(-1)).filter((name) => OBJECT.test(name));
  const [bad] = names;
  const read = [];
  const withBadSector = (store) => {
    const get = store.get.bind(store);
    store.get = (name) => {
      read.push(name);
      return name === bad ? Promise.reject(new SpecificError("EIO", "bad", "unreadable-object")) : get(name);
    };
    return store;
  };
  const job = { head: copy.memory.head, work: `${copy.store.folder}-work`, bytesMax: 1, durationMsMax: 1e9 };
  const damaged = [];
  for (let after = ""; after !== undefined;) {
    const step = await world.locked("peek", (store) => scrub({ ...job, after }, withBadSector(store)));
    damaged.push(...step.damage.keys());
    after = step.after;
  }
  assert.deepEqual(read, names.toSorted());
  assert.deepEqual(damaged, [bad]);
  copy.memory = { ...copy.memory, damaged };
  await copy.update({}, withBadSector);
  assert.equal(copy.notices.at(-1), "In the vault, 1 object is missing. That is repaired now");
});
