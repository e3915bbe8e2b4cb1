/** One real node through trials: its checks, its configuration, a power loss, a rollback and a migration. */
import assert from "node:assert/strict";
import { VERSION } from "../../cli/version.ts";
import { DatabaseSync } from "node:sqlite";
import { FORMAT, formatOf } from "../../state/store/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { FAULTS, MIGRATION, NEXT_FORMAT, type Patches, writeTestRelease } from "./test_release.ts";
import { dial, statusWhen } from "./updates.ts";

const YAML = `update:
  channel: manual
  soakSeconds: 0
  checks: [{read: /data/file}, "test -e healthy"]
`;

Deno.test("a node ends on a version that works, and says what happened", (t) =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    Deno.mkdirSync(home);
    let node = await TestNode.start({ home, yaml: YAML, data: "volume" });
    await using _ = { [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() };
    const run = (...words: string[]) => ok(...words, "--home", home);
    const when = (what: string, holds: Parameters<typeof statusWhen>[2]) => statusWhen(home, what, holds);
    const setHealthy = (isSo: boolean) =>
      isSo ? Deno.writeTextFileSync(`${home}/healthy`, "") : Deno.removeSync(`${home}/healthy`);
    const onTrial = () => when("the check fails", ({ trial }) => trial?.waiting.includes("test -e healthy"));
    const config = () => Deno.readTextFileSync(`${home}/lux9.yaml`);
    const format = () => {
      using db = new DatabaseSync(`${home}/volumes/data/index.sqlite`, { readOnly: true });
      return formatOf(db);
    };
    async function write(text: string): Promise<void> {
      await using tree = await dial(home);
      await tree.writeFile("/data/file", new TextEncoder().encode(text));
    }
    async function roll(version: string, patches?: Patches): Promise<void> {
      await run("release", "publish", writeTestRelease(`${folder}/${version}`, version, patches));
      await run("update", "roll", version);
    }
    await write("first");
    await run("release", "init", "--root-key", `${folder}/root.key`);

    await t.step("a release that does not load never disturbs the node", async () => {
      await roll("9.1.1", FAULTS["does not load"]);
      const { roll: stopped } = await when("the roll stops", ({ roll }) => roll?.state === "stopped");
      assert.match(stopped!.reason!, /9\.1\.1 failed on .*broken at load/);
      assert.equal((await node.status()).pid, node.pid);
    });

    if (IS_SHORT) return;

    await t.step(
      "an aborted trial goes back with its writes, its settings and the old format",
      async () => {
        await roll("9.1.2", MIGRATION);
        await onTrial();
        await write("on trial");
        await run("snapshot", "create", "data", "trial");
        await run("serve", folder, "/extra");
        assert.equal(format(), FORMAT);
        await run("update", "abort");
        const { last } = await when("it is back", ({ version }) => version === VERSION);
        assert.equal(last?.reason, "an admin called it off");
        assert.deepEqual([await run("cat", "/data/file"), format()], ["on trial", FORMAT]);
        assert.match(config(), /\/extra/);
      },
    );

    await t.step("a release that is withdrawn during its trial is not confirmed", async () => {
      await roll("9.1.3");
      await onTrial();
      await run("release", "withdraw", "9.1.3", "--reason", "loses locks");
      setHealthy(true);
      const { last } = await when("the trial ends", ({ last, trial }) => last?.version === "9.1.3" && !trial);
      assert.deepEqual([last?.kind, last?.reason], ["failed", "it was withdrawn (loses locks)"]);
      setHealthy(false);
    });

    await t.step("after a power loss during a trial the old version starts, and tries again", async () => {
      await roll("9.2.0");
      await onTrial();
      const { pid } = await node.status();
      node.signal("SIGSTOP");
      Deno.kill(pid, "SIGKILL");
      await node.stop("SIGKILL");
      setHealthy(true);
      node = await TestNode.start({ home, data: "volume" });
      assert.match(node.stdout, new RegExp(`^lux9 ${VERSION} serves`));
      assert.match(node.stderr, /9\.2\.0 is postponed: the machine or the keeper went down/);
      await when("it is updated", ({ version, roll }) => version === "9.2.0" && roll?.state === "done");
      assert.match((await lux9("up", "--home", home)).err, /Another node .* uses the data directory/);
      assert.match((await lux9("update", "roll", "9.1.1", "--home", home)).err, /older than 9\.2\.0/);
    });

    await t.step("a rollback keeps later settings", async () => {
      await run("serve", folder, "/later");
      const later = config();
      assert.match(await run("update", "rollback", "--dry-run"), /^Would take .* back from 9\.2\.0/);
      assert.match(await run("update", "roll", "9.2.0", "--dry-run"), /^Would change nothing/);
      assert.equal(JSON.parse(await run("update", "status", "--json")).roll.kind, "roll");
      await run("update", "rollback", "--wait");
      await when("it is back", ({ version, trial }) => version === VERSION && !trial);
      assert.equal(config(), later);
      assert.match(await run("release", "list"), /^9\.2\.0 .* {2}skipped: aborted or rolled back$/m);
    });

    await t.step("a confirmed release migrates, and then a rollback is refused", async () => {
      await run("update", "roll", "9.1.2", "--wait");
      await until("the volume is migrated", () => format() === NEXT_FORMAT, 20_000);
      const { code, err } = await lux9("update", "rollback", "--home", home);
      assert.equal(code, 1);
      assert.match(err, new RegExp(`9\\.1\\.2 has migrated its volumes to storage format ${NEXT_FORMAT}`));
    });

    await t.step("a withdrawn version shows in the status, and no rollback leads to it", async () => {
      await run("release", "withdraw", "9.1.2", "--reason", "loses locks");
      // A new order has the node look at the releases at once.
      await run("release", "publish", writeTestRelease(`${folder}/9.3.0`, "9.3.0", MIGRATION));
      setHealthy(false);
      await run("update", "roll", "9.3.0");
      await onTrial();
      assert.match(await run("update", "status"), /9\.1\.2 was withdrawn \(loses locks\)/);
      setHealthy(true);
      await when("it is updated", ({ roll }) => roll?.state === "done");
      assert.match((await lux9("update", "rollback", "--home", home)).err, /9\.1\.2 was withdrawn/);
    });

    await t.step("down stops keeper and node, and the next start runs the confirmed version", async () => {
      await run("down");
      assert.equal((await node.ended).code, 0);
      try {
        assert.match(await run("up", "--detach"), /^lux9 9\.3\.0 serves/);
        assert.equal(await run("cat", "/data/file"), "on trial");
      } finally {
        await run("down");
      }
    });
  }));
