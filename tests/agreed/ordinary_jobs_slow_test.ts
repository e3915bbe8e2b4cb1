/** A lock causes no trouble of its own, and a holder that lost it undoes nothing. Two real nodes in this process sync a folder. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";
import { take, underLock, WAIT_MS } from "./lock_turns.ts";

const REPORT = ".locks/job.late";

const read = (path: string) => fs.readFileSync(path, "utf8");
const conflictsIn = (dir: string) => fs.readdirSync(dir).filter((name) => name.includes(".conflict-"));

/** Keeps a file open, and calls `write` with it every millisecond. */
function keepWriting(path: string, flags: string, write: (fd: number) => void): Disposable {
  const fd = fs.openSync(path, flags);
  const timer = setInterval(() => write(fd), 1);
  return {
    [Symbol.dispose]() {
      clearInterval(timer);
      fs.closeSync(fd);
    },
  };
}

Deno.test("jobs take turns", (t) =>
  inFolder(async (folder) => {
    await using a = await new LocalNode(`${folder}/a`).start();
    await using b = await new LocalNode(`${folder}/b`).start();
    const ofA = `${folder}/office`;
    const ofB = `${folder}/office-b`;
    await ok("mesh", "init", "lab", "--name", "a", "--home", a.home);
    await orderMesh(b.tree, ["join", (await ok("invite", "--home", a.home)).trim(), "b"]);
    fs.mkdirSync(ofA);
    fs.writeFileSync(`${ofA}/last`, "0");
    await ok("share", ofA, "--sync", "--home", a.home);
    await ok("subscribe", "office", "--sync", ofB, "--home", b.home);
    const scanA = () => orderFolder(a.tree, ["scan", ofA]);
    const scanB = () => orderFolder(b.tree, ["scan", ofB]);

    /** B changes its folder without a link, and loses the lock. Returns the function that brings the link back. */
    async function loseLock(...acts: (() => void)[]): Promise<() => Promise<unknown>> {
      const turn = await take(b);
      await turn.begin();
      await orderMesh(b.tree, ["pause", "office"]);
      for (const act of acts) {
        act();
        await scanB();
      }
      await turn.crash();
      return () => orderMesh(b.tree, ["resume", "office"]);
    }

    async function refusalOn(node: LocalNode): Promise<string> {
      const turn = await take(node);
      const answer = await turn.begin();
      await turn.release();
      return answer.state === "stalled" ? answer.waitsFor : "none";
    }

    await t.step("a job may put earlier contents back without reading the file", async () => {
      for (let round = 0; round < 2; round++) {
        await underLock(a, () => fs.writeFileSync(`${ofA}/state`, "idle\n"));
        await underLock(b, () => fs.writeFileSync(`${ofB}/state`, "busy\n"));
      }
      assert.deepEqual(await underLock(a, () => [read(`${ofA}/state`), conflictsIn(ofA)]), ["busy\n", []]);
    });

    await t.step("a hard link to an earlier job's file stays one file", async () => {
      await underLock(a, () => fs.linkSync(`${ofA}/state`, `${ofA}/link`));
      await underLock(b, () => fs.appendFileSync(`${ofB}/state`, "more\n"));
      assert.equal(await underLock(a, () => read(`${ofA}/link`)), "busy\nmore\n");
    });

    await t.step("a job may remove the files of earlier jobs, in a folder or in the tree", async () => {
      const names = Array.from({ length: 12 }, (_, i) => `spool/${i}`);
      function fill(): void {
        fs.mkdirSync(`${ofA}/spool`, { recursive: true });
        for (const name of names) fs.writeFileSync(`${ofA}/${name}`, name);
      }
      await underLock(a, fill);
      await underLock(b, () => fs.rmSync(`${ofB}/spool`, { recursive: true }));
      assert.equal(await underLock(a, () => fs.existsSync(`${ofA}/spool`)), false);
      await underLock(a, fill);
      await underLock(b, () => Promise.all(names.map((name) => b.tree.remove(`/vol/office/${name}`))));
      assert.deepEqual(await underLock(a, () => fs.readdirSync(`${ofA}/spool`)), []);
      assert.deepEqual(await underLock(b, () => fs.readdirSync(`${ofB}/spool`)), []);
    });

    await t.step(
      "files that were busy before hold up nobody, and a job's line in a busy log passes",
      async () => {
        const image = `${ofB}/disk.img`;
        await underLock(b, () => fs.writeFileSync(image, new Uint8Array(8 << 20).fill(1)));
        {
          let writes = 0;
          using _machine = keepWriting(
            image,
            "r+",
            (fd) => fs.writeSync(fd, `${writes++}`, writes % 8 << 20),
          );
          using _daemon = keepWriting(`${ofB}/log`, "a", (fd) => fs.writeSync(fd, "daemon\n"));
          await until("the writers run", () => writes > 0, WAIT_MS);
          await underLock(b, () => fs.appendFileSync(`${ofB}/log`, "job\n"));
          assert.deepEqual(JSON.parse(await a.final(".locks/job")).unsent, []);
          assert.match(await underLock(a, () => read(`${ofA}/log`)), /^job$/m);
          await underLock(b, () => {});
        }
        await underLock(b, () => fs.writeFileSync(image, "the last state"));
        assert.equal(await underLock(a, () => read(`${ofA}/disk.img`)), "the last state");
      },
    );

    await t.step(
      "no command runs while a lost holder's version has a conflict with a later one",
      async () => {
        const reconnect = await loseLock(
          () => fs.writeFileSync(`${ofB}/last`, "1"),
          () => fs.writeFileSync(`${ofB}/last`, "2"),
          () => fs.writeFileSync(`${ofB}/unrelated`, "b"),
        );
        fs.writeFileSync(`${ofA}/unrelated`, "a");
        await scanA();
        await underLock(a, () => fs.writeFileSync(`${ofA}/last`, "5"));

        const running = await take(a);
        assert.equal((await running.begin()).state, "done");
        await reconnect();
        await until(
          "the conflicts show",
          () => [ofA, ofB].every((dir) => conflictsIn(dir).length === 2),
          WAIT_MS,
        );
        assert.match(JSON.stringify(await running.release()), /"undone":.*conflict of \/last in/);
        for (const node of [a, b]) {
          assert.match(await refusalOn(node), /conflict of \/last in the volume office/);
        }

        await a.tree.remove(`/vol/office/${conflictsIn(ofA).find((name) => name.startsWith("last"))}`);
        assert.equal(await refusalOn(a), "none");
        await scanB();
        assert.equal(await refusalOn(b), "none");
      },
    );

    await t.step("no command runs while a lost holder has brought a removed file back", async () => {
      const task = "spool/task";
      await underLock(a, () => fs.writeFileSync(`${ofA}/${task}`, "new"));
      const reconnect = await loseLock(() => fs.appendFileSync(`${ofB}/${task}`, ", begun"));
      await underLock(a, () => fs.rmSync(`${ofA}/${task}`));
      await reconnect();
      await until("the file is back", () => fs.existsSync(`${ofA}/${task}`), WAIT_MS);
      assert.match(await refusalOn(a), /\/spool\/task in the volume office.*Remove it again/);
      await a.tree.remove(`/vol/office/${task}`);
      assert.equal(await refusalOn(a), "none");
    });

    async function expectReport(files: RegExp): Promise<void> {
      await until("the report is final", () => a.final(REPORT).then(() => true, () => false), WAIT_MS);
      for (const node of [a, b]) {
        const refusal = await refusalOn(node);
        assert.match(refusal, files);
        assert.match(refusal, /lux9 rm \/agreed\/.locks\/job.late/);
      }
      assert.doesNotMatch(await a.final(REPORT), /count|orders/);
      await a.tree.remove(`/agreed/${REPORT}`);
      for (const node of [a, b]) assert.equal(await refusalOn(node), "none");
    }

    /** Starts a command that stands still until its lock is gone. */
    async function stopPastLease(node: LocalNode, act = () => {}) {
      const turn = await take(node);
      assert.equal((await turn.begin()).state, "done");
      act();
      await turn.crash();
      return turn;
    }

    for (const [where, node, dir] of [["the same", a, ofA], ["another", b, ofB]] as const) {
      await t.step(`no command runs after a late write of a stopped job on ${where} node`, async () => {
        const stopped = await stopPastLease(node);
        for (const count of ["1", "2", "3"]) {
          await underLock(a, () => fs.writeFileSync(`${ofA}/count`, count));
        }
        await until(
          "the count shows",
          () => fs.existsSync(`${dir}/count`) && read(`${dir}/count`) === "3",
          WAIT_MS,
        );
        fs.writeFileSync(`${dir}/count`, "stale");
        await stopped.endLate();
        await expectReport(/about \/count in the volume office/);
      });

      await t.step(`a lost holder on ${where} node stops nobody if it has undone nothing`, async () => {
        const count = (text: string) => underLock(a, () => fs.writeFileSync(`${ofA}/count`, text));
        const early = await stopPastLease(node, () => fs.writeFileSync(`${dir}/count`, "early"));
        await count("4");
        fs.writeFileSync(`${dir}/unrelated`, where);
        await early.endLate();
        await count("5");

        const alone = await stopPastLease(node);
        fs.writeFileSync(`${dir}/count`, "late, but nobody has run");
        await alone.endLate();
        await count("6");
        for (const one of [node, a]) assert.equal(await refusalOn(one), "none");
      });
    }

    await t.step("no command runs after a cut-off holder has renamed a later holder's files", async () => {
      await underLock(a, () => {
        fs.mkdirSync(`${ofA}/orders`);
        for (const name of ["orders/1", "ledger"]) fs.writeFileSync(`${ofA}/${name}`, `${name}\n`);
      });
      const reconnect = await loseLock(() => {
        fs.renameSync(`${ofB}/orders`, `${ofB}/done`);
        fs.renameSync(`${ofB}/ledger`, `${ofB}/ledger.1`);
      });
      await underLock(a, () => {
        for (const name of ["orders/2", "ledger"]) fs.appendFileSync(`${ofA}/${name}`, "2\n");
      });
      await reconnect();
      await expectReport(/about \/ledger, \/orders\/2 in the volume office/);
    });
  }));
