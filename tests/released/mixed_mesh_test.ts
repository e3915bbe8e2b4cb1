/** A node of today and one of the previous release, each with its own commands. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import * as Automerge from "@automerge/automerge";
import { largeText } from "../../state/testing/released_homes.ts";
import { Client, idOf } from "../documents/client.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Files } from "../mesh/files.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { slow } from "../support/form.ts";
import { eventually, until } from "../support/slowness.ts";
import { PREVIOUS_RELEASE, releaseMissing, sharedRelease } from "./program.ts";
import { rigMissing } from "../interop/fuse/rig.ts";
import { exists, LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";

const WAIT_MS = 30_000;

interopTest(
  `a node of ${PREVIOUS_RELEASE} in today's mesh`,
  await releaseMissing(PREVIOUS_RELEASE) ?? await networkMissing(),
  checkMesh,
);

async function checkMesh(test: Deno.TestContext): Promise<void> {
  await using lab = await Lab.start(["today"]);
  const today = lab.node("today");
  await today.run("mesh", "init", "lab", "--name", "today");
  await lab.network.add("last");
  const last = await lab.add("last", { launcher: await sharedRelease(PREVIOUS_RELEASE) });
  await last.run("join", (await today.run("invite")).trim(), "--name", "last");
  const pairs = [[today, last], [last, today]];

  await test.step("each gives the other its verdict, and answers the other's commands", async () => {
    for (const [asker, other] of pairs) {
      await until("it is there", async () => await asker.wayTo(other.name) === "direct", WAIT_MS);
      let verdicts = "";
      await until(() => `${other.name} reports: ${verdicts}`, async () => {
        verdicts = await mustRun(other.launcher, ["--home", asker.home, "mesh", "status", "--check"]);
        return new RegExp(`^ +${other.name} +ok`, "m").test(verdicts);
      }, WAIT_MS);
    }
  });

  await test.step("each makes a first copy of the others' volumes", async () => {
    for (const sharer of lab.nodes) {
      await sharer.run("volume", "create", sharer.name);
      await fill(sharer, sharer.name, "before");
      await sharer.run("share", sharer.name);
      for (const subscriber of lab.nodes.filter((node) => node !== sharer)) {
        await until("the volume is announced", async () => {
          return (await subscriber.status()).volumes.some(({ name }) => name === sharer.name);
        }, WAIT_MS);
        await subscriber.run("subscribe", sharer.name);
      }
      await sameTree(lab, sharer.name, (tree) => tree.length === 4);
    }
  });

  await test.step("changes go both ways", async () => {
    for (const [sharer, subscriber] of pairs) {
      await fill(sharer, sharer.name, "of-sharer");
      await fill(subscriber, sharer.name, "of-subscriber");
      await sameTree(lab, sharer.name, (tree) => tree.length === 12);
    }
  });

  await test.step("all show the same conflict after a partition", async () => {
    await today.run("mesh", "pause");
    for (const node of [today, last]) {
      using files = await Files.of(node, ["vol", "today"]);
      await files.write("before/small", `edited on ${node.name}`);
    }
    await today.run("mesh", "resume");
    await sameTree(lab, "today", (tree) => tree.filter((line) => line.includes("edited on")).length === 2);
  });

  await test.step("a lock held on one is refused on the other", async () => {
    for (const [holder, other] of pairs) {
      const inner = [other.launcher, "--home", other.home, "lock", "--nonblock", "door", "--", "true"];
      assert.equal((await holder.try("lock", "door", "--", ...inner)).code, 75);
      await other.run("lock", "--wait", "60s", "door", "--", "true");
    }
  });

  await test.step("a lock passes files on, both ways", async () => {
    for (const [writer, reader] of pairs) {
      const script = `echo ${writer.name} | ${writer.launcher} --home ${writer.home} put - /vol/today/turn`;
      await writer.run("lock", "--wait", "60s", "turn", "--", "sh", "-c", script);
      const cat = [reader.launcher, "--home", reader.home, "cat", "/vol/today/turn"];
      assert.equal(await reader.run("lock", "--wait", "60s", "turn", "--", ...cat), `${writer.name}\n`);
      assert.match(await reader.run("cat", "--final", "/agreed/.locks/turn"), /"spans"/);
    }
    await today.run("rm", "/vol/today/turn");
  });

  await test.step({
    name: "each mounts a folder that the other serves, and locks its files",
    ignore: rigMissing() !== undefined || !which("flock"),
    async fn() {
      for (const [server, client] of pairs) {
        const [served, mounted] = ["served", "mounted"].map((name) => `${server.home}-${name}`);
        for (const folder of [served, mounted]) await Deno.mkdir(folder);
        await Deno.writeTextFile(`${served}/there`, server.name);
        await server.run("serve", served, "/project", "--allow", client.name, "--write");
        // The other release's command changes one term, and the right to write stays.
        const allow = ["mesh", "allow", client.name, "/project", "--no-compute"];
        await mustRun(client.launcher, ["--home", server.home, ...allow]);
        await eventually(async () => (await client.try("ls", `/n/${server.name}/project`)).code === 0);
        // Outside the client's network namespace, which has its own mounts.
        await mustRun(client.launcher, ["mount", "--home", client.home, `${server.name}:/project`, mounted]);
        try {
          assert.equal(await Deno.readTextFile(`${mounted}/there`), server.name);
          await Deno.writeTextFile(`${mounted}/here`, client.name);
          assert.equal(await Deno.readTextFile(`${served}/here`), client.name);
          for (const [holder, other] of [[mounted, served], [served, mounted]]) {
            const inner = ["flock", "--nonblock", "--conflict-exit-code=75", `${other}/here`, "true"];
            assert.equal((await run("flock", ["--wait=60", `${holder}/here`, ...inner])).code, 75, holder);
            await mustRun("flock", ["--wait=60", `${other}/here`, "true"]);
          }
        } finally {
          await mustRun(client.launcher, ["umount", mounted]);
        }
      }
    },
  });

  await slow(test.step)("a job that ran on one does not run on the other", async () => {
    for (const [first, second] of pairs) {
      assert.equal(await first.run("once", `job-${first.name}`, "--", "echo", "ran"), "ran\n");
      assert.doesNotMatch(await second.run("once", `job-${first.name}`, "--", "echo", "again"), /^again/);
    }
  });

  await slow(test.step)("each gets a translator that the other publishes, with its clock", async () => {
    for (const [publisher, follower] of pairs) {
      const name = `count-${publisher.name}`;
      const folder = `${lab.network.folder}/${name}`;
      await Deno.mkdir(folder);
      await Deno.copyFile(`${PROGRAM_ROOT}/translators/gallery/wc/module.wasm`, `${folder}/module.wasm`);
      await Deno.writeTextFile(`${folder}/manifest.yaml`, `name: ${name}\nclock: fixed\n`);
      await follower.run("translator", "trust", publisher.name);
      await publisher.run("translator", "install", folder, "--mesh");
      const manifest = `${follower.home}/translators/${name}/manifest.yaml`;
      await until(`${follower.name} has it`, () => exists(manifest), WAIT_MS);
      assert.match(await Deno.readTextFile(manifest), /^clock: fixed$/m);
    }
  });

  await test.step("thin folders exchange large files both ways", () => exchangeThin(last, today));

  await slow(test.step)(
    "its folders and vaults go on in an update on trial, and after a rollback",
    async () => {
      const [folder, vault, key] = ["plans", "usb", "key"].map((name) => `${lab.network.folder}/${name}`);
      await Deno.mkdir(folder);
      for (const name of ["edited", "gone-0", "gone-1"]) await Deno.writeTextFile(`${folder}/${name}`, name);
      await last.run("folder", "add", folder, "/vol/last/plans");
      await Deno.writeTextFile(key, /AGE-SECRET\S+/.exec(await last.run("vault", "add", "last", vault))![0]);
      const [work, safe, out] = ["work", "safe", "out"].map((name) => `${lab.network.folder}/${name}`);
      await Deno.mkdir(work);
      await Deno.writeTextFile(`${work}/before`, largeText("before"));
      await last.run("vault", "add", work, safe);
      for (const [round, launcher] of [LAUNCHER, last.launcher].entries()) {
        await last.stop("SIGKILL");
        // Without its index, the folder would get the removed file back, and a conflict for the edit.
        await Deno.remove(`${folder}/gone-${round}`);
        await Deno.writeTextFile(`${folder}/edited`, `round ${round}`);
        // The release has to understand the base that the trial made for a large file.
        await Deno.writeTextFile(`${folder}/large`, `${round}`.padEnd(1_200_000, "abc"));
        for (const other of [thinFolder(last), work]) {
          await Deno.writeTextFile(`${other}/round-${round}`, largeText(`round-${round}`));
        }
        await Deno.remove(`${thinFolder(last)}/${["sea", "sky"][round]}`);
        last.launcher = launcher;
        await last.start(["env", "LUX9_HELD_FORMAT=8"]);
        await last.run("folder", "scan", folder);
        assert.equal(
          await last.run("ls", "/vol/last/plans"),
          round === 0 ? "edited\ngone-1\nlarge\n" : "edited\nlarge\n",
        );
        await last.run("vault", "sync");
        await sameTree(lab, "last", (tree) => tree.some((line) => line.includes(`round ${round}`)));
        await holdsLarge(thinFolder(today), ["round-0", round === 0 ? "sky" : "round-1"]);
      }
      await last.run("vault", "restore", vault, "--as", "again", "--key", key);
      assert.equal(await last.run("cat", "/vol/again/plans/edited"), "round 1");
      await last.run("vault", "restore", safe, "--to", out, "--key", key);
      await holdsLarge(out, ["before", "round-0", "round-1"]);
    },
  );

  await test.step("a document merges the edits of both", () => exchangeDocument(last, today));

  await test.step("after its upgrade, the node has all its files and goes on exchanging", async () => {
    await last.stop();
    last.launcher = LAUNCHER;
    await last.start();
    await fill(last, "today", "upgraded");
    await sameTree(lab, "today", (tree) => tree.length === 17);
    await last.run("lock", "--wait", "60s", "door", "--", "true");
    for (const node of lab.nodes) {
      for (const volume of ["today", "last"]) await node.run("volume", "verify", volume);
    }
  });
}

function thinFolder(node: LabNode): string {
  return `${node.home}-files/films`;
}

/** Leaves the files `sea` and `sky` in the thin folders of both. */
async function exchangeThin(last: LabNode, today: LabNode): Promise<void> {
  await Deno.mkdir(thinFolder(last), { recursive: true });
  await Deno.mkdir(thinFolder(today), { recursive: true });
  await Deno.writeTextFile(`${thinFolder(last)}/sea`, largeText("sea"));
  await last.run("share", thinFolder(last), "--sync", "--thin");
  await eventually(async () => (await today.status()).volumes.some(({ name }) => name === "films"));
  await today.run("subscribe", "films", "--sync", thinFolder(today), "--thin");
  await holdsLarge(thinFolder(today), ["sea"]);
  await Deno.writeTextFile(`${thinFolder(today)}/sky`, largeText("sky"));
  await holdsLarge(thinFolder(last), ["sea", "sky"]);
}

/** Waits until the folder has just these files, each with the `largeText` of its name. */
async function holdsLarge(folder: string, names: readonly string[]): Promise<void> {
  const present = () => readdirSync(folder).filter((name) => !name.startsWith(".lux9-")).sort().join();
  const isWhole = (name: string) => Deno.readTextFileSync(`${folder}/${name}`) === largeText(name);
  await until(
    () => `${folder} has ${names}, and not ${present()}`,
    () => present() === names.join() && names.every(isWhole),
    WAIT_MS,
  );
}

async function exchangeDocument(last: LabNode, today: LabNode): Promise<void> {
  for (const node of [last, today]) {
    await node.run("server", "add", "documents", "--at", "/docs", "--option", "store=/vol/last/state");
  }
  await using onLast = await last.tree();
  await using onToday = await today.tree();
  const trees = [onLast, onToday];
  const path = "/docs/edit/todo.json";
  const readBoth = () => Promise.all(trees.map((tree) => tree.readText(path).then(JSON.parse, () => ({}))));
  await onLast.writeFile(path, '{"items": ["milk"], "owner": "nobody"}');
  await eventually(async () => (await readBoth()).every(({ items }) => items));

  const application = new Client(await idOf(onToday, "todo.json"));
  application.connectByTree(onToday);
  await eventually(() => application.doc.items !== undefined);
  application.change((todo) => todo.visits = new Automerge.Counter(1));
  await eventually(async () => (await readBoth()).every(({ visits }) => visits === 1));

  // Both saves have the same base, so they are concurrent.
  for (const [i, todo] of (await readBoth()).entries()) {
    const owner = ["ada", "bob"][i];
    await trees[i].writeFile(path, JSON.stringify({ ...todo, items: ["milk", owner], owner, visits: 11 }));
  }
  await eventually(async () => (await readBoth()).every(({ visits }) => visits === 21));
  const [ofLast, ofToday] = await readBoth();
  assert.deepEqual({ ...ofLast, $base: "" }, { ...ofToday, $base: "" });
  assert.deepEqual(ofToday.items.toSorted(), ["ada", "bob", "milk"]);
  assert.deepEqual([ofToday.owner, ofToday.$conflicts[0].value].sort(), ["ada", "bob"]);

  await onToday.writeFile(path, JSON.stringify({ ...ofToday, $conflicts: [] }));
  await eventually(async () => (await readBoth()).every(({ $conflicts }) => $conflicts?.length === 0));
}

/** Adds four names: a folder with a small file, a large one, and a log that grew by appends. */
async function fill(node: LabNode, volume: string, folder: string): Promise<void> {
  using files = await Files.of(node, ["vol", volume]);
  await files.mkdir(folder);
  await files.write(`${folder}/small`, folder);
  await files.write(`${folder}/large`, Array.from({ length: 80_000 }, () => crypto.randomUUID()).join("\n"));
  await files.write(`${folder}/log`, "");
  const { client, top } = files;
  let end = 0;
  for (let line = 0; line < 20; line++) {
    const fid = await client.walk(top, folder, "log");
    await client.open(fid, "w");
    end += await client.write(fid, end, `${line} ${crypto.randomUUID().repeat(150)}\n`);
    await client.sync(fid);
    await client.clunk(fid);
  }
}

async function sameTree(lab: Lab, volume: string, holds: (tree: string[]) => boolean): Promise<void> {
  let trees: string[][] = [];
  await until(`all show the same ${volume}`, async () => {
    trees = await Promise.all(lab.nodes.map(async (node) => {
      using files = await Files.of(node, ["vol", volume]);
      return await files.tree().catch((thrown) => [`${node.name}: ${thrown}`]);
    }));
    if (holds(trees[0]) && trees.every((tree) => tree.join() === trees[0].join())) return true;
    await new Promise((done) => setTimeout(done, 200));
    return false;
  }, WAIT_MS).catch((thrown) => assert.fail(`${thrown.message}\n${JSON.stringify(trees, null, 1)}`));
}
