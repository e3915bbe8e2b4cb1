/** A lost holder's late changes are reported although its node restarts. Two real nodes in this process sync a folder. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { ask } from "../../cli/agreed/ask.ts";
import { orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { orderMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";
import { NAME, take, underLock, WAIT_MS } from "./lock_turns.ts";

const REPORT = ".locks/job.late";

const read = (path: string) => fs.existsSync(path) ? fs.readFileSync(path, "utf8") : undefined;

Deno.test("the node of a lost holder restarts", (t) =>
  inFolder(async (folder) => {
    await using a = await new LocalNode(`${folder}/a`).start();
    await using b = await new LocalNode(`${folder}/b`).start();
    const ofA = `${folder}/office`;
    const ofB = `${folder}/office-b`;
    await ok("mesh", "init", "lab", "--name", "a", "--home", a.home);
    await orderMesh(b.tree, ["join", (await ok("invite", "--home", a.home)).trim(), "b"]);
    fs.mkdirSync(ofA);
    await ok("share", ofA, "--sync", "--home", a.home);
    await ok("subscribe", "office", "--sync", ofB, "--home", b.home);
    const count = (name: string, text: string) =>
      underLock(a, () => fs.writeFileSync(`${ofA}/${name}`, text));
    const shows = (path: string, text: string | undefined) =>
      until(`${path} has ${text}`, () => read(path) === text, WAIT_MS);

    async function startB(): Promise<void> {
      await b.start(read(`${b.home}/lux9.yaml`));
      const hasVoters = () => ask(b.tree, { kind: "show", name: NAME }).then(() => true, () => false);
      await until("b reaches the voter", hasVoters, WAIT_MS);
    }

    async function beginOnB() {
      const turn = await take(b);
      assert.equal((await turn.begin()).state, "done");
      return turn;
    }

    async function expire(): Promise<void> {
      const { lease } = await ask(a.tree, { kind: "show", name: NAME });
      await ask(a.tree, { kind: "drop", name: NAME, fence: lease!.fence });
    }

    async function refusalOn(node: LocalNode): Promise<string> {
      const turn = await take(node);
      const answer = await turn.begin();
      await turn.release();
      return answer.state === "stalled" ? answer.waitsFor : "none";
    }

    async function expectReport(name: string): Promise<void> {
      const expected = new RegExp(`about /${name} in the volume office, since a holder on b lost`);
      await until("the report is final", () => a.final(REPORT).then(() => true, () => false), WAIT_MS);
      for (const node of [a, b]) assert.match(await refusalOn(node), expected);
      await a.tree.remove(`/agreed/${REPORT}`);
      for (const node of [a, b]) assert.equal(await refusalOn(node), "none");
    }

    await t.step("after a stopped job has written an old counter", async () => {
      await (await beginOnB()).crash();
      for (const text of ["1", "2", "3"]) await count("counter", text);
      await shows(`${ofB}/counter`, "3");
      await b.stop();
      fs.writeFileSync(`${ofB}/counter`, "stale");
      await startB();
      await shows(`${ofA}/counter`, "stale");
      await expectReport("counter");
    });

    for (const hasSeenLoss of [false, true]) {
      await t.step(`${hasSeenLoss ? "after" : "before"} it learns that a cut-off job has lost`, async () => {
        const name = `ledger-${hasSeenLoss}`;
        await count(name, "1");
        const turn = await beginOnB();
        await orderMesh(b.tree, ["pause", "office"]);
        fs.renameSync(`${ofB}/${name}`, `${ofB}/${name}.old`);
        await orderFolder(b.tree, ["scan", ofB]);
        if (hasSeenLoss) {
          await turn.crash();
          await turn.endLate();
        }
        await b.stop();
        if (!hasSeenLoss) await expire();
        await underLock(a, () => fs.appendFileSync(`${ofA}/${name}`, "2"));
        await startB();
        await orderMesh(b.tree, ["resume", "office"]);
        await shows(`${ofA}/${name}`, undefined);
        await expectReport(name);
      });
    }

    await t.step("and stops nobody if the job has undone nothing", async () => {
      const killed = await beginOnB();
      fs.writeFileSync(`${ofB}/counter`, "4");
      await killed.crash();
      await count("counter", "5");
      await underLock(b, () => fs.writeFileSync(`${ofB}/counter`, "6"));
      await b.stop();
      await startB();
      assert.equal(await refusalOn(b), "none");
      await count("counter", "7");
      for (const node of [b, a]) assert.equal(await refusalOn(node), "none");
    });

    await t.step("and keeps nothing of turns that are settled", async () => {
      const keptOn = ({ home }: LocalNode) => fs.readdirSync(`${home}/agreed.d/turns`);
      await until("the homes have no turn", () => [a, b].flatMap(keptOn).length === 0, WAIT_MS);
    });
  }));
