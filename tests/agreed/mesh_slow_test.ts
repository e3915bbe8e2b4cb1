/** /agreed on three real nodes in this process. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { O } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { meshStatusOf, orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { socketOf } from "../../node/home/mod.ts";
import { mountOwn, rigMissing, sh } from "../interop/fuse/rig.ts";
import { inFolder, lux9, ok, run } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";

const POLICY = "/agreed/policies/p.yaml";
const DENY = "rules: [{deny: [read, sync], who: role:member, path: /data, reason: not for members}]";
const WAIT_MS = 20_000;

const mesh = (node: LocalNode, line: string) => orderMesh(node.tree, line.split(" "));
const works = (promise: Promise<unknown>) => promise.then(() => true, () => false);
const fenceOf = async (node: LocalNode, name: string) =>
  (await ask(node.tree, { kind: "take", name: `lock/${name}`, ttlMs: 1000 })).lease!.fence;

Deno.test("/agreed in a mesh", (t) =>
  inFolder(async (folder) => {
    await using a = await new LocalNode(`${folder}/a`).start();
    await using b = await new LocalNode(`${folder}/b`).start();
    await using c = await new LocalNode(`${folder}/c`).start();
    const allMeet = () =>
      until("all talk to each other", () => {
        const pairs = [[a, "b"], [b, "c"], [c, "a"]] as const;
        return works(Promise.all(pairs.map(([node, peer]) => node.text(`/mesh/peers/${peer}/latency`))));
      }, WAIT_MS);

    await t.step("the founder brings its files along; who joins gets them, in several parts", async () => {
      for (const name of "uvwx") await a.tree.writeFile(`/agreed/${name}`, name.repeat(60_000));
      await c.tree.writeFile("/agreed/own", "of c");
      const fence = await fenceOf(a, "alone");
      await ok("mesh", "init", "lab", "--name", "a", "--home", a.home);
      const line = (await ok("invite", "--uses", "2", "--home", a.home)).trim();
      await mesh(b, `join ${line} b`);
      await mesh(c, `join ${line} c`);
      await allMeet();
      assert.ok(await fenceOf(c, "joined") > fence);
      assert.deepEqual(await c.names("/agreed"), ["policies", ..."uvwx"]);
      assert.match(await ok("mesh", "status", "--home", b.home), /a is the only voter/);
      await assert.rejects(mesh(b, "add-voter b"), { code: "EACCES" });
      await assert.rejects(mesh(a, "remove-voter a"), /last voter/);
      for (const name of "bc") await mesh(a, `add-voter ${name}`);
    });

    await t.step("of three with O_EXCL one wins", async () => {
      const won = await Promise.all(
        [a, b, c].map(({ tree }) => works(tree.create("/agreed/name", 0o644, O.WRONLY))),
      );
      assert.equal(won.filter(Boolean).length, 1);
    });

    await t.step("a lock on a file is refused, as it would hold on one node only", async () => {
      await using file = await a.tree.open("/agreed/u");
      const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "test" } as const;
      await assert.rejects(file.lock(lock), { code: "EOPNOTSUPP" });
    });

    await t.step("a member frees the lock of a node that is away", async () => {
      const { lease } = await ask(c.tree, { kind: "take", name: "lock/dead", ttlMs: 86_400_000 });
      await mesh(c, "pause");
      assert.ok((await ask(b.tree, { kind: "drop", name: "lock/dead", fence: lease!.fence })).isGone);
      assert.ok(await fenceOf(a, "dead") > lease!.fence);
      await mesh(c, "resume");
      await allMeet();
    });

    await t.step("a write apart is provisional; its fsync fails, and its text is kept", async () => {
      await mesh(c, "pause");
      await c.tree.writeFile("/agreed/x", "late");
      assert.deepEqual([await c.text("/agreed/x"), await c.state("/agreed/x")], ["late", "provisional"]);
      if (!rigMissing()) {
        await using mount = await mountOwn(`unix!${socketOf(c.home)}`, []);
        assert.equal(await sh('cd "$1/agreed"; echo new >mounted; cat mounted', mount.directory), "new");
      }
      const { version } = (await c.tree.stat("/agreed/x")).qid;
      await using file = await b.tree.open("/agreed/x", O.WRONLY | O.TRUNC);
      await file.write(0, Buffer.from("first"));
      await file.fsync();
      assert.match((await meshStatusOf(c.tree)).agreed!.trouble!, /missing: a, b/);
      await mesh(c, "resume");
      await allMeet();
      await using late = await c.tree.open("/agreed/x");
      await assert.rejects(late.fsync(), { code: "ESTALE" });
      await assert.rejects(ask(c.tree, { kind: "write", path: "x", data: "", ifVersion: version }), {
        code: "ESTALE",
      });
      const kept = (await c.names("/agreed")).find((name) => name.startsWith("x.conflict-c-"))!;
      assert.deepEqual([await a.final("x"), await a.final(kept)], ["first", "late"]);
      const [conflict] = JSON.parse(await ok("conflicts", "ls", "--json", "--home", c.home));
      assert.deepEqual([conflict.path, conflict.of, conflict.node], [`/agreed/${kept}`, "/agreed/x", "c"]);
      assert.match(await ok("status", "--short", "--home", c.home), /\/agreed.*has 1 conflict/);
      await ok("conflicts", "resolve", `/agreed/${kept}`, "--home", c.home);
      await until("the conflict ends", async () => !(await c.text("/status.json")).includes(kept), WAIT_MS);
    });

    await t.step("a policy holds on every node once it is final, for reading and for sync", async () => {
      await b.tree.writeFile("/data/secret", "s");
      await mesh(b, "allow c /data");
      await mesh(b, "share data");
      await until("c subscribes", () => works(mesh(c, "subscribe data as=copy")), WAIT_MS);
      await until(
        "c reads",
        () => works(Promise.all([c.text("/n/b/data/secret"), c.text("/vol/copy/secret")])),
        WAIT_MS,
      );
      await assert.rejects(b.tree.writeFile(POLICY, DENY), { code: "EACCES" });
      await assert.rejects(a.tree.writeFile(POLICY, "rules: [{deny: fly}]"), { code: "EINVAL" });
      // Creating a file needs the voters, so this one must exist before the pause.
      await a.tree.writeFile(POLICY, "rules: []");
      const isInForce = async ({ home }: LocalNode) =>
        (await lux9("policy", "explain", "node:c", "sync", "/data", "--home", home)).out.includes(
          "not for members",
        );
      await mesh(a, "pause");
      await a.tree.writeFile(POLICY, DENY);
      assert.ok(!await isInForce(a));
      await mesh(a, "resume");
      await allMeet();
      for (const node of [a, b]) {
        await node.final("policies/p.yaml");
      }
      await assert.rejects(c.text("/n/b/data/secret"), { code: "EACCES" });
      await b.tree.writeFile("/data/later", "l");
      await a.stop();
      await a.start();
      assert.ok(await isInForce(a));
      await allMeet();
      await assert.rejects(c.text("/vol/copy/later"), { code: "ENOENT" });
      await a.tree.remove(POLICY);
      await until("the copies exchange again", () => works(c.text("/vol/copy/later")), 60_000);
    });

    await t.step("a voter from a backup gets a new key, and votes again", async () => {
      await run("cp", "-a", `${b.home}/agreed.d`, `${folder}/backup`);
      await ask(b.tree, { kind: "write", path: "x", data: btoa("after the backup") });
      await b.stop();
      await Deno.remove(`${b.home}/agreed.d`, { recursive: true });
      await Deno.rename(`${folder}/backup`, `${b.home}/agreed.d`);
      await b.start();
      await allMeet();
      assert.equal(await b.final("x"), "after the backup");
      assert.match(await b.text("/log/errors"), /new key/);
      await mesh(c, "pause");
      assert.equal(await a.final("x"), "after the backup");
    });

    await t.step("a reset goes on without lost voters, with higher fences", async () => {
      const fence = await fenceOf(b, "before");
      await assert.rejects(mesh(b, "reset-voters"), { code: "EACCES" });
      await b.stop();
      await c.tree.writeFile("/agreed/u", "in the old era");
      assert.doesNotMatch(
        (await meshStatusOf(a.tree)).agreed!.trouble ?? "",
        /only lux9 mesh voters --reset/,
      );
      await mesh(a, "reset-voters");
      assert.ok(await fenceOf(a, "after") > fence + 1e9);
      await mesh(c, "resume");
      await until("c is in the new era", async () => await a.text("/agreed/u") === "in the old era", WAIT_MS);
    });

    await t.step("a reader reads; who leaves has its own folder again", async () => {
      await mesh(a, "role c reader");
      for (const node of [a, c]) await node.final("u");
      await assert.rejects(c.tree.writeFile("/agreed/u", ""), { code: "EACCES" });
      await assert.rejects(fenceOf(c, "l"), { code: "EACCES" });
      await mesh(c, "leave");
      assert.deepEqual(await c.names("/agreed"), ["own", "policies"]);
    });
  }));
