/** The hazards of `lux9 mount --allow-stale`, one by one. model_test.ts mixes them at random. */
import assert from "node:assert/strict";
import { O, S, type Tree } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { PENDING_MAX } from "../../servers/remote/cache/early_opens.ts";
import { KEPT_MS } from "../../servers/remote/cache/stale_sessions.ts";
import { SAVE_MS } from "../../servers/remote/cache/unseen_changes.ts";
import { until } from "../support/slowness.ts";
import { World, type WorldOptions } from "./world.ts";

const DIR = "/n/far/mem/d";
const FILE = `${DIR}/f`;
const LOCK = { type: "write", start: 0, length: 0, procId: 1, clientId: "c" } as const;

const namesIn = async (tree: Tree) => (await Array.fromAsync(tree.list(DIR))).map(({ name }) => name);
const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

/** An open, a listing and a missing name. */
async function lookAround(tree: Tree): Promise<void> {
  assert.equal(await tree.readText(FILE), "old");
  assert.deepEqual(await namesIn(tree), ["f"]);
  await assert.rejects(tree.stat(`${DIR}/new`), { code: "ENOENT" });
}

/** A mount that has looked around once. */
async function start(options?: WorldOptions) {
  const world = await World.start(options);
  const far = await world.client(world.far);
  await far.mkdir("/mem/d");
  await far.writeFile("/mem/d/f", "old");
  const mount = await world.staleMount();
  await world.run(lookAround(mount));
  return { world, far, mount, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

Deno.test("only a mount with --allow-stale is answered without a round trip, and each of its opens is audited", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.writeFile("/policies/audit.yaml", "rules: [{audit: read, who: everyone, path: /mem/d/f}]");
  await world.pass(100);
  await world.run(lookAround(mount));
  const audited = async () =>
    (await far.readText("/log/audit")).match(/"action":"read","path":"\/mem\/d\/f"/g)?.length;
  assert.equal(await audited(), 1);
  assert.equal(await world.roundTrips(() => lookAround(mount)), 0);
  await world.pass(100);
  assert.equal(await audited(), 2);

  const ninePFuse = await world.staleMount("9P2000");
  assert.equal(await world.roundTrips(() => lookAround(ninePFuse)), 0);
  const command = await world.client(world.near);
  assert(await world.roundTrips(() => lookAround(command)) >= 3);
});

Deno.test("after a second of a stalled link, a mount waits, also with a file that is open already", async () => {
  await using test = await start();
  const { world, mount } = test;
  world.isStalled = true;
  const file = await mount.open(FILE);
  await world.pass(1000);
  world.allow();
  const requests = [
    file.readBytes(0, 10),
    file.getattr(),
    mount.open(FILE),
    namesIn(mount),
    mount.stat(`${DIR}/new`),
  ];
  let answers = 0;
  for (const request of requests) Promise.allSettled([request]).then(() => answers++);
  await world.pass(1000);
  assert.equal(answers, 0);
  // The right was withdrawn meanwhile, which the open that nobody awaited has found.
  const results = await world.run(Promise.allSettled(requests));
  assert.deepEqual(results.map(({ status }) => status), requests.map(() => "rejected"));
});

Deno.test("only so many opens go unawaited", async () => {
  await using test = await start();
  const { world, mount } = test;
  const walked = await mount.walk(FILE);
  const files = await Promise.all(Array.from({ length: PENDING_MAX + 1 }, () => walked.clone()));
  assert.equal(
    await world.roundTrips(() => Promise.all(files.slice(1).map((file) => file.open(O.RDONLY)))),
    0,
  );
  assert.equal(await world.roundTrips(() => files[0].open(O.RDONLY)), 1);
});

Deno.test("a reader keeps the file that it opened, whoever replaces it in that moment", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  // The node keeps the fids of some hundred recent files, and such a fid would still open the old file.
  await far.mkdir("/mem/many");
  for (let i = 0; i < 300; i++) await far.writeFile(`/mem/many/${i}`, "");
  const pushOutFids = async () => {
    for await (const { name } of mount.list("/n/far/mem/many")) await mount.stat(`/n/far/mem/many/${name}`);
  };
  await world.run(pushOutFids());
  await far.writeFile("/mem/d/g", "newer");
  await far.rename("/mem/d/g", "/mem/d/f");
  const file = await mount.open(FILE);
  await world.pass(100);
  assert.equal(textOf(await world.run(file.readBytes(0, 10))), "old");
  assert.equal((await world.run(file.getattr())).size, 3);
  assert.equal(await world.run(mount.readText(FILE)), "newer");
  // The other node has never checked that open, so its bytes last only for their second.
  await world.pass(1000);
  await assert.rejects(world.run(file.readBytes(0, 10)), { code: "ESTALE" });
  await assert.rejects(world.run(mount.remove(FILE)), { code: "ESTALE" });
  await world.pass(1000);

  await world.run(mount.readText(FILE));
  await world.run(pushOutFids());
  const removed = await mount.open(FILE);
  await world.run(mount.remove(FILE));
  await world.pass(1500);
  assert.equal(textOf(await world.run(removed.readBytes(0, 10))), "newer");
});

Deno.test("a name that the cache has hidden is neither created twice nor replaced unseen", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.writeFile("/mem/d/new", "theirs");
  // This is how a program without RENAME_NOREPLACE avoids replacing a file.
  await assert.rejects(mount.walk(`${DIR}/new`), { code: "ENOENT" });
  await assert.rejects(world.run(mount.rename(FILE, `${DIR}/new`)), { code: "ESTALE" });
  assert.equal(await far.readText("/mem/d/new"), "theirs");
  assert.equal((await world.run(mount.stat(`${DIR}/new`))).size, 6);

  await assert.rejects(world.run(mount.stat(`${DIR}/lock`)), { code: "ENOENT" });
  await far.writeFile("/mem/d/lock", "theirs");
  await assert.rejects(world.run(mount.create(`${DIR}/lock`, 0o644, O.WRONLY | O.EXCL)), { code: "EEXIST" });
  assert.equal(await world.run(mount.readText(`${DIR}/lock`)), "theirs");
});

Deno.test("a new file does not go into a folder that has just lost its name", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  // A kernel remembers this name, and sends no walk to it again.
  const folder = await mount.walk(DIR);
  await world.pass(600);
  await far.rename("/mem/d", "/mem/archive");
  await far.mkdir("/mem/d");
  await assert.rejects(folder.walk(["new"]), { code: "ENOENT" });
  await assert.rejects(world.run(folder.create("new", { mode: 0o644 }, O.WRONLY)), { code: "ESTALE" });
  await assert.rejects(far.stat("/mem/archive/new"), { code: "ENOENT" });
});

Deno.test("a lock on a file that was opened early asks, shows the last holder's writes, and ends with the close", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  const there = await far.open("/mem/d/f", O.RDWR);
  await there.write(0, new TextEncoder().encode("new"));
  const file = await mount.open(FILE);
  assert(await world.run(file.lock({ ...LOCK, type: "read" })));
  assert.equal(textOf(await world.run(file.readBytes(0, 10))), "new");
  assert.equal(await there.lock(LOCK), false);
  await world.run(file.close());
  assert(await there.lock(LOCK));
});

Deno.test("a kernel's second is not added to that of the cache", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  const folder = await mount.walk(DIR);
  await world.pass(500);
  const { qid: dir } = await folder.getattr();
  world.doubted.length = 0;
  // The reply ends the directory's lease and grants a new one at once.
  await world.run(folder.make("sub", { mode: S.IFDIR | 0o755 }));
  assert(
    world.doubted.includes(dir.path),
    "the times of the directory may have been outdated when they were given out",
  );

  // News that are on their way say nothing about the moment of a later stat.
  const walked = await world.run(mount.walk(FILE));
  await world.pass(500);
  await far.mkdir("/mem/d/other");
  await world.pass(0);
  const { qid: file } = await world.run(walked.getattr());
  await world.pass(25);
  world.isStalled = true;
  world.doubted.length = 0;
  await world.pass(975);
  assert(world.doubted.includes(file.path), "the attributes were never confirmed");

  // 9pfuse cannot be told to forget a name.
  const ninePFuse = await world.staleMount("9P2000");
  await world.run(ninePFuse.readText(FILE));
  await world.pass(500);
  await far.rename("/mem/d/f", "/mem/d/moved");
  const remembered = await world.run(ninePFuse.walk(FILE));
  await world.pass(975);
  await assert.rejects(world.run(remembered.getattr()));
});

Deno.test("the connection and its leases outlast a pause in silence, until the mount has ended or rested for long", async () => {
  const idleMs = 20;
  await using world = await World.start({ idleMs });
  // More than the leases of a host folder that outlast 20 s of use.
  const names = Array.from({ length: 600 }, (_, i) => `${i % 2}/${i}`);
  for (const folder of ["0", "1"]) Deno.mkdirSync(`${world.folder}/host/${folder}`);
  for (const name of names) Deno.writeTextFileSync(`${world.folder}/host/${name}`, "");
  const mount = await world.staleMount();
  for (const folder of ["0", "1"]) await world.run(Array.fromAsync(mount.list(`/n/far/host/${folder}`)));
  await world.pass(3000);
  const { bytes } = world;
  world.skip(KEPT_MS / 2);
  await pause(5 * idleMs);
  assert(world.peers.isConnected("k"));
  assert.equal(world.bytes, bytes);
  const statAll = async () => {
    for (const name of names) await mount.stat(`/n/far/host/${name}`);
  };
  assert.equal(await world.roundTrips(statAll), 1);

  const rests = async () => {
    await world.pass(3000);
    await until("the connection rests", () => !world.peers.isConnected("k"));
  };
  await world.pass(3000);
  world.skip(KEPT_MS);
  await rests();
  await world.run(mount.stat("/n/far/host/0"));
  await mount[Symbol.asyncDispose]();
  await rests();
});

const FAR_CHANGES: Record<string, (far: Tree) => Promise<unknown>> = {
  rewritten: (far) => far.writeFile("/mem/d/f", "a newer text"),
  async replaced(far) {
    await far.writeFile("/mem/g", "a newer text");
    await far.rename("/mem/g", "/mem/d/f");
  },
};

for (const [how, change] of Object.entries(FAR_CHANGES)) {
  Deno.test(`mv and sed -i cannot destroy a file that was ${how} just before they read its old text`, async () => {
    await using test = await start();
    const { world, far, mount } = test;
    await change(far);
    assert.equal(await world.run(mount.readText(FILE)), "old");
    await world.run(mount.writeFile(`${DIR}/edited`, "Old"));
    await assert.rejects(world.run(mount.rename(`${DIR}/edited`, FILE)), { code: "ESTALE" });
    await assert.rejects(world.run(mount.open(FILE, O.WRONLY | O.TRUNC)), { code: "ESTALE" });
    await assert.rejects(world.run(mount.setattr(FILE, { size: 0 })), { code: "ESTALE" });
    // A kernel repeats a call that failed with ESTALE.
    await assert.rejects(world.run(mount.remove(FILE)), { code: "ESTALE" });
    await assert.rejects(world.run(mount.remove(FILE)), { code: "ESTALE" });
    // A new reader may be another program than a running mv.
    assert.equal(await world.run(mount.readText(FILE)), "a newer text");
    await assert.rejects(world.run(mount.remove(FILE)), { code: "ESTALE" });
    await world.pass(1000);
    await world.run(mount.remove(FILE));
  });

  Deno.test(`9pfuse reads one version of a file that was ${how} just before its open`, async () => {
    await using test = await start();
    const { world, far } = test;
    const ninePFuse = await world.staleMount("9P2000");
    await change(far);
    const file = await ninePFuse.open(FILE);
    assert.equal(textOf(await file.readBytes(0, 2)), "ol");
    await world.pass(100);
    assert.equal(textOf(await world.run(file.readBytes(2, 10))), "d");
    assert.equal(textOf(await world.run(file.readBytes(3, 10))), "");
  });
}

Deno.test("mv of a directory cannot remove the files that its listing lacked, and a later rm can", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.writeFile("/mem/d/new", "");
  await far.mkdir("/mem/d/sub");
  await far.writeFile("/mem/d/sub/deep", "");
  assert.deepEqual(await namesIn(mount), ["f"]);
  await world.run(mount.writeFile(`${DIR}/own`, ""));
  await world.pass(100);
  assert.deepEqual((await world.run(namesIn(mount))).sort(), ["f", "new", "own", "sub"]);
  for (const name of ["f", "own"]) await world.run(mount.remove(`${DIR}/${name}`));
  for (const name of ["new", "sub/deep"]) {
    await assert.rejects(world.run(mount.remove(`${DIR}/${name}`)), { code: "ESTALE" });
  }
  await world.pass(1000);
  for (const name of ["new", "sub/deep"]) await world.run(mount.remove(`${DIR}/${name}`));
});

Deno.test("git can remove a missed file that it has read, but not the unread ones in a missed folder", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.writeFile("/mem/d/f", "a newer text");
  await far.mkdir("/mem/d/sub");
  for (const name of ["new", "sub/read", "sub/unread"]) await far.writeFile(`/mem/d/${name}`, "theirs");
  assert.deepEqual(await Promise.all([namesIn(mount), mount.readText(FILE)]), [["f"], "old"]);
  await world.pass(SAVE_MS + 500);
  for (const name of ["f", "new", "sub/read"]) {
    await world.run(mount.readText(`${DIR}/${name}`));
    await world.run(mount.remove(`${DIR}/${name}`));
  }
  await assert.rejects(world.run(mount.remove(`${DIR}/sub/unread`)), { code: "ESTALE" });
});

Deno.test("a name that was missing can be replaced once the mount has seen its file", async () => {
  const waysToSee: [number, (mount: Tree, path: string) => Promise<unknown>][] = [
    [100, (mount, path) => mount.readText(path)],
    [1100, (mount, path) => mount.stat(path)],
  ];
  for (const [afterMs, see] of waysToSee) {
    await using test = await start();
    const { world, far, mount } = test;
    await assert.rejects(mount.stat(`${DIR}/new`), { code: "ENOENT" });
    await far.writeFile("/mem/d/new", "theirs");
    await world.pass(afterMs);
    await world.run(see(mount, `${DIR}/new`));
    await world.run(mount.rename(FILE, `${DIR}/new`));
  }
});

Deno.test("a lock file that had been replaced before its open cannot be locked beside the new one", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.remove("/mem/d/f");
  const theirs = await far.create("/mem/d/f", 0o644, O.RDWR);
  assert(await theirs.lock(LOCK));
  const ours = await mount.open(FILE);
  await assert.rejects(world.run(ours.lock({ ...LOCK, type: "read" })), { code: "ESTALE" });
  const again = await world.run(mount.open(FILE));
  assert.equal(await world.run(again.lock({ ...LOCK, type: "read" })), false);
});

Deno.test("sed -i cannot destroy a file whose folder was replaced just before it read the old text", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.rename("/mem/d", "/mem/old");
  await far.mkdir("/mem/d");
  await far.writeFile("/mem/d/f", "newer");
  assert.equal(await mount.readText(FILE), "old");
  await world.pass(100);
  await world.run(mount.writeFile(`${DIR}/edited`, "Old"));
  await assert.rejects(world.run(mount.rename(`${DIR}/edited`, FILE)), { code: "ESTALE" });
  assert.equal(await far.readText("/mem/d/f"), "newer");
});

/** A mount that has just been given the old text of the file. */
async function startOutdated() {
  const test = await start();
  await test.far.writeFile("/mem/d/f", "a newer text");
  assert.equal(await test.mount.readText(FILE), "old");
  return test;
}

Deno.test("sed -i.bak cannot move a file away whose old text it has read, and a later mv can", async () => {
  for (const isRefused of [true, false]) {
    await using test = await startOutdated();
    const { world, mount } = test;
    const move = () => world.run(mount.rename(FILE, `${FILE}.bak`));
    if (isRefused) await assert.rejects(move(), { code: "ESTALE" });
    await world.pass(isRefused ? 1000 : SAVE_MS + 200);
    await world.run(mount.writeFile(`${DIR}/edited`, "Old"));
    await move();
    await world.run(mount.rename(`${DIR}/edited`, FILE));
  }
});

Deno.test("vim cannot overwrite a file whose old text it has read, although it reads the new one for its backup", async () => {
  await using test = await startOutdated();
  const { world, mount } = test;
  await world.pass(200);
  assert.equal(await world.run(mount.readText(FILE)), "a newer text");
  // vim ignores an error of ftruncate(2), so its open has to fail.
  for (const flags of [O.WRONLY, O.WRONLY | O.TRUNC]) {
    await assert.rejects(world.run(mount.open(FILE, flags)), { code: "ESTALE" });
  }
  for (const flags of [O.WRONLY | O.APPEND, O.RDWR]) await world.run(mount.open(FILE, flags));
  await world.run(mount.writeFile(`${DIR}/edited`, "A newer text"));
  await world.run(mount.rename(`${DIR}/edited`, FILE));
});

Deno.test("an editor that has loaded a missed file again can save it in place", async () => {
  await using test = await startOutdated();
  const { world, mount } = test;
  await world.pass(200);
  await world.run(mount.readText(FILE));
  await world.pass(SAVE_MS);
  await world.run(mount.open(FILE, O.WRONLY | O.TRUNC));
});

Deno.test("a missed file stays protected when it or its folder is renamed", async () => {
  await using test = await startOutdated();
  const { world, mount } = test;
  const moved = "/n/far/mem/moved";
  await world.run(mount.writeFile("/n/far/mem/edited", "Old"));
  await world.run(mount.rename(DIR, moved));
  await assert.rejects(world.run(mount.rename("/n/far/mem/edited", `${moved}/f`)), { code: "ESTALE" });
  await assert.rejects(world.run(mount.remove(`${moved}/f`)), { code: "ESTALE" });

  await using later = await startOutdated();
  await later.world.pass(SAVE_MS + 200);
  await later.world.run(later.mount.rename(FILE, `${FILE}~`));
  await assert.rejects(later.world.run(later.mount.remove(`${FILE}~`)), { code: "ESTALE" });
});

Deno.test("a missed file is protected while the mount goes on reading, and not after a pause", async () => {
  for (const isReading of [true, false]) {
    await using test = await startOutdated();
    const { world, far, mount } = test;
    await far.writeFile("/mem/other", "");
    for (let i = 0; i < 3; i++) {
      await world.pass(4000);
      if (isReading) await world.run(mount.readText("/n/far/mem/other"));
    }
    await world.run(mount.readText("/n/far/mem/other"));
    const removing = world.run(mount.remove(FILE));
    await (isReading ? assert.rejects(removing, { code: "ESTALE" }) : removing);
  }
});

Deno.test("repeating a refused removal does not prolong the refusal, and going on in a missed folder does", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.mkdir("/mem/d/sub");
  for (const name of ["a", "b", "c"]) await far.writeFile(`/mem/d/sub/${name}`, "");
  assert.deepEqual(await namesIn(mount), ["f"]);
  await world.pass(100);
  for (const name of ["a", "b", "c", "c"]) {
    await assert.rejects(world.run(mount.remove(`${DIR}/sub/${name}`)), { code: "ESTALE" });
    await world.pass(600);
  }
  await world.run(mount.remove(`${DIR}/sub/c`));
});
