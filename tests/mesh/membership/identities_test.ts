/** Rights stay with their nodes through renames, partitions, guests and the founder's retirement. */
import assert from "node:assert/strict";
import { interopTest } from "../../interop/interop_test_case.ts";
import { IS_SHORT, slow } from "../../support/form.ts";
import { until } from "../../support/slowness.ts";
import { Lab, type LabNode } from "../lab.ts";
import { networkMissing } from "../network.ts";

const WAIT_MS = 60_000;

async function join(node: LabNode, name: string, inviter: LabNode, ...terms: string[]) {
  await node.run("join", (await inviter.run("invite", ...terms)).trim(), "--name", name);
}

async function put(node: LabNode, path: string, text: string) {
  await using tree = await node.tree();
  await tree.writeFile(path, new TextEncoder().encode(text));
}

async function read(node: LabNode, path: string) {
  await using tree = await node.tree();
  return await tree.readText(path).catch(() => undefined);
}

function reads(node: LabNode, path: string, text: string) {
  return until(`${node.name} reads ${path}`, async () => await read(node, path) === text, WAIT_MS);
}

async function refuses(node: LabNode, command: string, reason: RegExp) {
  const { code, err } = await node.try(...command.split(" "));
  assert.match(err, reason);
  assert.notEqual(code, 0);
}

function shows(node: LabNode, pattern: RegExp) {
  return until(
    `${node.name} shows ${pattern}`,
    async () => pattern.test(JSON.stringify(await node.status())),
    WAIT_MS,
  );
}

interopTest(
  "renames and guests",
  await networkMissing(),
  async (test) => {
    await using lab = await Lab.start(["desk", "friend", "pi"]);
    const [desk, friend, pi] = lab.nodes;
    await desk.run("mesh", "init", "lab", "--name", "desk");
    await join(pi, "pi", desk);
    for (const volume of ["photos", "dotfiles"]) {
      await desk.run("volume", "create", volume);
      await put(desk, `/vol/${volume}/first`, volume);
      await desk.run("share", volume, ...volume === "photos" ? ["--with", "pi"] : []);
    }
    await put(desk, "/data/private", "salaries");
    await put(desk, "/data/hidden", "hidden");
    await put(
      desk,
      "/policies/hide.yaml",
      "rules:\n  - {deny: read, who: 'node:pi', path: /data/hidden}\n",
    );
    await desk.run("mesh", "allow", "pi", "/data");
    await desk.run("mesh", "allow", "pi", "--net", "127.0.0.1:9");
    await shows(pi, /dotfiles/);
    await pi.run("subscribe", "photos");
    async function restartPi(meanwhile: () => Promise<void>) {
      await pi.stop();
      await meanwhile();
      await pi.start();
    }

    await desk.run("mesh", "rename", "pi", "garage");

    await test.step("rights and restrictions follow a renamed node", async () => {
      await reads(pi, "/n/desk/data/private", "salaries");
      assert.equal(await read(pi, "/n/desk/data/hidden"), undefined);
      assert.match(await pi.run("ls", "/n/desk/net"), /tcp/);
      await refuses(desk, "mesh revoke pi", /called garage now/);
      await refuses(desk, "mesh rename desk pi", /reserved/);
    });

    if (IS_SHORT) return;

    await test.step("a cancelled invitation admits nobody", async () => {
      const line = (await desk.run("invite")).trim();
      const [{ id }] = JSON.parse(await desk.run("invite", "--list", "--json"));
      await desk.run("invite", "--cancel", id);
      await refuses(friend, `join ${line}`, /cancelled/);
    });

    await test.step("a guest gets one volume, and no reserved name", async () => {
      await put(desk, "/agreed/secret", "agreed");
      await join(friend, "pi", desk, "--only", "photos");
      assert.equal((await friend.status()).node, "pi-2");
      await friend.run("subscribe", "photos");
      await put(friend, "/vol/photos/mine", "from the guest");
      await reads(pi, "/vol/photos/mine", "from the guest");
      await refuses(friend, "subscribe dotfiles", /guest/);
      await refuses(friend, "share data", /guest/);
      await refuses(desk, "mesh allow pi-2 /data", /guest/);
      await refuses(desk, "mesh role pi-2 reader", /guest/);
      await refuses(desk, "mesh voters add pi-2", /vote/);
      await refuses(desk, "invite --replace pi-2", /--only/);
      assert.equal(await read(friend, "/n/desk/data/private"), undefined);
      assert.equal(await read(friend, "/agreed/secret"), undefined);
    });

    await test.step("the new owner of a share decides who has it", async () => {
      await desk.run("share", "photos", "--owner", "garage");
      await shows(pi, /"sharer":"garage"/);
      await pi.run("share", "photos", "--with", "desk", "--read-only");
      assert.deepEqual((await pi.status()).volumes[0].holders.toSorted(), ["desk", "garage"]);
      await shows(friend, /"alone"/);
      assert.match((await read(pi, "/metrics"))!, /lux9_volume_other_copies{volume="photos"} 1/);
      await put(pi, "/vol/photos/last", "last");
      await reads(desk, "/vol/photos/last", "last");
      await assert.rejects(put(desk, "/vol/photos/last", "no"));
      assert.equal(await read(friend, "/vol/photos/last"), undefined);
      assert.doesNotMatch((await friend.try("status", "--check")).out, /quorum/);
      await refuses(desk, `vault add photos ${lab.network.folder}/usb`, /only reads photos/);
    });

    await test.step("a new owner's receive-only folder does not hold changes back unnoticed", async () => {
      const folder = `${lab.network.folder}/photos`;
      await desk.run("subscribe", "photos", "--sync", folder);
      await desk.run("share", "photos", "--owner", "desk");
      await Deno.writeTextFile(`${folder}/new`, "new");
      await refuses(desk, "status --wait", /direction of/);
      assert.match(await desk.run("cat", "/overview.json"), /folder.*add.*--no-receive-only/);
      await desk.run("folder", "add", folder, "/vol/photos", "--no-receive-only");
      await reads(pi, "/vol/photos/new", "new");
    });

    await test.step("a rolled-back node that has signed too early ends its own fork", async () => {
      await pi.run("mesh", "pause");
      const snapshot = await Deno.readFile(`${pi.home}/mesh/operations`);
      await pi.run("mesh", "resume");
      await pi.run("subscribe", "dotfiles");
      await pi.run("mesh", "ping", "desk", "-c", "1");
      await pi.run("mesh", "pause");
      await restartPi(() => Deno.writeFile(`${pi.home}/mesh/operations`, snapshot));
      await pi.run("share", "data");
      await pi.run("mesh", "resume");
      await shows(desk, /Two data directories/);
      await shows(desk, /^(?!.*Two data directories)/);
    });

    await test.step("a replacement inherits the rights of a former name", async () => {
      await friend.run("mesh", "leave", "--yes");
      await join(friend, "new", desk, "--replace", "garage");
      await reads(friend, "/n/desk/data/private", "salaries");
      assert.equal(await read(friend, "/n/desk/data/hidden"), undefined);
      assert.match(await friend.run("ls", "/n/desk/net"), /tcp/);
      await desk.run("mesh", "deny", "garage", "--net");
      assert.equal(await desk.run("mesh", "allowed"), "garage may read /data\n");
    });
  },
);

slow(interopTest)("partitions and a stolen founder", await networkMissing(), async (test) => {
  await using lab = await Lab.start(["desk", "nas", "one", "two"]);
  const [desk, nas, one, two] = lab.nodes;
  const [recovery] = /(\w{5}-){6}\w{5}/.exec(await desk.run("mesh", "init", "lab", "--name", "desk"))!;
  await join(nas, "nas", desk, "--role", "admin");
  await shows(desk, /"direct"/);
  const sides = [[desk, one], [nas, two]];

  await test.step("two nodes that got one name keep their own rights", async () => {
    await nas.run("mesh", "pause");
    for (const [admin, node] of sides) {
      await admin.run("mesh", "resume");
      await join(node, "pi", admin);
      await put(admin, "/data/private", admin.name);
      await admin.run("mesh", "allow", "pi", "/data");
      await admin.run("share", "data", "--with", "pi");
      for (const each of [admin, node]) await each.run("mesh", "pause");
    }
    for (const node of lab.nodes) await node.run("mesh", "resume");
    for (const node of lab.nodes) await shows(node, /pi-2.*data-2/);
    const [loser] = sides[(await one.status()).node === "pi-2" ? 0 : 1];
    await loser.stop("SIGKILL");
    await loser.start();
    for (const [admin, node] of sides) {
      await reads(node, `/n/${admin.name}/data/private`, admin.name);
      const other = node === one ? two : one;
      await until("they meet", async () => (await other.try("ls", `/n/${admin.name}`)).code === 0, WAIT_MS);
      assert.equal(await read(other, `/n/${admin.name}/data/private`), undefined);
    }
    assert.match((await loser.try("status", "--check")).out, /rights of pi.*pi-2/);
    await refuses(loser, "mesh allow pi /tmp", /ambiguous/);
  });

  await test.step("of two shares with one name, neither is taken for the other", async () => {
    const [first, second] = (await desk.status()).volumes.map(({ sharer }) => lab.node(sharer));
    await refuses(second, "unshare data", /ambiguous/);
    await second.run("unshare", `${first.name}:data`);
    assert.deepEqual((await second.status()).volumes.map(({ name }) => name), ["data-2"]);
  });

  await test.step("the recovery key makes the revocation final, even after the founder has undone it", async () => {
    await desk.run("mesh", "pause");
    assert.match((await nas.try("mesh", "revoke", "desk")).err, /only voter[^]*not final yet/);
    assert.match(await nas.run("status"), /revocation of desk.*not final yet/);
    assert.match((await nas.try("status", "--check")).out, /revocation of desk.*not final yet/);
    await desk.run("mesh", "revoke", "nas");
    await desk.run("mesh", "role", (await one.status()).node, "admin");
    await desk.run("mesh", "resume");
    await shows(nas, /"state":"removed"/);
    await shows(one, /overruledBy/);
    await put(nas, "/mesh/ctl", `revoke desk recovery=${recovery}\n`);
    await shows(desk, /"state":"removed"/);
    await shows(one, /"removed":\[{"name":"desk","role":"admin"}\]/);
    assert.equal((await one.status()).role, "member");
    assert.doesNotMatch(await nas.run("status"), /not final/);
  });
});
