import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { ABSENT_XATTR, O, type Tree } from "../../9p/mod.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { install, whyNot } from "../translators/computing_node.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";

const BYTES = 300_000;
const missing = whyNot() ?? await networkMissing();

async function on<T>(node: LabNode, act: (tree: Tree) => Promise<T>): Promise<T> {
  await using tree = await node.tree();
  return await act(tree);
}
const read = (node: LabNode, path: string) => on(node, (tree) => tree.readText(path));
const attribute = (node: LabNode, path: string, name: string) =>
  on(node, async (tree) => new TextDecoder().decode(await (await tree.walk(path)).getxattr(name)));
const explain = async (node: LabNode, path: string) =>
  JSON.parse(await attribute(node, path, "user.lux9.explain"));
const isAbsent = (node: LabNode, path: string) =>
  attribute(node, path, ABSENT_XATTR).then(() => true, () => false);
const sha256 = (data: Uint8Array | string) => `${createHash("sha256").update(data).digest("hex")}\n`;

/** Writes a file on the first node, waits until all show it, and returns its hash. */
async function put(
  { nodes }: Lab,
  path: string,
  data: Uint8Array | string = randomBytes(BYTES),
): Promise<string> {
  await on(nodes[0], (tree) => tree.writeFile(path, data));
  for (const node of nodes.filter(({ isRunning }) => isRunning)) {
    const size = () => on(node, (tree) => tree.stat(path)).then(({ size }) => size, () => -1);
    await until(`${node.name} shows ${path}`, async () => await size() === data.length, 30_000);
  }
  return sha256(data);
}

interopTest("translators run where the contents are", missing, async (t) => {
  await using lab = await Lab.meshed(["server", "laptop", "spare"]);
  const [server, laptop, spare] = lab.nodes;
  await laptop.run("subscribe", "data", "--contents", "on-demand");
  const compute = async (node: LabNode, path: string) =>
    JSON.parse((await node.try("compute", "--json", path)).out);
  const kept = new Map<string, string>();
  /** For a recipe that reads outside the shared volume. Saving it on the laptop approves it there. */
  async function putApproved(path, text) {
    await put(lab, path, text);
    await on(laptop, (tree) => tree.writeFile(path, text));
  }

  await t.step("without --compute it runs here, also below /n", async () => {
    await server.run("mesh", "allow", "laptop", "/data");
    kept.set("/x/sha256/data/own", await put(lab, "/data/own"));
    const { node, declined } = await explain(laptop, "/x/sha256/data/own");
    assert.equal(node, undefined);
    assert.match(declined[0].reason, /does not allow --compute/);
    assert.equal(await read(laptop, "/x/sha256/n/server/data/own"), kept.get("/x/sha256/data/own"));
    const hash = await put(lab, "/data/chained");
    assert.equal(await read(laptop, "/x/gunzip,sha256/x/gzip/data/chained"), hash);
    await assert.rejects(read(laptop, "/x/wc/n/server/log/events"), { code: "ENOENT" });
  });

  await t.step("an export of one folder opens no other, and bad jobs are declined", async () => {
    await on(server, (tree) => tree.mkdir("/data/in"));
    await server.run("mesh", "allow", "laptop", "/data/in", "--compute");
    for (const [path, node] of [["/data/in/0", "server"], ["/data/outside", undefined]]) {
      await put(lab, path!);
      assert.equal((await explain(laptop, `/x/wc${path}`)).node, node);
    }
    await on(laptop, async (tree) => {
      const job = await tree.open("/n/server/x/@job", O.RDWR);
      await job.write(0, new TextEncoder().encode('{"inputs": [{"names": [".."]}]}'));
      assert.match(new TextDecoder().decode(await job.readBytes(0, 100)), /^\{"kind":"declined"/);
    });
    await server.run("mesh", "allow", "laptop", "/data", "--compute");
  });

  await t.step("paths, recipes, chains, trees and failures leave the contents there", async () => {
    const a = randomBytes(3_000_000);
    const b = randomBytes(BYTES);
    kept.set("/x/sha256/data/a", await put(lab, "/data/a", a));
    await put(lab, "/data/b", b);
    await put(lab, "/data/both.fn", "from: [a, b]\npipe: gzip\n");
    await put(lab, "/data/sum.fn", "from: both\npipe: gunzip,sha256\n");
    kept.set("/data/sum", sha256(Buffer.concat([a, b])));
    const before = await lab.network.receivedBytes("laptop");
    for (const [path, hash] of kept) assert.equal(await read(laptop, path), hash);
    assert.equal(await read(laptop, "/x/sha256/n/server/data/a"), sha256(a));
    assert.match((await explain(laptop, "/x/gunzip/data/a")).failure, /gunzip.*on server/s);
    assert.ok(await lab.network.receivedBytes("laptop") - before < BYTES);
    assert.match(await laptop.run("explain", "/data/sum"), /computed on server/);
    assert.equal(sha256(await on(laptop, (tree) => tree.readFile("/x/gzip,gunzip/data/a"))), sha256(a));
    await Deno.writeFile(`${lab.network.folder}/b`, b);
    await mustRun("tar", ["-C", lab.network.folder, "-czf", `${lab.network.folder}/t`, "b"]);
    await put(lab, "/data/t", await Deno.readFile(`${lab.network.folder}/t`));
    assert.equal(await read(laptop, "/x/tar,sha256/data/t/b"), sha256(b));
    for (const name of ["a", "b", "t"]) assert.ok(await isAbsent(laptop, `/data/${name}`), name);
  });

  await t.step("a reduction that fails there names its input", async () => {
    await put(lab, "/data/1.csv", "a\n1\n");
    await put(lab, "/data/2.csv", 'a\n"open\n');
    await put(lab, "/data/rows.fn", 'each: "*.csv"\npipe: csv2json\n');
    await put(lab, "/data/count.fn", "from: rows/*\npipe: wc\n");
    await put(lab, "/data/direct.fn", 'from: "*.csv"\npipe: csv2json\n');
    for (const path of ["/data/count", "/data/direct", "/x/wc/data/count"]) {
      assert.match((await explain(laptop, path)).failure, /^\/data\/2.csv: The translator.*on server/);
    }
  });

  await t.step("a changed input gives a new result, and notes travel", async () => {
    await putApproved("/data/far.fn", "from: /n/server/data/c\npipe: sha256\n");
    for (const more of [1, 2]) {
      const hash = await put(lab, "/data/c", randomBytes(BYTES + more));
      for (const path of ["/data/far", "/x/sha256/data/c"]) assert.equal(await read(laptop, path), hash);
    }
    await put(lab, "/data/latin", Buffer.from("M\xfcller\n".repeat(20_000), "latin1"));
    assert.equal((await explain(laptop, "/x/grep:ller,wc/data/latin")).node, "server");
    assert.match(await attribute(laptop, "/x/grep:ller,wc/data/latin", "user.lux9.notes"), /^grep: .*1252/);
  });

  await t.step("a view of a file below /n is saved only with the right to write", async () => {
    await put(lab, "/data/v.yaml", "a: 1 # kept\n");
    const save = () => on(laptop, (tree) => tree.writeFile("/x/yaml2json/n/server/data/v.yaml", '{"a": 2}'));
    await assert.rejects(save());
    await server.run("mesh", "allow", "laptop", "/data", "--compute", "--write");
    await save();
    assert.equal(await read(server, "/data/v.yaml"), "a: 2 # kept\n");
  });

  await t.step(
    "a recipe of a node without --compute reads that node's files, and not the reader's",
    async () => {
      await laptop.run("mesh", "allow", "spare", "/data/plain");
      await on(laptop, (tree) => tree.mkdir("/data/plain"));
      await on(laptop, (tree) => tree.writeFile("/data/plain/note", "theirs"));
      await on(
        laptop,
        (tree) => tree.writeFile("/data/plain/own.fn", "from: /data/plain/note\npipe: head\n"),
      );
      await on(
        laptop,
        (tree) => tree.writeFile("/data/plain/out.fn", "from: ../../../../data/note\npipe: head\n"),
      );
      await on(spare, (tree) => tree.writeFile("/data/note", "private"));
      assert.equal(await read(spare, "/n/laptop/data/plain/own"), "theirs");
      await assert.rejects(read(spare, "/n/laptop/data/plain/out"), { code: "EPERM" });
    },
  );

  await t.step("a user without rights gets no result, cached or not", async () => {
    await laptop.run("mesh", "allow", "spare", "/data/in", "--compute");
    await put(lab, "/data/in/near.fn", "from: ../a\npipe: sha256\n");
    await putApproved("/data/in/far.fn", "from: /n/server/data/a\npipe: sha256\n");
    for (const name of ["near", "far"]) {
      assert.equal(await read(laptop, `/data/in/${name}`), kept.get("/x/sha256/data/a"));
      await assert.rejects(read(spare, `/n/laptop/data/in/${name}`), { code: "EACCES" });
    }
    await assert.rejects(read(spare, "/n/laptop/x/sha256/n/server/data/a"));
  });

  await t.step("a password, or another module, keeps the run here", async () => {
    for (const { home } of [server, laptop]) {
      await install(home, ["head"]);
      await Deno.writeTextFile(
        `${home}/translators/head/manifest.yaml`,
        "name: head\nparameters: [{name: n, secret: true}]\n",
      );
    }
    await put(lab, "/data/d");
    const secret = await explain(laptop, "/x/head:1/data/d");
    assert.deepEqual([secret.node, secret.declined, secret.failure], [undefined, undefined, undefined]);
    await put(lab, "/data/e");
    await Deno.writeFile(`${server.home}/translators/head/module.wasm`, Uint8Array.of(0, 2, 1, 97), {
      append: true,
    });
    assert.match(
      await laptop.run("explain", "/x/head/data/e"),
      /computed, .*Not run on server: Its modules differ/s,
    );
  });

  await t.step("compute spreads, also from a whole copy, and resumes", async () => {
    await spare.run("mesh", "allow", "laptop", "/data", "--compute");
    await spare.run("mesh", "allow", "server", "/data", "--compute");
    await on(server, async (tree) => {
      for (let i = 1; i < 10; i++) await tree.writeFile(`/data/in/${i}`, randomBytes(BYTES));
    });
    for (const name of ["sha256", "gzip", "sort"]) {
      await put(lab, `/data/${name}.fn`, `each: in/?\npipe: ${name}\n`);
    }
    const { computed, nodes } = await compute(laptop, "/data/sha256");
    assert.deepEqual([computed, nodes.server + nodes.spare], [10, 10]);
    assert.equal((await compute(laptop, "/data/sha256")).cached, 10);
    const helped = (await compute(server, "/data/gzip")).nodes.spare;
    assert.ok(helped > 0 && helped < 10);
    assert.equal((await compute(server, "/data/gzip")).cached, 10);
    assert.ok(Number(/computeMs (\d+)/.exec(await read(spare, "/quota/users/node:server/used"))![1]) > 0);
  });

  await t.step("a computed folder is reduced there, and a changed input costs one run", async () => {
    const runs = async () => {
      const stats = await Promise.all(
        lab.nodes.map((node) => read(node, "/translators/built-in/gzip/stats.json")),
      );
      return stats.reduce((sum, text) => sum + JSON.parse(text).runs, 0);
    };
    await put(lab, "/data/total.fn", "from: gzip/*\npipe: gunzip,wc\n");
    const bytes = await lab.network.receivedBytes("laptop");
    assert.match(await read(laptop, "/data/total"), / 3000000\b/);
    const before = await runs();
    await put(lab, "/data/in/5", randomBytes(BYTES + 1));
    await until("spare has the contents", async () => !await isAbsent(spare, "/data/in/5"));
    kept.set("/data/total", await read(laptop, "/data/total"));
    assert.match(kept.get("/data/total")!, / 3000001\b/);
    assert.equal(await runs(), before + 1);
    assert.ok(await lab.network.receivedBytes("laptop") - bytes < BYTES);
  });

  await t.step("a node whose quota is used up is passed over", async () => {
    await spare.run("quota", "node:laptop", "--compute", "1ms");
    const { nodes, failed } = await compute(laptop, "/x/gzip,sort,wc/data/in");
    assert.deepEqual([(nodes.spare ?? 0) < 4, failed], [true, []]);
    await spare.run("quota", "node:laptop", "--compute", "60s");
  });

  await t.step("compute survives a node that stops answering", async () => {
    Deno.kill(spare.node.pid, "SIGSTOP");
    const report = await compute(laptop, "/data/sort").finally(() => Deno.kill(spare.node.pid, "SIGCONT"));
    assert.deepEqual([report.nodes, report.failed], [{ server: 10 }, []]);
  });

  await t.step("a reader's result is not taken", async () => {
    await lab.allMeet(60_000);
    await server.run("mesh", "role", "spare", "reader");
    await until(
      "the role arrives",
      async () => (await laptop.status()).members.some(({ role }) => role === "reader"),
    );
    assert.deepEqual((await compute(laptop, "/x/gzip,wc/data/in")).nodes.spare, undefined);
  });

  await t.step("results stay readable offline, after eviction and a restart", async () => {
    await laptop.run("subscribe", "data", "--contents", "on-demand");
    await until("the contents are evicted", () => isAbsent(laptop, "/data/own"));
    await Promise.all(lab.nodes.map((node) => node.stop()));
    await laptop.start();
    for (const [path, hash] of kept) assert.equal(await read(laptop, path), hash);
    assert.equal((await explain(laptop, "/data/sum")).node, "server");
    await assert.rejects(read(laptop, "/x/wc/data/a"), { code: "EIO" });
  });
});
