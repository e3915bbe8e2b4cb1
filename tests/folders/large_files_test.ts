/** Files that go into the volume by spools, and are copied beside the passes. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { mustRun } from "../interop/command.ts";
import { Lab } from "../mesh/lab.ts";
import { Machine } from "../nemesis/machine.ts";
import { nemesisMissing } from "../nemesis/nemesis.ts";
import { IS_SHORT } from "../support/form.ts";
import { until } from "../support/slowness.ts";

const MIB = 1 << 20;
const WAIT_MS = 120_000;
const missing = await nemesisMissing();
const namesIn = (folder: string) => Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();

Deno.test({
  name: `large files of a folder${missing ? ` (${missing})` : ""}`,
  ignore: missing !== undefined,
  async fn(t) {
    await using lab = await Lab.start([]);
    await using alpha = await Machine.start(lab, "alpha", "", 1024);
    await using beta = await Machine.start(lab, "beta", "", 1024);
    const { node, folder } = alpha;
    await node.run("mesh", "init", "lab", "--name", "alpha");
    await beta.node.run("join", (await node.run("invite")).trim(), "--name", "beta");
    await node.run("share", folder, "--sync", "--as", "v");
    await until("beta hears of it", async () => (await beta.node.status()).volumes.length > 0, WAIT_MS);

    await t.step("subscribe waits for a file that the sender has not read yet", async () => {
      // A writer holds the file back, as a long scan would.
      using file = Deno.createSync(`${folder}/late`);
      const writer = setInterval(() => file.writeSync(randomBytes(1)), 100);
      const subscribed = beta.node.run("subscribe", "v", "--sync", beta.folder);
      const isSynced = async () => / synced /.test(await beta.node.run("folder", "ls"));
      await until("beta has the volume's files", isSynced, WAIT_MS).finally(() => clearInterval(writer));
      assert.match(await subscribed, /: 1 file,/);
    });

    const write = (name: string, bytes: Uint8Array) => Deno.writeFileSync(`${folder}/${name}`, bytes);
    const spools = () => namesIn(`${node.home}/volumes/v/log`).filter((name) => name.endsWith(".spool"));
    const becomeEqual = () =>
      until("the folders are equal", async () => {
        await node.try("folder", "scan", folder);
        return await mustRun("diff", ["-rq", folder, beta.folder]).then(() => true, () => false);
      }, WAIT_MS);
    /** Acts while the node stands still with a spool of the file begun. */
    const duringIngest = async (name: string, act: () => unknown) => {
      const before = new Set(spools());
      write(name, randomBytes(40 * MIB));
      for (const endMs = Date.now() + WAIT_MS; spools().every((one) => before.has(one));) {
        assert.ok(Date.now() < endMs);
      }
      const { pid } = node.node;
      Deno.kill(pid, "SIGSTOP");
      await act();
      if (alpha.isUp) Deno.kill(pid, "SIGCONT");
    };
    const sizesOf = async (name: string, { node }: Machine) => {
      await using tree = await Tree.dial(node.node.socket);
      return (await versionsOf(tree, `/vol/v/${name}`)).versions.map(({ size }) => size / MIB);
    };

    await t.step("files that share a spool arrive, with holes and repeated contents", async () => {
      const bytes = randomBytes(3 * MIB);
      for (const name of ["one", "same"]) write(name, bytes);
      write("holes", Buffer.concat([Buffer.alloc(2 * MIB), bytes, Buffer.alloc(MIB + 5)]));
      write("zeros", Buffer.alloc(2 * MIB));
      for (let i = 0; i < 8; i++) write(`medium-${i}`, randomBytes(300_000));
      await becomeEqual();
    });

    if (IS_SHORT) return;

    await t.step("a file that changes while it is read has one version, and that is whole", async () => {
      await duringIngest("changing", () => write("changing", randomBytes(41 * MIB)));
      await becomeEqual();
      for (const machine of [alpha, beta]) assert.deepEqual(await sizesOf("changing", machine), [41]);
    });

    await t.step("a new time is no edit, though each side has hashes of its own", async () => {
      await node.run("folder", "pause", folder);
      Deno.utimeSync(`${folder}/changing`, 1000, 1000);
      Deno.writeTextFileSync(`${beta.folder}/changing`, "more", { append: true });
      await until("alpha's volume has it", async () => (await sizesOf("changing", alpha))[0] > 41, WAIT_MS);
      await node.run("folder", "resume", folder);
      await becomeEqual();
      assert.deepEqual(namesIn(folder).filter((name) => name.includes("conflict")), []);
      assert.equal(Deno.statSync(`${folder}/changing`).size, 41 * MIB + 4);
    });

    await t.step("a killed node goes on, and leaves neither part nor spool", async () => {
      await duringIngest("killed", () => alpha.stop("SIGKILL"));
      await alpha.start();
      await Promise.all([node.run("volume", "gc", "v"), becomeEqual()]);
      assert.doesNotMatch(await node.run("ls", "-a", "/vol/v"), /lux9-part/);
      await until("the spools are gone", () => spools().length === 0, WAIT_MS);
    });

    await t.step(
      "a disk that fills meanwhile fails the scan, and the file comes when there is room",
      async () => {
        await duringIngest("full", () => alpha.fillDisk(MIB));
        assert.equal((await node.try("folder", "scan", folder)).code, 1);
        await alpha.freeDisk();
        await becomeEqual();
      },
    );

    await t.step("on a slow link, a small change passes a large file", async () => {
      const config = `${node.home}/lux9.yaml`;
      const before = Deno.readTextFileSync(config);
      Deno.writeTextFileSync(config, `${before}\nmesh: {bytesPerSecond: 500000}\n`);
      await node.run("apply");
      write("slow", randomBytes(100 * MIB));
      write("killed", randomBytes(40 * MIB));
      await node.run("folder", "scan", folder);
      write("note", randomBytes(10));
      await until("the note arrives", () => existsSync(`${beta.folder}/note`), WAIT_MS);
      // The new version has the old size, and wins over this deletion before its contents are here.
      Deno.removeSync(`${beta.folder}/killed`);
      Deno.writeTextFileSync(`${beta.folder}/reply`, "reply");
      await until("the reply arrives", () => existsSync(`${folder}/reply`), WAIT_MS / 2);
      assert.ok(!existsSync(`${beta.folder}/slow`));
      assert.notEqual((await node.status()).volumes[0].here?.copies[0].state, "equal");
      Deno.writeTextFileSync(config, before);
      await node.run("apply");
      await becomeEqual();
      assert.ok(existsSync(`${folder}/killed`));
    });
    for (const { node } of [alpha, beta]) await node.run("volume", "verify", "v");
  },
});
