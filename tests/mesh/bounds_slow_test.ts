/** Bounded copies in a mesh. */
import assert from "node:assert/strict";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { contentsOf, digestOf } from "../nemesis/contents.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";
import { order } from "../../faces/client/control/mod.ts";

const WAIT_MS = 90_000;
/** Each file is larger than the bound. */
const FILE_BYTES = 12e6;
const BOUND = ["volume", "cache", "data", "8MB"];

async function put(node: LabNode, name: string): Promise<void> {
  await using tree = await node.tree();
  await tree.writeFile(`/data/${name}`, contentsOf(name, FILE_BYTES));
}

async function reads(node: LabNode, name: string, folder = "/data"): Promise<void> {
  await using tree = await node.tree();
  const path = `${folder}/${name}`;
  await until(
    `${node.name} has ${name}`,
    () => tree.stat(path).then(({ size }) => size === FILE_BYTES, () => false),
    WAIT_MS,
  );
  assert.equal(digestOf(await tree.readFile(path)), digestOf(contentsOf(name, FILE_BYTES)));
}

async function hasEvicted(node: LabNode, name: string): Promise<boolean> {
  await using tree = await node.tree();
  return await isEvicted(tree, `/data/${name}`);
}

async function shows(node: LabNode, file: string, pattern: RegExp): Promise<void> {
  await using tree = await node.tree();
  let text = "";
  await until(file, async () => pattern.test(text = await tree.readText(file)), WAIT_MS).catch(() =>
    assert.match(text, pattern)
  );
}

async function refuses(node: LabNode, reason: RegExp, ...words: string[]): Promise<void> {
  const { code, out, err } = await node.try(...words);
  assert.notEqual(code, 0, out);
  assert.match(err, reason);
}

async function addFirstVault(node: LabNode, vault: string): Promise<string[]> {
  const key = `${node.home}-key`;
  await Deno.writeTextFile(key, JSON.parse(await node.run("vault", "add", "data", vault, "--json")).paperKey);
  return ["--key", key];
}

interopTest("bounded copies beside a whole one", await networkMissing(), async (t) => {
  await using lab = await Lab.meshed(["alpha", "beta", "whole"]);
  const [alpha, beta, whole] = lab.nodes;
  const usb = `${lab.network.folder}/usb`;

  await t.step("without a vault the command asks, and contents leave to the whole copy", async () => {
    await refuses(alpha, /would depend on that replica.*--yes/s, ...BOUND);
    await alpha.run(...BOUND, "--yes");
    await put(alpha, "first");
    await until("contents leave", () => hasEvicted(alpha, "first"), WAIT_MS);
    await reads(alpha, "first");
    await refuses(alpha, /has a cache limit/, "subscribe", "data", "--contents", "whole");
  });

  await t.step(
    "a bounded copy never counts, although it has everything; writers wait and resume",
    async () => {
      await beta.run("volume", "cache", "data", "1GB", "--yes");
      await beta.run("volume", "pin", "/data");
      await whole.stop();
      const written = put(alpha, "second");
      await shows(alpha, "/volumes.json", /areWritersWaiting.*no connected node keeps all/s);
      await until(
        "beta has all",
        async () => !!(await alpha.status()).volumes[0].here!.complete?.includes("beta"),
        WAIT_MS,
      );
      await refuses(alpha, /writers wait/, ...BOUND);
      assert.equal(await hasEvicted(alpha, "second"), false);
      await whole.start();
      await written;
      await reads(whole, "second");
      await beta.run("unsubscribe", "data", "--drop", "--yes");
      await beta.stop();
    },
  );

  await t.step("a whole copy that missed evicted contents is told to add the vault", async () => {
    const key = await addFirstVault(alpha, usb);
    await alpha.run(...BOUND);
    await whole.stop();
    await put(alpha, "third");
    await alpha.run("vault", "sync");
    await whole.start();
    await shows(whole, "/overview.json", /lux9 vault add data VAULT/);
    assert.match(await alpha.run("mesh", "status"), /whole needs the vault/);
    assert.match(await alpha.run("status", "--short"), /data is not backed up/);
    await refuses(alpha, /vault would be the only copy/, "unsubscribe", "data", "--drop");
    await whole.run("vault", "add", "data", usb, ...key);
    await alpha.run("status", "--wait", "--check");
  });

  await t.step(
    "a declaration of whole contents, and the end of the subscription, name the bound",
    async () => {
      const file = `${alpha.home}/lux9.yaml`;
      const entry = "\nsubscriptions: [{volume: data, contents: whole}]\n";
      await Deno.writeTextFile(file, entry, { append: true });
      await refuses(alpha, /this replica has a cache limit: remove that key/, "apply");
      await Deno.writeTextFile(file, (await Deno.readTextFile(file)).replace(entry, ""));
      assert.match((await alpha.try("unsubscribe", "data")).err, /vault may now have the only copy/);
      await reads(alpha, "first");
    },
  );
});

interopTest(
  "a bound on a vault node",
  await networkMissing(),
  async (t) => {
    await using lab = await Lab.start(["alpha", "attic", "beta"]);
    const [alpha, attic, beta] = lab.nodes;
    const usb = `${lab.network.folder}/usb`;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await alpha.run("share", "data");
    for (const [node, role] of [[beta, "member"], [attic, "vault"]] as const) {
      await node.run("join", (await alpha.run("invite", "--role", role)).trim(), "--name", node.name);
    }
    await lab.subscribe(beta);
    await lab.allMeet(WAIT_MS);
    await put(alpha, "first");
    const key = await addFirstVault(alpha, "attic");

    await t.step("the vault answers while the writer is away", async () => {
      assert.match(await alpha.run(...BOUND), /the rest in attic/);
      await put(beta, "second");
      await beta.run("vault", "add", "data", "attic", ...key);
      await beta.run("vault", "sync");
      await beta.stop();
      await put(alpha, "third");
      for (const name of ["first", "second", "third"]) await reads(alpha, name);
      assert.ok(await hasEvicted(alpha, "first"));
    });

    await t.step("a second vault, which the bounded node fills, has the evicted files too", async () => {
      await alpha.run("vault", "add", "data", usb);
      const rescuer = await lab.add("rescuer", { host: "beta" });
      await rescuer.run("vault", "restore", usb, "--as", "restored", ...key);
      for (const name of ["first", "second", "third"]) await reads(rescuer, name, "/vol/restored");
    });
  },
);

interopTest("a copy that got a bound while it was away is no backup", await networkMissing(), async () => {
  await using lab = await Lab.meshed(["laptop", "desk"]);
  const [laptop, desk] = lab.nodes;
  const usb = `${lab.network.folder}/usb`;
  await laptop.run("mkdir", "/data/films");
  await desk.run("vault", "add", "data", usb, ...await addFirstVault(laptop, usb));
  await laptop.run(...BOUND);
  assert.match(await laptop.run("status", "--wait"), /has a copy elsewhere/);
  await laptop.stop();
  await desk.run(...BOUND);
  await desk.stop();
  await laptop.start();
  await laptop.run("vault", "sync");
  assert.match(await laptop.run("status", "--short"), /data is not backed up/);
});

interopTest(
  "nothing but a revocation cuts a bounded copy off from its vault node",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "attic"]);
    const [alpha, attic] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await alpha.run("share", "data");
    await attic.run("join", (await alpha.run("invite", "--role", "vault")).trim(), "--name", "attic");
    await lab.allMeet(WAIT_MS);
    await put(alpha, "first");
    await addFirstVault(alpha, "attic");
    await alpha.run(...BOUND);
    const loss = /attic may have the only copy/;
    await refuses(alpha, loss, "unshare", "data", "--dry-run");
    await using tree = await alpha.tree();
    for (const line of ["unshare data", "unsubscribe data", "leave", "role attic member"]) {
      await assert.rejects(order(tree, line.split(" "), "/mesh/ctl"), loss);
    }
    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, "\nsubscriptions: [{volume: data, paused: true}]\n", {
      append: true,
    });
    assert.match(await alpha.run("apply"), loss);
    await alpha.run("mesh", "resume", "data");

    // The vault node's folder is the vault node.
    const stored = `${attic.home}/vaults/stored`;
    for (const address of [stored, "attic"]) {
      assert.match((await alpha.try("vault", "add", "data", address)).err, /same store/);
    }
    const { code, err } = await alpha.try("mesh", "revoke", "attic");
    assert.equal(code, 0);
    assert.match(err, loss);
    assert.equal((await alpha.try("vault", "add", "data", stored)).code, 0);
    await alpha.run("vault", "rm", "data", "attic");
    await reads(alpha, "first");
  },
);
