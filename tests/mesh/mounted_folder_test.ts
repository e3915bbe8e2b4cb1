import assert from "node:assert/strict";
import { add, Connection, CREATE, sql } from "../folders/sqlite_user.ts";
import { which } from "../interop/command.ts";
import { isFree, LockJob } from "../interop/fuse/lock_job.ts";
import { rigMissing, startLux9 } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { IS_SHORT } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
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

    const restart = async (node: LabNode, signal: Deno.Signal, meanwhile: () => Promise<unknown>) => {
      await node.stop(signal);
      await meanwhile();
      await node.start();
    };

    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      await t.step(`a lock holds on the disk while the mounting node is down after ${signal}`, async () => {
        await using job = await LockJob.start(`${top}/patient/job.lock`);
        await using ended = await LockJob.start(`${top}/patient/ended.lock`);
        await restart(beta, signal, async () => {
          await until("alpha misses beta", async () => await alpha.wayTo("beta") !== "direct", WAIT_MS);
          assert.equal(await isFree(`${top}/served/job.lock`), false);
          await ended[Symbol.asyncDispose]();
        });
        assert.ok(await job.succeeds(`echo text >${top}/patient/result`));
        await until("the ended job's lock is free", () => isFree(`${top}/served/ended.lock`), WAIT_MS);
        assert.equal(await isFree(`${top}/served/job.lock`), false);
      });
    }

    if (IS_SHORT) return;

    await t.step(
      "a holder goes on after the serving node was killed, unless a local program has its lock",
      async () => {
        await using kept = await LockJob.start(`${top}/patient/kept.lock`);
        await using lost = await LockJob.start(`${top}/tree/n/alpha/project/lost.lock`);
        // A waiter's `exec 9>lock`.
        await Deno.writeTextFile(`${top}/served/kept.lock`, "");
        await using rivals = new AsyncDisposableStack();
        await restart(
          alpha,
          "SIGKILL",
          async () => rivals.use(await LockJob.start(`${top}/served/lost.lock`)),
        );
        assert.ok(await kept.succeeds(`echo text >${top}/patient/result`));
        assert.equal(await isFree(`${top}/served/kept.lock`), false);
        for (const folder of ["n/alpha/project", "data"]) {
          assert.equal(await lost.succeeds(`echo text >${top}/tree/${folder}/late`), false, folder);
          await Deno.writeTextFile(`${top}/tree/${folder}/unrelated`, "text");
        }
      },
    );

    await t.step(
      "a holder stops if a local program has changed its files while the serving node was down",
      async () => {
        const there = `${top}/patient/jobs`;
        const onDisk = `${top}/served/jobs`;
        // What the holder does first, and what happens on the disk.
        const cases = [
          { first: "cat number", local: "echo 2 >number", goesOn: false },
          { first: "echo 2 >new; mv new number", local: "echo 3 >number", goesOn: false },
          { first: "echo 1 >>lock; cat number", local: "echo 2 >number", goesOn: false },
          { first: "cat number", local: "echo 2 >new; touch -r number new; mv new number", goesOn: false },
          {
            first: "ln number link; sleep .2; echo 2 >>link; ln number gone; rm gone",
            local: "true",
            goesOn: true,
          },
          { first: "true", opens: "number", local: "echo 2 >number", goesOn: false },
          { first: "test ! -e done", local: "touch done", goesOn: false },
          { first: "ls", local: "touch next", goesOn: false },
          { first: "cat number", local: "echo 1 >unrelated", goesOn: true },
          {
            first: "ls; cat number; echo 2 >new; mv new number; echo 3 >>number",
            local: "true",
            goesOn: true,
          },
        ];
        await using jobs = new AsyncDisposableStack();
        const holders: LockJob[] = [];
        for (const [i, { first, opens }] of cases.entries()) {
          await Deno.mkdir(`${onDisk}/${i}`, { recursive: true });
          await Deno.writeTextFile(`${onDisk}/${i}/number`, "1\n");
          holders.push(
            jobs.use(await LockJob.start(`${there}/${i}/lock`, opens && `${there}/${i}/${opens}`)),
          );
          assert.ok(await holders[i].succeeds(`cd ${there}/${i} && (${first}) >/dev/null`));
        }
        await Deno.writeTextFile(`${onDisk}/table`, "rows");
        const table = jobs.use(await Deno.open(`${there}/table`, { read: true, write: true }));
        await table.lock(true);
        await until("alpha is asked something after those changes", isReadable, WAIT_MS);
        await restart(alpha, "SIGKILL", async () => {
          await Deno.writeTextFile(`${onDisk}/table`, "other rows");
          for (const [i, { local }] of cases.entries()) {
            await using job = await LockJob.start(`${onDisk}/${i}/lock`);
            assert.ok(await job.succeeds(`cd ${onDisk}/${i} && ${local}`));
          }
        });
        // To SQLite, EIO would mean corruption.
        await assert.rejects(table.read(new Uint8Array(10)), /Stale/);
        // The jobs are children of this process, and so holders of its lock too.
        await table.unlock();
        for (const [i, { first, goesOn }] of cases.entries()) {
          assert.equal(await holders[i].succeeds(`echo 9 >${there}/${i}/number`), goesOn, first);
          assert.equal(await Deno.readTextFile(`${onDisk}/${i}/number`) === "9\n", goesOn, first);
        }
        await jobs.disposeAsync();
        await using next = await LockJob.start(`${there}/0/lock`);
        assert.ok(await next.succeeds(`echo 9 >${there}/0/number`));
      },
    );

    await t.step({
      name: "commits on the disk during a restart of the serving node outlast the mount's program",
      ignore: !which("sqlite3"),
      async fn() {
        const onDisk = `${top}/served/db`;
        await sql(onDisk, `pragma journal_mode=wal; ${CREATE}`);
        await using far = new Connection(`${top}/patient/db`);
        await far.run(add(1));
        await using near = new Connection(onDisk);
        await restart(alpha, "SIGTERM", () => near.run(add(2)));
        await until("beta reads the folder again", isReadable, WAIT_MS);
        // The query fails. If `far` kept its lock on the database, it would be the last user, and remove the log.
        await far.run(".bail off\nselect count(*) from t;");
        await near.quit();
        await far.quit();
        assert.equal((await sql(onDisk, "select count(*) from t")).trim(), "3");
      },
    });

    await t.step({
      name: "a transaction goes on after the mounting node was killed",
      ignore: !which("sqlite3"),
      async fn() {
        const onDisk = `${top}/served/plain.db`;
        await sql(onDisk, CREATE);
        await using far = new Connection(`${top}/patient/plain.db`);
        await far.run(`begin; ${add(1)}`);
        await restart(beta, "SIGKILL", () => assert.rejects(sql(onDisk, add(2)), /locked/));
        await far.run("commit;");
        assert.equal((await sql(onDisk, "select count(*) from t")).trim(), "1");
      },
    });
  },
);
