import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { dial } from "./observe.ts";

Deno.test("lux9 plan, apply, rollback and serve on a running node", async (t) => {
  using folder = tempFolder();
  const { path: home } = folder;
  const others = `${home}/others`;
  await using node = await TestNode.start({ home, data: "volume", listen: [`unix!${others},users=none`] });
  await using tree = await dial(home);
  const text = async (path: string) => new TextDecoder().decode(await tree.readFile(path));
  const json = async (path: string) => JSON.parse(await text(path));
  const written = () => Deno.readTextFileSync(`${home}/lux9.yaml`);
  /** As a shell writes it: the line, then the text, without reading the answer. */
  async function write(line: string, contents?: string): Promise<void> {
    await using file = await tree.open("/configuration/ctl", O.WRONLY);
    const parts = contents === undefined ? [`${line}\n`] : [`${line} bytes=${contents.length}\n`, contents];
    for (const part of parts) await file.write(0, new TextEncoder().encode(part));
  }

  await t.step(
    "a file larger than one message arrives whole, and each mistake has its own line",
    async () => {
      const large = `# ${"x".repeat(1_040_000)}\nvolumes: [{volume: kept}]\n`;
      Deno.writeTextFileSync(`${home}/large.yaml`, large);
      const { changes } = JSON.parse(await ok("apply", "--home", home, `${home}/large.yaml`, "--json"));
      assert.equal(changes.length, 1);
      assert.ok(written() === large);
      Deno.writeTextFileSync(`${home}/bad.yaml`, "quotas: {users: {ann: {bytes: much}}}\nvolumes: [{}]\n");
      const { code, err } = await lux9("apply", "--home", home, `${home}/bad.yaml`);
      assert.equal(code, 1);
      for (const place of [/bad\.yaml:1:31: .*"much" is no limit/, /bad\.yaml:2:11: /]) {
        assert.match(
          err,
          place,
        );
      }
      assert.equal(err.trim().split("\n").length, 2, err);
    },
  );

  await t.step(
    "a volume that is no longer declared stays, and has a bounded number of snapshots",
    async () => {
      await tree.writeFile("/vol/kept/a", "precious");
      await tree.writeFile("/ctl", "snapshot create kept mine\n");
      for (let i = 1; i <= 11; i++) await write("apply", `quotas: {volumes: {kept: {files: ${i}}}}\n`);
      const names = await Array.fromAsync(tree.list("/snap/kept"), ({ name }) => name);
      const automatic = names.filter((name) => name.startsWith("before-apply-"));
      assert.deepEqual([automatic.length, names.includes("mine")], [10, true]);
      for (const at of ["/vol/kept", `/snap/kept/${automatic[0]}`]) {
        assert.equal(
          await text(`${at}/a`),
          "precious",
        );
      }
    },
  );

  await t.step("a declared quota holds and is edited in lux9.yaml; others stay", async () => {
    await tree.writeFile("/quota/volumes/kept/bytes", "1MB\n");
    await write("apply", "quotas: {volumes: {kept: {bytes: 10}}} # tight\n");
    await assert.rejects(tree.writeFile("/vol/kept/b", "too much"), /quota/i);
    await tree.writeFile("/quota/volumes/kept/bytes", "none\n");
    assert.equal(written(), "quotas: {volumes: {kept: {bytes: none}}} # tight\n");
    assert.equal((await json("/quota/volumes/kept/bytes.json")).limit, null);
    await write("apply", "# nothing\n");
    assert.equal((await json("/quota/volumes/kept/bytes.json")).limit, 1_000_000);
  });

  await t.step(
    "a trial goes back by itself, also if a folder of the earlier generation has vanished",
    async () => {
      Deno.mkdirSync(`${home}/gone`);
      const before = `listen: ["unix!${home}/door"]\nmounts: [{at: /gone, host: gone}]\n`;
      await write("apply", before);
      await write("apply try=3600", "# locked out\n");
      assert.match((await json("/status.json")).trial, /goes back at/);
      Deno.removeSync(`${home}/gone`);
      await write("apply try=1", "# still locked out\n");
      await until("it went back", () => node.stderr.includes("not confirmed in time"), 15_000);
      assert.equal(written(), before);
      await using _ = await dial(home, `${home}/door`);
      await write("apply", "# nothing\n");
    },
  );

  await t.step(
    "serve and apply bring back a folder that was unmounted by hand; other commands do not",
    async () => {
      Deno.mkdirSync(`${home}/photos`);
      await write(`serve ${home}/photos /photos`);
      for (const line of [`serve ${home}/photos /photos`, "apply"]) {
        await tree.writeFile("/ctl", `unmount /photos\nvolume local kept ${line.length}\n`);
        await assert.rejects(tree.stat("/photos"), /no such/i);
        await write(line);
        await tree.stat("/photos");
      }
      await write("apply", "# nothing\n");
    },
  );

  await t.step("only the owner gets in, and what the owner does is audited", async () => {
    await using stranger = await dial(home, others);
    for (const name of ["ctl", "running.yaml", "plan", "texts/1.yaml"]) {
      await assert.rejects(stranger.readFile(`/configuration/${name}`), /denied/i);
    }
    await until("the audit has it", async () => /apply try=1 /.test(await text("/log/audit")));
  });

  await t.step("a rollback gives a revoked right back only with --yes", async () => {
    const exported = "export: [{path: /data, to: [beta]}]\n";
    for (const contents of [exported, "# nothing\n"]) await write(`apply bytes=${contents.length}`, contents);
    const { code, err } = await lux9("rollback", "--home", home);
    assert.match(err, /beta may read \/data\n.*pass --yes/s);
    assert.deepEqual([code, written()], [2, "# nothing\n"]);
    await ok("rollback", "--yes", "--home", home);
    assert.equal(written(), exported);
    await ok("rollback", "--home", home);
  });

  await t.step("so it does for a folder that would send to other nodes again", async () => {
    const exported = "export: [{path: /data, to: [beta]}]\n";
    const synced = `${exported}folders: [{folder: ${home}-folder, path: /data/folder, paused: true}]\n`;
    for (const contents of [synced, exported]) await write(`apply bytes=${contents.length}`, contents);
    const { code, err } = await lux9("rollback", "--home", home);
    assert.match(err, /other nodes get the files of .*-folder again.*pass --yes/s);
    assert.deepEqual([code, written()], [2, exported]);
    await write("apply bytes=10", "# nothing\n");
  });

  await t.step("a request that is wrong or incomplete changes nothing", async () => {
    for (
      const line of [
        "apply try=0",
        "apply bytes=9999999",
        "rollback x",
        "serve /tmp /",
        "serve /tmp x",
        "frob",
      ]
    ) {
      await assert.rejects(write(line), /invalid/i, line);
    }
    await assert.rejects(write("serve /tmp /configuration"), /exists/i);
    await assert.rejects(write("apply bytes=1\nab"), /invalid/i);
    await write("apply bytes=100\nlisten: []");
    assert.equal(written(), "# nothing\n");
  });
});
