import assert from "node:assert/strict";
import { add, Connection, CREATE, sql } from "../folders/sqlite_user.ts";
import { which } from "../interop/command.ts";
import { rigMissing, startLux9 } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 30_000;

interopTest(
  "a mount of NODE:PATH waits for that node, as long as --wait says",
  rigMissing() ?? await networkMissing({}),
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const top = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    await Deno.mkdir(`${top}/served`);
    await Deno.writeTextFile(`${top}/served/file`, "text");
    const lab = stack.use(await Lab.start(["alpha", "beta"]));
    const [alpha, beta] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await lab.allMeet(WAIT_MS);
    await alpha.run("serve", `${top}/served`, "/project", "--allow", "beta", "--write");
    const isReadable = async () => (await beta.try("cat", "/n/alpha/project/file")).code === 0;
    await until("beta reads the folder", isReadable, WAIT_MS);
    for (const [name, wait] of [["patient", "600"], ["hasty", "1"]]) {
      const words = ["mount", "-f", "--home", beta.home, "--wait", wait, "alpha:/project", `${top}/${name}`];
      stack.use(await startLux9(words, "is mounted"));
    }

    await Deno.symlink("/etc", `${top}/served/out`);
    assert.match((await beta.try("why", `${top}/patient/out/hosts`)).out, /--no-contain-links/);

    await Deno.mkdir(`${top}/tree`);
    stack.use(
      await startLux9(["mount", "-f", "--home", beta.home, `${top}/tree`], "is mounted"),
    );
    await assert.rejects(Deno.stat(`${top}/tree/n/alpha/project/out`), Deno.errors.PermissionDenied);

    const written = stack.use(await Deno.create(`${top}/patient/written`));
    await written.write(new Uint8Array(1));

    // `lux9 down` warns by this field, on the node that mounts as on the one that serves.
    const haveLocks = () =>
      Promise.all(
        lab.nodes.map(async (node) => JSON.parse(await node.run("cat", "/status.json")).hasFileLocks),
      );
    await written.lock(true);
    assert.deepEqual(await haveLocks(), [true, true]);
    await written.unlock();
    assert.deepEqual(await haveLocks(), [undefined, undefined]);

    await alpha.stop();
    await until("alpha is offline", async () => !await isReadable(), WAIT_MS);
    const waiting = Promise.allSettled([
      Deno.readTextFile(`${top}/patient/file`),
      Deno.mkdir(`${top}/patient/made`),
      written.write(new Uint8Array(1)),
    ]);
    await assert.rejects(Deno.readTextFile(`${top}/hasty/file`), Deno.errors.NotConnected);
    assert.ok((await Deno.stat(`${top}/patient`)).isDirectory, "the mount point does not wait");
    await alpha.start();
    assert.deepEqual(await waiting, [
      { status: "fulfilled", value: "text" },
      { status: "fulfilled", value: undefined },
      { status: "fulfilled", value: 1 },
    ]);
    assert.ok((await Deno.stat(`${top}/served/made`)).isDirectory);
    // Only the node has restarted, and not its machine, so the write cannot be lost.
    await written.sync();

    // A restart of the mount's own node frees its locks on alpha too.
    const kept = stack.use(await Deno.create(`${top}/patient/kept`));
    const lost = stack.use(await Deno.create(`${top}/patient/lost`));
    for (const file of [kept, lost]) {
      await file.lock(true);
      await file.write(new Uint8Array(1));
      await file.sync();
    }
    await beta.stop();
    {
      using rival = await Deno.open(`${top}/served/lost`, { append: true });
      await rival.lock(true);
      await rival.write(new Uint8Array(2));
    }
    await beta.start();
    await until("beta reads the folder again", isReadable, WAIT_MS);
    await kept.write(new Uint8Array(1));
    await assert.rejects(lost.write(new Uint8Array(1)), /os error 5/);

    for (const node of [alpha, beta]) {
      await t.step({
        name: `commits on the disk during a restart of ${node.name} outlast the mount's program`,
        ignore: !which("sqlite3"),
        async fn() {
          const onDisk = `${top}/served/${node.name}.db`;
          await sql(onDisk, `pragma journal_mode=wal; ${CREATE}`);
          await using far = new Connection(`${top}/patient/${node.name}.db`);
          await far.run(add(1));
          await node.stop();
          await using near = new Connection(onDisk);
          await near.run(add(2));
          await node.start();
          await until("beta reads the folder again", isReadable, WAIT_MS);
          // The query fails. If `far` kept its lock on the database, it would be the last user, and remove the log.
          await far.run(".bail off\nselect count(*) from t;");
          await near.quit();
          await far.quit();
          assert.equal((await sql(onDisk, "select count(*) from t")).trim(), "3");
        },
      });
    }
  },
);
