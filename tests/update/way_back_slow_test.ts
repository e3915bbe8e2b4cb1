/** One real node with a server, a folder and listeners, under releases that break them or crash later. */
import assert from "node:assert/strict";
import { VERSION } from "../../cli/version.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { type Patches, replaced, writeTestRelease } from "./test_release.ts";
import { statusWhen } from "./updates.ts";

const patch = (path: string, text: string, replacement: string): Patches => ({
  [path]: (source) => replaced(source, text, replacement),
});
const THROW = 'throw new Error("broken");';
const BREAKS = {
  "the server idle": patch("services/hosting/server.ts", "this.#client = await", `${THROW} $&`),
  "the folder": patch("services/folders/node_folders.ts", "const { folder } = spec;", `$& ${THROW}`),
  "the listener unix": patch("services/base/listeners/service.ts", "withFlags(listen, launch.listen)", "[]"),
  "HTTP listener 1": patch(
    "services/http/service.ts",
    "served.texts = wanted(config);",
    "$& await running.stop();",
  ),
};
const NEW_KEY = patch("services/update/settings.ts", "  channel:", "later: z.int().optional(), $&");

Deno.test("an update has a way back", (t) =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    for (const name of ["home", "synced"]) Deno.mkdirSync(`${folder}/${name}`);
    const yaml = `update: {channel: manual, soakSeconds: 0}
servers: {idle: {builtin: kv, lazy: true}, dead: {exec: [/bin/false]}}
listen: ["unix!${folder}/socket"]
http: ["127.0.0.1:0"]
`;
    await using node = await TestNode.start({ home, yaml, data: "volume" });
    const run = (...words: string[]) => ok(...words, "--home", home);
    await using _ = { [Symbol.asyncDispose]: async () => void await run("down") };
    const runs = (wanted: string) =>
      statusWhen(home, `${wanted} runs`, ({ version, trial }) => version === wanted && !trial);
    const publish = (version: string, patches: Patches) =>
      run("release", "publish", writeTestRelease(`${folder}/${version}`, version, patches));
    const commandVersion = async () => JSON.parse(await run("version", "--json")).lux9;
    const config = () => Deno.readTextFileSync(`${home}/lux9.yaml`);
    const edit = (text: string) => Deno.writeTextFileSync(`${home}/lux9.yaml`, text);
    await run("folder", "add", `${folder}/synced`, "/data/synced");
    await run("release", "init", "--root-key", `${folder}/root.key`);

    for (const [i, [part, patches]] of Object.entries(BREAKS).entries()) {
      await t.step(`the gate waits for ${part}`, async () => {
        await publish(`9.2.${i}`, patches);
        await run("update", "roll", `9.2.${i}`);
        await statusWhen(home, "the gate names it", ({ trial }) => trial?.waiting.includes(part));
        await run("update", "abort");
        await runs(VERSION);
      });
    }

    await t.step("a server that never worked is no obstacle, and the command follows", async () => {
      await publish("9.10.0", NEW_KEY);
      await run("update", "roll", "9.10.0", "--wait");
      assert.equal(await commandVersion(), "9.10.0");
    });

    await t.step("a crash loop goes back, with the settings that the old version reads", async () => {
      edit(config().replace("soakSeconds: 0", "$&, later: 1, lagHours: 7"));
      await run("apply");
      let killed = 0;
      for (let crashes = 0; crashes < 3; crashes++) {
        let pid = killed;
        await until(
          "it runs again",
          async () => (pid = (await node.status().catch(() => ({ pid }))).pid) !== killed,
          60_000,
        );
        Deno.kill(killed = pid, "SIGKILL");
      }
      const { last, warning } = await statusWhen(
        home,
        "the roll stops",
        ({ roll }) => roll?.state === "stopped",
      );
      assert.match(`${last?.reason} ${warning}`, /crashed 3 times.*unread\.yaml/);
      assert.ok(config().includes("lagHours: 7") && !config().includes("later"));
      assert.equal(await commandVersion(), VERSION);
      assert.match(await run("release", "list"), /^9\.10\.0 .* {2}failed on /m);
    });

    await t.step("a wrong lux9.yaml is no crash, and a rollback needs no node", async () => {
      await run("update", "roll", "9.10.0", "--wait");
      await run("serve", folder, "/extra");
      await run("down");
      const text = config();
      edit("typo: 1");
      assert.equal((await lux9("up", "--detach", "--home", home)).code, 1);
      edit(text);
      assert.match(await run("update", "rollback", "--dry-run"), /^Would take this node back from 9\.10\.0/);
      assert.match(await run("update", "rollback"), new RegExp(`went back from 9.10.0 to ${VERSION}`));
      assert.match(await run("up", "--detach"), new RegExp(`^lux9 ${VERSION} serves`));
      assert.equal(config(), text);
    });
  }));

Deno.test("a rollback learns its vault's format first, and stops if the old version cannot read that", () =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    Deno.mkdirSync(home);
    await using _node = await TestNode.start({
      home,
      yaml: "update: {channel: manual, soakSeconds: 0}",
      data: "volume",
    });
    const run = (...words: string[]) => ok(...words, "--home", home);
    await using _ = { [Symbol.asyncDispose]: async () => void await run("down") };
    await run("vault", "add", "data", `${folder}/usb`);
    await run("release", "init", "--root-key", `${folder}/root.key`);
    // This version writes a newer format, but only when it is asked to sync.
    const patches = {
      ...patch("services/vaults/head/head.ts", "export const FORMAT = 4;", "export const FORMAT = 5;"),
      ...patch("node/releases/facts.json", '"vaultFormat": 4', '"vaultFormat": 5'),
      ...patch("services/vaults/backup/backup.ts", "if (!this.host.isLasting) return;", "return;"),
    };
    const raise = patches["services/vaults/head/head.ts"];
    patches["services/vaults/head/head.ts"] = (source) =>
      replaced(raise(source), "[1, 2, 3, FORMAT]", "[1, 2, 3, 4, 5]");
    await run("release", "publish", writeTestRelease(`${folder}/next`, "9.0.0", patches));
    await run("update", "roll", "9.0.0", "--wait");
    await run("down");
    const stopped = await lux9("update", "rollback", "--dry-run", "--home", home);
    assert.match(stopped.err, /may have given the vault of data a format that .* cannot read/);
    await run("up", "--detach");
    await run("mkdir", "/data/later");
    assert.doesNotMatch(await run("update", "status"), /vault/);
    assert.match(await run("update", "rollback"), /cannot reach its vault.*run lux9 vault sync on /);
    await until(
      "it has ended",
      async () => /has ended|is done/.test((await lux9("update", "status", "--home", home)).out),
      120_000,
    );
    assert.match(await run("update", "status"), /cannot read the vault of data/);
    await run("down");
    assert.match((await lux9("update", "rollback", "--home", home)).err, /cannot go back/);
  }));
