/** A lock passes shared files on. Three real nodes in this process: a and c sync a folder, and b has no replica. */
import assert from "node:assert/strict";
import { existsSync, linkSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { keepLeaseEnd, keptLeaseEnds } from "../../mesh/home/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { IS_SHORT } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";
import { NAME, take, underLock, WAIT_MS } from "./lock_turns.ts";

const mesh = (node: LocalNode, line: string) => orderMesh(node.tree, line.split(" "));
const works = (promise: Promise<unknown>) => promise.then(() => true, () => false);

Deno.test("a lock passes shared files on", (t) =>
  inFolder(async (folder) => {
    await using b = await new LocalNode(`${folder}/b`).start();
    await using a = await new LocalNode(`${folder}/a`).start();
    await using c = await new LocalNode(`${folder}/c`).start();
    const ofA = `${folder}/office`;
    const ofC = `${folder}/office-c`;
    const onC = (name = "last") => readFileSync(`${ofC}/${name}`, "utf8");
    const note = async () => JSON.parse(await b.final(".locks/job"));
    const isConnected = () => until("a and c talk", () => works(c.text("/mesh/peers/a/latency")), WAIT_MS);
    await ok("mesh", "init", "lab", "--name", "b", "--home", b.home);
    const line = (await ok("invite", "--uses", "2", "--home", b.home)).trim();
    await mesh(a, `join ${line} a`);
    await mesh(c, `join ${line} c`);
    await Deno.mkdir(ofA);
    writeFileSync(`${ofA}/last`, "0");
    await ok("share", ofA, "--sync", "--home", a.home);
    await ok("subscribe", "office", "--sync", ofC, "--home", c.home);

    await t.step("a change from outside the lock is not noted, and stops nobody", async () => {
      await mesh(a, "pause office");
      writeFileSync(`${ofA}/unrelated`, "u");
      await orderFolder(a.tree, ["scan", ofA]);
      await underLock(a, () => {});
      assert.deepEqual((await note()).changes, []);
      assert.equal(await underLock(c, () => existsSync(`${ofC}/unrelated`)), false);
    });

    if (IS_SHORT) return;

    await t.step("a change passes a holder without a replica, and one that does not wait", async () => {
      await underLock(a, () => writeFileSync(`${ofA}/last`, "1"));
      await underLock(b, () => {});
      const cat = ["job", "cat", `${ofC}/last`];
      assert.deepEqual(await lux9("lock", "--home", c.home, "--no-sync", ...cat), {
        code: 0,
        out: "0",
        err: "",
      });
      const { code, out, err } = await lux9("lock", "--home", c.home, "--wait", "1s", ...cat);
      assert.deepEqual([code, out], [75, ""]);
      assert.match(err, /The lock job waits for the changes of a in the volume office\n/);
      assert.match(err, /did not run: .*the changes of a in the volume office. --no-sync/);
      const hurried = await lux9("lock", "--home", c.home, "--nonblock", ...cat);
      assert.equal(hurried.code, 75);
      assert.match(hurried.err, /^lux9: The command did not run: [^\n]*in the volume office. --no-sync/);
      const waiter = new Deno.Command(LAUNCHER, { args: ["lock", "--home", c.home, ...cat], stderr: "piped" })
        .spawn();
      const said = waiter.stderr.getReader();
      await said.read();
      waiter.kill("SIGTERM");
      assert.equal((await waiter.status).code, 143);
      await said.cancel();
      assert.equal((await ask(c.tree, { kind: "show", name: NAME })).lease, undefined);

      const turn = await take(c);
      assert.equal(await turn.waitsFor(), "the changes of a in the volume office");
      await mesh(a, "resume office");
      assert.equal((await turn.begin()).state, "done");
      assert.equal(onC(), "1");
      await turn.release();
    });

    await t.step("a write without an inotify event passes too", async () => {
      await underLock(a, () => writeFileSync(`${ofA}/linked`, "old"));
      await orderFolder(a.tree, ["scan", ofA]);
      await underLock(a, () => {
        linkSync(`${ofA}/linked`, `${folder}/outside`);
        writeFileSync(`${folder}/outside`, "new");
        rmSync(`${folder}/outside`);
      });
      assert.equal(await underLock(c, () => onC("linked")), "new");
    });

    await t.step("a command gets no file that the shell has opened before its change arrived", async () => {
      const afterChange = async (line: (lock: string, log: string) => string) => {
        await underLock(a, () => writeFileSync(`${ofA}/log`, "start\n"));
        await underLock(c, () => {});
        const change = `"$0" lock --home ${a.home} job sh -c 'echo a >> ${ofA}/log'`;
        const script = line(`${change}; "$0" lock --home ${c.home} job`, `${ofC}/log`);
        const { code, stdout, stderr } = await new Deno.Command("sh", { args: ["-c", script, LAUNCHER] })
          .output();
        return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
      };
      for (const redirection of ["<", ">>"]) {
        const { code, err } = await afterChange((lock, log) => `{ ${lock} cat; } ${redirection} ${log}`);
        assert.equal(code, 75);
        assert.match(err, /did not run: .*Open the file inside the command/);
      }
      const inside = await afterChange((lock, log) => `${lock} sh -c 'cat < ${log}'`);
      assert.deepEqual([inside.code, inside.out], [0, "start\na\n"]);
    });

    await t.step("deletions, large files and files that are still open pass too", async () => {
      const large = "x".repeat(5_000_000);
      await using file = await a.tree.create("/vol/office/open", 0o644, O.WRONLY);
      await underLock(a, async () => {
        rmSync(`${ofA}/unrelated`);
        writeFileSync(`${ofA}/large`, large);
        await file.write(0, new TextEncoder().encode("open"));
      });
      const seen = await underLock(
        c,
        () => [existsSync(`${ofC}/unrelated`), onC("large") === large, onC("open")],
      );
      assert.deepEqual(seen, [false, true, "open"]);
    });

    await t.step(
      "after a holder that left no note, each node waits once for its connected replicas",
      async () => {
        const crashed = await take(a);
        await crashed.crash();
        await underLock(b, () => {});
        // A deletion takes a folder 300 ms, which is longer than passing the lock on.
        rmSync(`${ofA}/large`);
        assert.equal(await underLock(c, () => existsSync(`${ofC}/large`)), false);
        assert.equal((await note()).caughtUp.length, 2);
      },
    );

    await t.step(
      "a file that a folder cannot take stops the lock only if it was changed under it",
      async () => {
        for (let i = 0; i < 12; i++) writeFileSync(`${ofA}/old-${i}`, "old");
        await orderFolder(a.tree, ["scan", ofA]);
        await orderFolder(c.tree, ["scan", ofC]);
        const removeOld = async () => {
          for (let i = 0; i < 12; i++) await a.tree.remove(`/vol/office/old-${i}`);
        };
        await removeOld();
        await until("c holds the deletion", async () => (await c.text("/folders")).includes("held"), WAIT_MS);
        await underLock(a, () => a.tree.writeFile("/vol/office/last", "2"));
        assert.equal(await underLock(c, onC), "2");
        await orderFolder(a.tree, ["revert", ofA]);
        await orderFolder(c.tree, ["scan", ofC]);

        await underLock(a, removeOld);
        const turn = await take(c);
        const answer = await turn.begin();
        assert.match(
          JSON.stringify(answer),
          /"stalled".*changes of a to reach .*office-c\/old-.*folder confirm/,
        );
        await orderFolder(c.tree, ["confirm", ofC]);
        assert.equal((await turn.begin()).state, "done");
        await turn.release();
        await orderFolder(a.tree, ["confirm", ofA]);
      },
    );

    await t.step(
      "a change that the holder's folder has not sent stops other nodes until it is sent",
      async () => {
        const names = Array.from({ length: 12 }, (_, i) => `${ofA}/new-${i}`);
        for (const name of names) writeFileSync(name, "new");
        await orderFolder(a.tree, ["scan", ofA]);
        await orderFolder(c.tree, ["scan", ofC]);
        const writer = await take(a);
        await writer.begin();
        for (const name of names) rmSync(name);
        assert.match(JSON.stringify(await writer.release()), /Other nodes cannot use the lock until .*new-/);
        const turn = await take(c);
        assert.match(JSON.stringify(await turn.begin()), /"stalled".*changes that a has not sent/);
        await orderFolder(a.tree, ["confirm", ofA]);
        assert.equal((await turn.begin()).state, "done");
        assert.equal(existsSync(`${ofC}/new-0`), false);
        await turn.release();
        assert.deepEqual((await note()).unsent, []);
      },
    );

    await t.step("a paused replica or folder is not waited for", async () => {
      await mesh(c, "pause office");
      await underLock(a, () => writeFileSync(`${ofA}/last`, "3"));
      const turn = await take(c);
      const warnings = ["The volume office is paused here, and lacks changes of a"];
      assert.deepEqual(await turn.begin(), { state: "done", warnings });
      await turn.release();
      await orderFolder(c.tree, ["pause", ofC]);
      await mesh(c, "resume office");
      assert.deepEqual(await underLock(c, async () => [await c.text("/vol/office/last"), onC()]), ["3", "2"]);
      await orderFolder(c.tree, ["resume", ofC]);
      assert.equal(await underLock(c, onC), "3");
    });

    await t.step("a command that ends while its node is down is noted when the node is back", async () => {
      await mesh(a, "pause office");
      const writer = await take(a);
      await writer.begin();
      await a.stop();
      writeFileSync(`${ofA}/last`, "4");
      await keepLeaseEnd(a.home, writer.held);
      await a.start(readFileSync(`${a.home}/lux9.yaml`, "utf8"));
      const turn = await take(c);
      await isConnected();
      assert.equal(await turn.waitsFor(), "the changes of a in the volume office");
      await mesh(a, "resume office");
      assert.equal((await turn.begin()).state, "done");
      assert.equal(onC(), "4");
      await turn.release();
    });

    /** Runs a command on a, and stops a node while it runs. */
    async function stopDuring(node: LocalNode, lock: string, ttl: string, script: string) {
      const wait = `touch ${folder}/${lock}; while [ -e ${folder}/${lock} ]; do sleep .05; done; ${script}`;
      const ended = lux9("lock", "--home", a.home, "--ttl", ttl, lock, "sh", "-c", wait);
      await until("the command runs", () => existsSync(`${folder}/${lock}`), WAIT_MS);
      await node.stop();
      rmSync(`${folder}/${lock}`);
      return { ended, restart: () => node.start(readFileSync(`${node.home}/lux9.yaml`, "utf8")) };
    }

    await t.step("a command with changes fails unless its release is final in time", async () => {
      const cut = await stopDuring(b, "cut", "10s", `echo cut > ${ofA}/cut`);
      const { code, err } = await cut.ended;
      assert.equal(code, 75);
      assert.match(
        err,
        /exit code 0, but the lock cut was not released in time.*Another holder may have run/,
      );
      await cut.restart();

      const restarted = await stopDuring(a, "restarted", "10m", `echo restarted > ${ofA}/cut`);
      await until("the command has ended", () => [...keptLeaseEnds(a.home)].length > 0, WAIT_MS);
      await restarted.restart();
      assert.equal((await restarted.ended).code, 0);
    });

    await t.step("removing the note gives up changes that never come", async () => {
      await mesh(a, "pause office");
      await underLock(a, () => writeFileSync(`${ofA}/last`, "5"));
      await c.final(".locks/job");
      await ok("rm", "/agreed/.locks/job", "--home", c.home);
      assert.equal(await underLock(c, onC), "4");
    });
  }));
