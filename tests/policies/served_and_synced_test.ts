/** A denial holds for a folder's files at both paths, if the folder is served and also synced. */
import assert from "node:assert/strict";
import { order } from "../../faces/client/control/mod.ts";
import { checkNewcomer, shareCheck } from "../../node/policies/replicas_beside.ts";
import { guestRole } from "../../policies/mod.ts";
import { meshOf, outcome, ruledNode, tempFolder } from "./ruled_node.ts";

Deno.test("a denial follows its files between a served and a synced folder", async (t) => {
  using disk = tempFolder();
  const top = Deno.realPathSync(disk.path);
  const folder = `${top}/work [1]*`;
  for (const dir of ["tax", "open"]) Deno.mkdirSync(`${folder}/${dir}`, { recursive: true });
  for (const file of ["tax/f", "open/f", "open/a.key", ".env"]) {
    Deno.writeTextFileSync(`${folder}/${file}`, "");
  }
  Deno.writeTextFileSync(`${folder}/.lux9ignore`, ".env\n");
  Deno.writeTextFileSync(`${top}/lux9.yaml`, "");
  await using node = await ruledNode(
    `mounts: [{ at: /data, volume: data }, { at: /served, host: ${top} }]\nfolders: [{ folder: "${folder}", path: /data/w }]`,
  );
  await order(node.owner, ["wait", folder], "/folders.ctl");
  const beta = await node.as("node:beta");
  const served = "/served/work [1]*";
  const servedGlob = "/served/work*";
  const readable = async () => {
    const names = [];
    for (const name of ["tax/f", "open/f", "open/a.key"]) {
      const [here, there] = await Promise.all(
        [served, "/data/w"].map((at) => outcome(beta.readFile(`${at}/${name}`))),
      );
      assert.equal(here, there, name);
      if (here === "ok") names.push(name);
    }
    return names;
  };
  const deny = (path) => node.rule({ deny: "read", who: "node:beta", path });

  await t.step("in both directions, with wildcards, and through a bind", async () => {
    await order(node.owner, ["bind", "/data/w/open", "/bound"], "/ctl");
    for (
      const [path, left] of [
        ["/data/w/tax", ["open/f", "open/a.key"]],
        [`${servedGlob}/tax`, ["open/f", "open/a.key"]],
        ["/served/**/*.key", ["tax/f", "open/f"]],
        ["/data/*/*/f", ["open/a.key"]],
        ["/bound/f", ["tax/f", "open/a.key"]],
        ["/data/w/other", ["tax/f", "open/f", "open/a.key"]],
      ]
    ) {
      await deny(path);
      assert.deepEqual(await readable(), left, path);
    }
  });

  await t.step("also for all of the folder, if the rule names it", async () => {
    await deny(served.replace(/[[\]*]/g, "\\$&"));
    assert.deepEqual(await readable(), []);
  });

  await t.step("the folder cannot stop syncing while a denial relies on that", async () => {
    await deny(`${servedGlob}/tax`);
    await assert.rejects(
      order(node.owner, ["rm", folder], "/folders.ctl"),
      /holds at \/data\/w\/tax only while/,
    );
    await deny([`${servedGlob}/tax`, "/data/w/tax"]);
    await node.services.verify({ ...node.config, folders: [] });
  });

  await t.step("also when the folder is bound later", async () => {
    await deny("/data/w/tax");
    await order(node.owner, ["bind", served, "/later"], "/ctl");
    assert.equal(await outcome(beta.readFile("/later/tax/f")), "EACCES");
    assert.equal(await outcome(beta.readFile("/later/open/f")), "ok");
  });

  await t.step(
    "a rule does not close a whole folder that was served or synced by name, and an allow stays",
    async () => {
      await deny("/served");
      assert.equal(await outcome(beta.readFile("/data/w/tax/f")), "ok");
      await deny("/data");
      assert.equal(await outcome(beta.readFile(`${served}/tax/f`)), "EACCES");
      Deno.chmodSync(`${folder}/tax/f`, 0o600);
      await node.rule({ allow: "read", who: "eve", path: "/data/w/tax" });
      assert.equal(await outcome((await node.as("eve")).readFile("/later/tax/f")), "EACCES");
    },
  );

  await t.step(
    "a share, a rule or a folder that would send denied files is refused, unless they are ignored",
    async () => {
      const share = async () => (await shareCheck(node.policies))("data", new Map([["beta", "read"]]));
      await deny("/later/tax");
      await assert.rejects(share, /This share would undo a denial.*the same files at \/data\/w\/tax/);
      await deny("/later/.env");
      await share();
      node.policies.setMesh(meshOf({ beta: "member" }, { data: { beta: "read" } }));
      await assert.rejects(deny("/later/tax"));
      await deny(["/later/.env", "/served/more/private"]);
      const add = (direction) =>
        order(node.owner, ["add", `${top}/more`, "/data/more", direction], "/folders.ctl");
      await assert.rejects(add("both"), /Syncing this folder would undo a denial/);
      await add("receive-only");
    },
  );
});

Deno.test("an invitation that would undo a denial for its role is refused", async () => {
  await using node = await ruledNode("mounts: [{ at: /own, mem: {} }]");
  node.policies.setMesh(meshOf({ beta: "member" }, { data: { beta: "write" } }));
  await node.rule({ deny: "read", who: "role:reader", path: "/data/tax" });
  const invite = (role, volume) => checkNewcomer(node.policies, role, new Map([[volume, "read"]]));
  for (const role of ["reader", guestRole("reader")]) {
    await assert.rejects(invite(role, "data"), /This invitation would undo/);
  }
  await invite("member", "data");
  await invite("reader", "other");
});
