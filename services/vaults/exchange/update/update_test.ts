import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { NineError } from "../../../../os/mod.ts";
import { call, mkdir, put } from "../../../../servers/volume/testing/fixture.ts";
import { identityOf, newPaperKey, openHead, paperRecipient } from "../../format/mod.ts";
import { volumeFacts } from "../../job/mod.ts";
import { OBJECT, type VaultStore } from "../../store/mod.ts";
import { type Copy, World } from "../testing/vaults.ts";
import { Objects, OpenVault } from "../../objects/mod.ts";
import { textsOf } from "../../points/testing/points.ts";
import { refsOf } from "../../head/mod.ts";
import { slow } from "../../../../tests/support/form.ts";
import { nextSecond } from "../../../../tests/support/clock_ticks.ts";

const bytesOf = (count: number) => new Uint8Array(randomBytes(count));
const sizeOf = (world: World) => world.files().reduce((sum, path) => sum + Deno.statSync(path).size, 0);
const objectPath = (world: World, { name }: { name: string }) => `${world.folder}/${name[0]}/${name}`;

function flip(path: string): void {
  const bytes = readFileSync(path);
  bytes[bytes.length >> 1] ^= 4;
  writeFileSync(path, bytes);
}

/** A second replica that comes from the vault, and has never met the first. */
async function second(world: World): Promise<Copy> {
  const beta = await world.copy((await world.restore()).folder);
  await beta.update({ paperKey: world.paperKey });
  return beta;
}

Deno.test("a vault shows no name or content, and restores checkpoint and log with the paper key alone", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const large = bytesOf(5_000_000);
  const later = bytesOf(400_000);
  put(alpha.server, mkdir(alpha.server, alpha.root, "MARKER-folder"), "MARKER-name", "MARKER-content");
  await alpha.write("large", large);
  await alpha.store.snapshot("MARKER-snapshot", "me");
  await alpha.update();
  const { checkpoint } = alpha.memory.head!;
  const before = sizeOf(world);
  await alpha.write("MARKER-later", "MARKER-later-content");
  await alpha.write("later", later);
  await alpha.write("same", large);
  await alpha.update();
  assert.deepEqual(alpha.memory.head!.checkpoint, checkpoint);
  assert(sizeOf(world) - before < 500_000, "only new chunks are stored");
  const { serial } = alpha.memory.head!;
  await alpha.update({ audit: Infinity });
  assert.equal(alpha.memory.head!.serial, serial, "nothing is written without a change");
  assert.deepEqual(alpha.notices, []);

  const secrets = [
    "MARKER",
    alpha.memory.head!.volume,
    alpha.memory.head!.paper,
    Buffer.from(large.subarray(0, 32)),
  ];
  for (const path of world.files()) {
    for (const secret of secrets) {
      assert(!Buffer.concat([Buffer.from(path), readFileSync(path)]).includes(secret), path);
    }
  }
  const tree = alpha.dump();
  await alpha.close();
  for (const end of ["", "-work"]) rmSync(alpha.store.folder + end, { recursive: true });
  await assert.rejects(world.restore(undefined, await newPaperKey()), /does not open/);
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, []);
  const restored = await world.copy(folder);
  assert.deepEqual(restored.dump(), tree);
  for (const [name, bytes] of Object.entries({ large, later, same: large })) {
    assert.equal(Buffer.compare(await restored.read(name), bytes), 0);
  }
  assert.deepEqual(restored.store.index.past.snapshots().map(({ name }) => name), ["MARKER-snapshot"]);
});

slow.test("every flipped or dropped file is noticed, and the next update repairs it", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("first", "one");
  await alpha.update();
  const victims: Record<string, () => string[]> = {
    rows: () => [objectPath(world, alpha.memory.head!.checkpoint!.rows[0])],
    bundle: () => [objectPath(world, alpha.memory.head!.log.at(-1)!.ref)],
    catalog: () => [objectPath(world, alpha.memory.head!.catalog[0])],
    packs: () => {
      const known = refsOf(alpha.memory.head!).map(({ name }) => name);
      return world.files().filter((path) => /\/[0-9a-f]{32}$/.test(path) && !known.includes(path.slice(-32)));
    },
    heads: () => world.files().filter((path) => /\.(head|spare)$/.test(path)),
  };
  for (const [kind, paths] of Object.entries(victims)) {
    for (const harm of [flip, (path: string) => rmSync(path)]) {
      await alpha.write(`${kind}-${harm.name}`, `${kind} ${harm.name}`);
      await alpha.update();
      for (const path of paths()) harm(path);
      if (harm === flip) {
        const found = await world.restore().then(
          ({ problems }) => problems.join(),
          (thrown) => thrown.message,
        );
        assert.match(found, /changed|damaged/, kind);
      }
      // A repair that fails is taken up by the next update, without an audit.
      const full = (store: VaultStore) =>
        Object.assign(store, { put: () => Promise.reject(new NineError("ENOSPC", "full")) });
      await assert.rejects(alpha.update({ audit: harm === flip ? Infinity : 0 }, full), /full/);
      await alpha.update();
      assert.match(alpha.notices.splice(0).join(), harm === flip ? /changed|damaged/ : /missing/, kind);
      await alpha.update({ audit: Infinity });
      assert.deepEqual(alpha.notices, [], kind);
    }
  }
  flip(world.files().find((path) => path.endsWith(".head"))!);
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, ["One of the two copies of the vault's head is damaged"]);
  assert.deepEqual((await world.copy(folder)).dump(), alpha.dump());
});

slow.test("two replicas that never meet exchange through a vault, and both notice an old state", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("plan.md", "a\nb\nc\nd\ne\n");
  await alpha.update();
  const beta = await second(world);
  cpSync(world.folder, `${world.root}/old`, { recursive: true });
  await alpha.write("plan.md", "A\nb\nc\nd\ne\n");
  await beta.write("plan.md", "a\nb\nc\nd\nE\n");
  const photo = bytesOf(3_000_000);
  await beta.write("photo", photo);
  for (const copy of [beta, alpha, beta]) await copy.update();
  assert.equal(await beta.text("plan.md"), "A\nb\nc\nd\nE\n");
  assert.equal(Buffer.compare(await alpha.read("photo"), photo), 0);
  assert.deepEqual(alpha.dump(), beta.dump());
  assert.deepEqual([...alpha.notices, ...beta.notices], []);

  const rollBack = () => {
    rmSync(world.folder, { recursive: true });
    cpSync(`${world.root}/old`, world.folder, { recursive: true });
  };
  rollBack();
  assert.match((await world.restore(alpha.memory.head)).problems.join(), /old state/);
  for (const copy of [alpha, beta]) {
    rollBack();
    await copy.update();
    assert.match(copy.notices.join(), /serves an old state: that of 20.* UTC/);
  }
  assert.deepEqual((await world.copy((await world.restore()).folder)).dump(), alpha.dump());
});

Deno.test("replicas that are further apart than the log reaches lose no change", async () => {
  await using world = new World();
  const alpha = await world.copy(undefined, { journal: { records: 4, bytes: 1 << 20 }, copies: { days: 0 } });
  await alpha.write("shared", "0");
  await alpha.update();
  const beta = await second(world);
  await beta.write("of-beta", "stored before alpha pruned");
  await beta.update();
  await beta.write("unsent", "still on beta");
  for (let i = 0; alpha.store.index.meta("lastRecord") as number < 20; i++) {
    await alpha.write(`of-alpha-${i}`, `${i}`);
    await alpha.store.caughtUp();
  }
  await alpha.store.collect();
  await alpha.update();
  assert.notDeepEqual(alpha.memory.head!.floor, []);
  await beta.update();
  await alpha.update();
  assert(beta.store.index.past.snapshots().some(({ name }) => name.startsWith("before-rejoin")));
  assert.equal(await alpha.text("of-beta"), "stored before alpha pruned");
  assert.equal(await alpha.text("unsent"), "still on beta");
  assert.deepEqual(alpha.dump(), beta.dump());
});

Deno.test("a replica that was put back to an earlier state, and has written since, loses neither branch", async () => {
  await using world = new World();
  let alpha = await world.copy();
  const { secret, store: { folder } } = alpha;
  const reopen = async (between: () => void) => {
    const { memory } = alpha;
    await alpha.close();
    between();
    alpha = Object.assign(await world.copy(folder), { secret, memory });
  };
  await alpha.write("base", "0");
  await alpha.update();
  await reopen(() => cpSync(folder, `${world.root}/backup`, { recursive: true }));
  await alpha.write("lost-branch", "only in the vault");
  await alpha.update();
  await reopen(() => {
    // The database keeps its inode, as when a virtual machine is reset.
    for (const { name } of Deno.readDirSync(folder)) {
      if (name !== "index.sqlite") rmSync(`${folder}/${name}`, { recursive: true });
    }
    writeFileSync(`${folder}/index.sqlite`, readFileSync(`${world.root}/backup/index.sqlite`));
    cpSync(`${world.root}/backup`, folder, { recursive: true, force: false });
  });
  await alpha.write("new-branch", "only on the node");
  await alpha.update();
  assert.equal(await alpha.text("lost-branch"), "only in the vault");
  const { folder: restored, problems } = await world.restore();
  assert.deepEqual(problems, []);
  assert.deepEqual((await world.copy(restored)).dump(), alpha.dump());
  assert.equal(await alpha.text("new-branch"), "only on the node");
});

Deno.test("after a revocation the member opens nothing new and changes nothing; a new paper key replaces the old", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("before", "known to both");
  await alpha.update();
  const beta = await second(world);
  const both = { readers: [alpha.key, beta.key], writers: [alpha.key, beta.key] };
  world.members = both;
  await alpha.update();
  await beta.write("late", "written after the revocation");
  await beta.update({ paper: await paperRecipient(await newPaperKey()), replacesPaper: true });

  world.members = { readers: [alpha.key], writers: [alpha.key] };
  const betaCopy = beta.memory.head!.writers.at(-1)!;
  alpha.store.allow({
    isReader: false,
    members: new Map([[betaCopy, beta.key]]),
    changers: new Set([alpha.key]),
  });
  await alpha.write("after", "secret");
  await alpha.update();
  assert.match(alpha.notices.join(), /may not change the volume/);
  await assert.rejects(alpha.text("late"), /late/);
  const head = () => readFileSync(world.files().find((path) => path.endsWith(".head"))!);
  assert.equal(await openHead(head(), [identityOf(beta.secret)]), undefined);
  await assert.rejects(beta.update({ members: both }), /not sealed for this node/);
  assert.deepEqual((await world.copy((await world.restore()).folder)).dump(), alpha.dump());

  const next = await newPaperKey();
  await alpha.update({ paper: await paperRecipient(next), replacesPaper: true });
  assert.equal(await openHead(head(), [world.paperKey]), undefined);
  assert.notEqual(await openHead(head(), [next]), undefined);
});

Deno.test("an update that fails at any write leaves a whole state, and a checkpoint frees purged contents", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("large", bytesOf(1_500_000));
  await alpha.write("kept", "kept");
  await alpha.update();
  await alpha.server.remove(await alpha.server.walk(alpha.root, "large", call), call);
  await alpha.store.purge(["large"]);
  await alpha.store.snapshot("calls-for-a-checkpoint", "me");
  for (let allowed = 0;; allowed++) {
    await alpha.write("count", `${allowed}`);
    let puts = 0;
    const failure = await alpha.update({}, (store) => {
      const put = store.put.bind(store);
      store.put = (name, bytes) =>
        puts++ < allowed ? put(name, bytes) : Promise.reject(new NineError("ENOSPC", "full"));
      return store;
    }).catch((thrown) => thrown);
    if (failure === undefined) break;
    assert.equal(failure.message, "full");
    // Reads everything, and writes no checkpoint.
    await alpha.update({
      audit: Infinity,
      volume: { ...volumeFacts(alpha.store, "data"), isOnDemand: true },
    });
    assert.deepEqual(alpha.notices, []);
  }
  assert(sizeOf(world) < 200_000, `${sizeOf(world)} bytes`);
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, []);
  assert.deepEqual((await world.copy(folder)).dump(), alpha.dump());
});

Deno.test("a rebuild that is interrupted after one of its heads is taken up by the next update", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("kept", "kept");
  await alpha.update();
  rmSync(world.folder, { recursive: true });
  await assert.rejects(alpha.update({}, (store) => {
    store.put = () => Promise.reject(new NineError("ENOSPC", "full"));
    return store;
  }));
  // The head from which a long upload resumes.
  await world.locked("write", (store) => {
    const writer = { secret: alpha.secret, key: alpha.key, onCommit: () => Promise.resolve() };
    return new OpenVault(new Objects(store), alpha.memory.head!, writer).commit({});
  });
  await alpha.update();
  assert.deepEqual((await world.restore()).problems, []);
});

slow.test("a home outside the mesh must confirm that, and its changes stay as untrusted points", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const members = { readers: [alpha.key], writers: [alpha.key] };
  await alpha.write("kept", "kept");
  await alpha.update({ members });
  const outsider = await world.copy((await world.restore()).folder);
  await outsider.write("letter", "from outside");
  await assert.rejects(outsider.update({ paperKey: world.paperKey }), /lux9 subscribe.*--without-mesh/);
  await outsider.update({ paperKey: world.paperKey, isWithoutMesh: true });
  await alpha.update({ members });
  await assert.rejects(outsider.update(), /not sealed for this node.*mesh/);
  await alpha.update({ members, audit: Infinity });
  await assert.rejects(alpha.text("letter"), /letter/);
  assert.deepEqual(await textsOf(world, "/letter"), [undefined, "untrusted: from outside", undefined]);

  // The mesh is lost now, and the vault becomes an ordinary one.
  await outsider.update({ paperKey: world.paperKey, isWithoutMesh: true });
  assert.equal(outsider.notices.length, 2);
  assert.deepEqual((await second(world)).notices, []);
});

slow.test("a checkpoint is stored although the volume prunes its journal during the upload", async () => {
  await using world = new World();
  const alpha = await world.copy(undefined, {
    journal: { records: 4, bytes: 1 << 20 },
    copies: { days: 0 },
  });
  await alpha.write("first", "1");
  await alpha.update();
  const beta = await second(world);
  await beta.write("of beta", "2");
  await alpha.write("before", "3");
  await alpha.update();
  await alpha.store.snapshot("kept", "me");
  const before = alpha.dump();
  let isPruned = false;
  await alpha.update({}, (store) => {
    const put = store.put.bind(store);
    store.put = async (...args) => {
      if (!isPruned && OBJECT.test(args[0])) {
        isPruned = true;
        // From the next second on, alpha no longer waits for beta.
        await nextSecond();
        for (let i = 0; i < 20; i++) {
          await alpha.write("during", `${i}`);
          await alpha.store.caughtUp();
        }
      }
      await put(...args);
    };
    return store;
  });
  assert.deepEqual(alpha.memory.head!.log, []);
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, []);
  const restored = await world.copy(folder);
  assert.deepEqual(restored.dump(), before);
  assert.deepEqual(restored.store.index.past.snapshots().map(({ name }) => name), ["kept"]);

  for (const copy of [beta, alpha, beta]) await copy.update();
  for (const copy of [alpha, beta, await world.copy((await world.restore()).folder)]) {
    for (const [name, text] of Object.entries({ "of beta": "2", before: "3", during: "19" })) {
      assert.equal(await copy.text(name), text);
    }
    assert.deepEqual(copy.notices, []);
  }
});
