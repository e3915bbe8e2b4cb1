import assert from "node:assert/strict";
import { newPaperKey, paperRecipient } from "../../format/mod.ts";
import { textsOf } from "../../points/testing/points.ts";
import { type Copy, World } from "../testing/vaults.ts";
import type { UpdateJob } from "./update_job.ts";
import { slow } from "../../../../tests/support/form.ts";

/** A vault that `owner` has started. With `asReleased`, an update knows nothing of guests, as in 0.3.0. */
async function withGuest(
  world: World,
): Promise<{ owner: Copy; member: Copy; guest: Copy; asReleased: Partial<UpdateJob> }> {
  const owner = await world.copy();
  for (const text of ["first", "second"]) {
    await owner.write("plan", text);
    await owner.update();
  }
  const member = await world.copy((await world.restore()).folder);
  const guest = await world.copy((await world.restore()).folder);
  const keys = [owner.key, member.key, guest.key];
  world.members = { readers: keys, writers: keys, guests: [guest.key] };
  for (const copy of [owner, member, guest, owner]) await copy.update();
  return { owner, member, guest, asReleased: { members: { readers: keys, writers: keys } } };
}

async function newKey(): Promise<Partial<UpdateJob>> {
  return { paper: await paperRecipient(await newPaperKey()), replacesPaper: true };
}

Deno.test("a guest adds changes to the owner's disk, but changes no key, retention or restore point", async () => {
  await using world = new World();
  const { owner, guest } = await withGuest(world);
  const { paper, retention } = owner.memory.head!;
  for (
    const request of [
      await newKey(),
      { prunes: { paper, shortens: true } },
      { forgets: "0" },
      { upgrades: true },
      { compresses: false },
    ]
  ) {
    await assert.rejects(guest.update(request), /is a guest/);
  }
  await guest.write("plan", "third");
  await guest.update();
  await guest.store.purge(["plan"]);
  guest.store.retain({ everything: 999, hourly: 999, daily: 9999 });
  await guest.update({ checkpoints: "now", members: { ...world.members!, readers: [guest.key] } });
  await owner.update();
  assert.equal(await owner.text("plan"), "third");
  assert.deepEqual(await textsOf(world, "/plan"), ["first", "second", "third"]);
  assert.deepEqual(owner.memory.head!.retention, retention);
  assert.deepEqual(owner.notices, []);
  assert.deepEqual(owner.memory.paperSuspects, []);
});

Deno.test("a guest administers a vault of its own, and a member that joins it doubts the key", async () => {
  await using world = new World();
  const guest = await world.copy();
  world.members = { readers: [guest.key], writers: [guest.key], guests: [guest.key] };
  await guest.write("plan", "first");
  await guest.update();
  const member = await world.copy((await world.restore()).folder);
  const keys = [guest.key, member.key];
  world.members = { ...world.members, readers: keys, writers: keys };
  const request = await newKey();
  await guest.update(request);
  await member.update();
  assert.equal(member.memory.head!.paper, request.paper);
  assert.deepEqual(member.memory.paperSuspects, [guest.key]);
});

slow.test("a member puts back the key and the retention that an older guest has changed", async () => {
  await using world = new World();
  const { owner, guest, asReleased } = await withGuest(world);
  const { paper, retention } = owner.memory.head!;
  guest.store.retain({ everything: 1, hourly: 1, daily: 1 });
  await guest.update({ ...asReleased, prunes: { paper, shortens: true } });
  await guest.write("plan", "third");
  await guest.update({ ...asReleased, ...await newKey() });
  owner.store.retain({ everything: 1, hourly: 1, daily: 1 });
  const failing = owner.update(
    {},
    (store) => Object.assign(store, { put: () => Promise.reject(new Error("unplugged")) }),
  );
  await assert.rejects(failing, /unplugged/);
  await owner.update();
  assert.match(owner.notices.join(), /A guest has replaced the vault's paper key/);
  assert.deepEqual(await textsOf(world, "/plan"), ["first", "second", "third"]);
  assert.deepEqual(owner.memory.head!.retention, retention);
});

Deno.test("a member's new key stays, although a guest has written since", async () => {
  await using world = new World();
  const { owner, member, guest } = await withGuest(world);
  const request = await newKey();
  await member.update(request);
  await guest.write("plan", "third");
  await guest.update();
  await owner.update();
  assert.equal(owner.memory.head!.paper, request.paper);
});

Deno.test("a guest's key that an older member has accepted is doubted until a member sets one", async () => {
  await using world = new World();
  const { owner, member, guest, asReleased } = await withGuest(world);
  await guest.update({ ...asReleased, ...await newKey() });
  await owner.write("plan", "third");
  await owner.update(asReleased);
  owner.memory = { ...owner.memory, paperSuspects: undefined };
  for (const copy of [owner, member, owner]) {
    await copy.update({ papers: { hasRetired: true } });
    assert.deepEqual(copy.memory.paperSuspects, [guest.key]);
  }
  await owner.update({ replacesPaper: true });
  await member.update();
  for (const copy of [owner, member]) assert.deepEqual(copy.memory.paperSuspects, []);
  assert.deepEqual(await textsOf(world, "/plan"), ["first", "second", "third"]);
});
