/** /agreed on a node without a mesh. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { CLAIMS_MAX } from "../../mesh/consensus/ledger/mod.ts";
import { Journal } from "../../mesh/consensus/agreed/journal.ts";
import { agreedJournal } from "../../mesh/home/mod.ts";
import { ruledNode } from "../policies/ruled_node.ts";
import { inFolder, lux9, run } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";

Deno.test("/agreed: files are final at once, refuse what does not fit, and outlast a restart", () =>
  inFolder(async (home) => {
    await using node = await new LocalNode(home).start();
    const { tree } = node;
    assert.deepEqual(await node.names("/agreed"), ["policies"]);
    assert.ok(!existsSync(`${home}/agreed.d/alone`));
    await tree.mkdir("/agreed/d");
    await tree.writeFile("/agreed/d/new", "one");
    await tree.rename("/agreed/d/new", "/agreed/d/x");
    assert.match(await node.state("/agreed/d/x"), /^final \d+$/);
    const appenders = await Promise.all([1, 2].map(() => tree.open("/agreed/d/x", O.WRONLY | O.APPEND)));
    for (const file of appenders) await file.write(0, Buffer.from("+")).then(() => file.close());
    await tree.setattr("/agreed/d/x", { mode: 0o666 });
    assert.equal((await tree.stat("/agreed/d/x")).mode & 0o777, 0o644);
    await tree.writeFile("/agreed/full", "x".repeat(65_536));
    for (const text of ["rules: []", ""]) await tree.writeFile("/agreed/policies/p.yaml", text);
    assert.equal(await node.text("/agreed/policies/p.yaml"), "rules: []");
    await tree.remove("/agreed/policies/p.yaml");

    const refused: [string, () => Promise<unknown>][] = [
      ["EFBIG", () => tree.writeFile("/agreed/d/x", new Uint8Array(65_537))],
      ["EEXIST", () => tree.create("/agreed/d/x", 0o644, O.WRONLY)],
      ["ENOTEMPTY", () => tree.remove("/agreed/d")],
      ["EBUSY", () => tree.remove("/agreed/policies")],
      ["EPERM", () => tree.symlink("d", "/agreed/link")],
      ["EINVAL", () => tree.rename("/agreed/d/x", "/agreed/policies/p.yaml")],
      ["EINVAL", () => ask(tree, { kind: "write", path: "../x", data: "" })],
      ["EINVAL", () => ask(tree, { kind: "take", name: "lock/l", ttlMs: -1 })],
      ["ESTALE", () => ask(tree, { kind: "write", path: "d/x", data: "", ifVersion: 1 })],
      [
        "ESTALE",
        () => ask(tree, { kind: "write", path: "d/x", data: "", ifHeld: { name: "lock/l", fence: 1 } }),
      ],
    ];
    for (const [code, act] of refused) await assert.rejects(act, { code }, `${act}`);
    await node.stop();
    await node.start();
    assert.deepEqual([await node.text("/agreed/d/x"), await node.names("/agreed/d")], ["one++", ["x"]]);
    assert.equal((await node.final("full")).length, 65_536);
  }));

Deno.test("/agreed: the audit log and the events name what a request to .rpc does", () =>
  inFolder(async (home) => {
    await using node = await new LocalNode(home).start();
    const { tree } = node;
    await tree.writeFile("/policies/p.yaml", "rules: [{audit: read, who: everyone, path: /agreed/watched}]");
    await using events = await tree.open("/log/events");
    for (const path of ["watched", "plain"]) {
      await ask(tree, { kind: "write", path, data: "", ifVersion: 0 });
      await ask(tree, { kind: "read", path });
    }
    assert.match(Buffer.from(await events.readBytes(0, 4096)).toString(), /"create".*"\/agreed\/watched"/);
    await assert.rejects(ask(tree, { kind: "write", path: "plain", data: "", ifVersion: 99 }));
    const { holder, lease } = await ask(tree, { kind: "take", name: "lock/l", ttlMs: 600_000 });
    await ask(tree, { kind: "renew", name: "lock/l", holder: holder! });
    await ask(tree, {
      kind: "write",
      path: "plain",
      data: "",
      ifHeld: { name: "lock/l", fence: lease!.fence },
    });
    await ask(tree, { kind: "drop", name: "lock/l", fence: lease!.fence });
    const records = (await node.text("/log/audit")).split("\n").filter((line) => line.includes("/agreed"));
    assert.deepEqual(records.map((line) => JSON.parse(line)).map(({ action, path }) => `${action} ${path}`), [
      "create /agreed/watched",
      "read /agreed/watched",
      "create /agreed/plain",
      "take lock/l /agreed/.rpc",
      "write /agreed/plain",
      "drop lock/l /agreed/.rpc",
    ]);
  }));

Deno.test("/agreed: a journal that is full of claims refuses a further job, and no lock", () =>
  inFolder(async (home) => {
    await using node = await new LocalNode(home).start();
    await node.tree.writeFile("/agreed/x", "");
    await node.stop();
    const journal = new Journal(agreedJournal(home));
    await journal.read();
    const claim = {
      holder: "h",
      by: "alone",
      fence: 1,
      state: "ended",
      renewal: 1,
      ttlMs: 1000,
      keepMs: 1e9,
      expiredBy: [],
    };
    const rows = Array.from({ length: CLAIMS_MAX }, (_, at) => ["leases", `once/${at}`, claim] as const);
    await journal.append([{ kind: "rows", rows }, { kind: "sealed", certificates: [], at: 0 }]);
    journal.close();
    await node.start();
    assert.ok((await ask(node.tree, { kind: "take", name: "lock/l", ttlMs: 600_000 })).holder);
    await assert.rejects(ask(node.tree, { kind: "take", name: "once/j", ttlMs: 1000 }), {
      code: "ENOSPC",
      message: /--forget/,
    });
  }));

Deno.test("/agreed: a mount of lux9.yaml keeps the path", () =>
  inFolder(async (home) => {
    await using node = await new LocalNode(home).start("mounts: [{at: /agreed, mem: {}}]\n");
    assert.deepEqual(await node.names("/agreed"), []);
  }));

Deno.test("/agreed: on a full disk nothing is answered, and it goes on when there is room", (t) =>
  inFolder(async (home) => {
    if (!skipUnless(t.name, MOUNTS)) return;
    await using stack = new AsyncDisposableStack();
    await Deno.mkdir(`${home}/agreed.d`);
    await run("mount", "-t", "tmpfs", "-o", "size=512k", "lux9-full", `${home}/agreed.d`);
    stack.defer(() => run("umount", "--lazy", `${home}/agreed.d`));
    const node = stack.use(await new LocalNode(home).start());
    await node.tree.writeFile("/agreed/x", "before");
    await assert.rejects(Deno.writeFile(`${home}/agreed.d/ballast`, new Uint8Array(1 << 20)));
    let isAnswered = false;
    const writing = node.tree.writeFile("/agreed/x", "x".repeat(30_000)).then(
      () => isAnswered = true,
      () => {},
    );
    await until(
      "the node says so",
      async () => (await node.text("/log/errors")).includes("cannot be written"),
    );
    await assert.rejects(ask(node.tree, { kind: "take", name: "lock/l", ttlMs: 1000 }), { code: "ENOSPC" });
    assert.ok(!isAnswered);
    await Deno.remove(`${home}/agreed.d/ballast`);
    await writing;
    await node.stop();
    await node.start();
    assert.equal((await node.final("x")).length, 30_000);
  }));

Deno.test("/agreed: other users only read, whatever a rule allows, and no export shows it to a peer", async () => {
  await using node = await ruledNode();
  await node.owner.writeFile("/agreed/x", "text", 0o666);
  await node.rule({ allow: "all", who: "eve", path: "/" });
  const eve = await node.as("eve");
  const peer = await node.as("node:beta");
  await eve.readFile("/agreed/x");
  for (const name of ["x", "new", ".rpc", "policies/p.yaml"]) {
    await assert.rejects(eve.writeFile(`/agreed/${name}`, ""), { code: "EACCES" });
  }
  await assert.rejects(peer.readFile("/agreed/x"));
});

Deno.test("once: a job dies with a command that is killed at its very start, and one that cannot start is not claimed", () =>
  inFolder(async (home) => {
    await using _node = await new LocalNode(home).start();
    const once = (name: string, ...words: string[]) => lux9("once", "--home", home, name, "--", ...words);
    assert.equal((await once("a", `${home}/none`)).code, 127);
    const keeper = "$PPID";
    const holder = "$(cut -d' ' -f4 /proc/$PPID/stat)";
    for (const [name, victim] of [["a", keeper], ["b", holder]]) {
      const { out } = await once(
        name,
        "sh",
        "-c",
        `echo started; kill -9 ${victim}; sleep 20; echo survived`,
      );
      assert.equal(out, "started\n");
    }
  }));
