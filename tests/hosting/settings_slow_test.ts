import assert from "node:assert/strict";
import { parse } from "yaml";
import { LAUNCHER } from "../../os/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { sh } from "../interop/fuse/rig.ts";
import { lux9, ok } from "../support/lux9_command.ts";

const SOURCE = `import { files } from "lux9";
let count = 0;
export const save = () => count, restore = (saved) => void (count = saved);
export default ({ options }) => {
  if (options.broken) throw new Error("a broken option");
  return files({ count: () => String(++count), file: () => Deno.readTextFile(options.file) });
};`;

Deno.test("the settings of an existing server", async (t) => {
  await using node = await hostingNode();
  const { home } = node;
  const set = ["server", "set", "s", "--home", home];
  const entry = () => parse(Deno.readTextFileSync(`${home}/lux9.yaml`)).servers.s;
  await node.order("secret", "key", '"old"');
  const module = node.source("main.ts", SOURCE);
  await node.order("add", "s", { module, options: { kept: 1 }, grants: { secrets: ["key"] } });
  const first = entry();

  await t.step("set grants and withdraws, and keeps the state and all other settings", async () => {
    assert.equal(await node.read("/srv/s/count"), "1");
    const grants = ["--read", `${home}/a`, "--open-to", "peers", "--write-tree", "/x"];
    await ok(...set, ...grants, "--option", `file=${home}/a/name`, "--processes", "500");
    assert.equal(await node.read("/srv/s/file"), "a");
    assert.deepEqual([entry().openTo, entry().limits], [["peers"], { processes: 500 }]);
    await ok(...set, "--rm", ...grants);
    await assert.rejects(node.read("/srv/s/file"));
    await ok(...set, "--rm", "--option", "file");
    await ok(...set, "--processes", "none");
    assert.deepEqual([entry(), await node.read("/srv/s/count")], [first, "2"]);
  });

  await t.step("a dry run, a mistake and a failed start change nothing", async () => {
    assert.match(await ok(...set, "--option", "a=1", "--dry-run"), /^Would set options/);
    assert.match(
      (await lux9(...set, "--rm", "--secret", "kye")).err,
      /no "kye" in grants.secrets, which is \["key"\]/,
    );
    await assert.rejects(node.order("check-set", "s", { limits: { memory: "lots" } }), /like 256M/);
    assert.match((await lux9(...set, "--option", "broken=1")).err, /a broken option/);
    await assert.rejects(node.order("add", "s", { module }), /lux9 server set s/);
    assert.deepEqual([entry(), await node.read("/srv/s/count")], [first, "3"]);
  });

  await t.step("a new secret names the servers that run with the old one", async () => {
    await node.order("add", "resting", { builtin: "kv", lazy: true, grants: { secrets: ["key"] } });
    assert.equal(
      await sh('echo new | "$1" server secret key --home "$2"', LAUNCHER, home),
      `Stored the secret key\ns has the old value until you run lux9 server restart s --home ${home}`,
    );
    assert.match(await ok("server", "secret", "--rm", "key", "--home", home), /^resting cannot start again/m);
  });

  await t.step("a program that wants to listen is pointed to import", async () => {
    const exec = ["/bin/sh", "-c", "echo 'listen tcp: permission denied' >&2; exit 2"];
    await assert.rejects(node.order("add", "tcp", { exec }), /standard input.*lux9 import/);
  });
});
