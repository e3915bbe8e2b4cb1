import assert from "node:assert/strict";
import type { Answer } from "../../faces/ask/mod.ts";
import { ALICE, expect } from "../http/requests.ts";
import { HttpRig } from "../http/rig.ts";
import { Tree } from "../../9p/mod.ts";
import { inFolder, lux9, ok, run as runProgram } from "../support/lux9_command.ts";
import { skipUnless } from "../support/skip.ts";
import { Terminal, TMUX } from "../terminal/tmux.ts";
import { LAUNCHER } from "../../os/mod.ts";

Deno.test("lux9 ask and lux9 undo on a node", async (t) => {
  await using rig = await HttpRig.start({ yaml: ALICE });
  await using tree = await Tree.dial(rig.node.socket);
  const home = ["--home", rig.node.home];
  const run = (request: string) => ok("ask", request, "--pick", "1", "--yes", ...home);
  const names = async (path: string) =>
    (await Array.fromAsync(tree.list(path))).map(({ name }) => name).sort();
  const snapshots = async () => (await names("/snap/data")).filter((name) => name.startsWith("ask-"));
  const plansOf = async (request: string, token?: string): Promise<Answer["plans"]> =>
    JSON.parse(await expect(200, rig.fetch("/api/v1/ask", { json: { request }, token }))).plans;
  await tree.mkdir("/data/docs", 0o755);
  await tree.mkdir("/data/private", 0o700);
  for (const path of ["todo.txt", "docs/todo.txt", "budget.ods", "private/salary.txt"]) {
    await tree.writeFile(`/data/${path}`, path);
  }

  await t.step("nothing changes without a confirmation", async () => {
    const request = "delete budget.ods";
    assert.match(
      await ok("ask", request, ...home),
      /^1\. Remove \/data\/budget.ods\n {3}lux9 rm \/data\/budget.ods --home /,
    );
    assert.deepEqual(JSON.parse(await ok("ask", "--json", request, ...home)).plans[0].argv, [
      "rm",
      "/data/budget.ods",
      ...home,
    ]);
    for (const flags of [["--pick", "1"], ["--yes"], ["--json", "--pick", "1", "--yes"]]) {
      assert.equal((await lux9("ask", request, ...flags, ...home)).code, 2, flags.join(" "));
    }
    for (const other of [`do not ${request}`, "delete nowhere.ods"]) {
      assert.match((await lux9("ask", other, "--pick", "1", "--yes", ...home)).err, /Nothing was run/);
    }
    assert.equal(await tree.readText("/data/budget.ods"), "budget.ods");
    assert.deepEqual(await snapshots(), []);
  });

  await t.step("outside a mesh, a folder is added without a path", async () => {
    assert.deepEqual((await plansOf("keep ~/notes in sync"))[0].argv, ["folder", "add", "~/notes"]);
  });

  await t.step("a how-to answer names a file that opens from any folder", async () => {
    const [, page] = /In the manual: (\/.*)/.exec(await ok("ask", "how do quotas work", ...home))!;
    assert.match(await Deno.readTextFile(page), /^# .*quota/i);
  });

  await t.step("a plan shows the count and size of its files", async () => {
    assert.deepEqual((await plansOf("delete the docs folder"))[0].notes, [
      "Touches /data/docs: 1 file, 13 B.",
    ]);
    assert.match((await plansOf("delete the volume data"))[0].notes[0], /^Touches \/data: 4 files, 49 B/);
  });

  await t.step("undo takes plans back in turn, and leaves other work alone", async () => {
    await run("move /data/todo.txt into docs");
    await run("create the folder /data/new/deep");
    assert.equal(await tree.readText("/data/docs/todo.txt"), "todo.txt");
    await tree.writeFile("/data/docs/later", "later");
    await ok("undo", ...home);
    await ok("undo", ...home);
    assert.deepEqual(await names("/data"), ["budget.ods", "docs", "private", "todo.txt"]);
    assert.deepEqual(await names("/data/docs"), ["later", "todo.txt"]);
    assert.equal(await tree.readText("/data/docs/todo.txt"), "docs/todo.txt");
    assert.deepEqual(await snapshots(), []);
    assert.notDeepEqual(await names("/snap/data"), [], "the undo can be taken back");
    await ok("undo", "--forget", ...home);
    assert.deepEqual(await names("/snap/data"), []);
  });

  await t.step("undo refuses to take back a later edit, unless it is forced", async () => {
    await run("copy budget.ods to copy.ods");
    await tree.writeFile("/data/copy.ods", "edited");
    assert.match((await lux9("undo", ...home)).err, /Nothing was undone: \/data\/copy.ods changed since/);
    await ok("undo", "--force", ...home);
    assert.ok(!(await names("/data")).includes("copy.ods"));
  });

  await t.step(
    "undo restores the configuration, and does not skip a plan that cannot be undone",
    async () => {
      const days = async () => JSON.parse(await tree.readText("/volumes.json"))[0].retention.daily;
      await run("keep 30 days of history");
      await run("create a volume called music");
      assert.match((await lux9("undo", ...home)).err, /Cannot be undone by lux9 undo/);
      assert.equal(await days(), 30);
      await ok("undo", "2", ...home);
      assert.equal(await days(), 180);
    },
  );

  await t.step("a removed file and a removed folder are found in history, and come back", async () => {
    await tree.writeFile("/ctl", "snapshot create data kept\n");
    await ok("rm", "-r", "/data/docs", "/data/budget.ods", ...home);
    await run("I deleted budget.ods by mistake");
    await run("bring back the docs folder");
    assert.equal(await tree.readText("/data/budget.ods"), "budget.ods");
    assert.deepEqual(await names("/data/docs"), ["later", "todo.txt"]);
  });

  await t.step("choices are listed and erased", async () => {
    assert.match(await ok("ask", "--choices", ...home), /bring back the docs folder +lux9 /);
    await ok("ask", "--forget", ...home);
    assert.equal(await ok("ask", "--choices", "--json", ...home), "[]\n");
  });

  await t.step("the API plans with the names that the token may see", async () => {
    assert.deepEqual((await plansOf("print salary.txt"))[0].argv, ["cat", "/data/private/salary.txt"]);
    for (const grant of [{ user: "alice" }, { scopes: ["/data/docs:read"] }]) {
      const token = await rig.newToken(grant);
      for (const request of ["print salary.txt", "bring back salary.txt", "history of salery"]) {
        assert.doesNotMatch(JSON.stringify(await plansOf(request, token)), /private/);
      }
      assert.deepEqual((await plansOf("print docs/todo.txt", token))[0].argv, ["cat", "/data/docs/todo.txt"]);
    }
    assert.match(
      await (await rig.fetch("/api/v1/ask", { json: { request: "a".repeat(501) } })).text(),
      /E2BIG/,
    );
  });

  const name = "at a terminal, a plan is picked and then confirmed";
  await t.step({
    name,
    ignore: !skipUnless(name, TMUX),
    fn: () =>
      inFolder(async (folder) => {
        await using terminal = await Terminal.open(folder, { NO_COLOR: "1" });
        async function answer(
          request: string,
          question: RegExp,
          reply: string,
          outcome: RegExp,
        ): Promise<void> {
          await terminal.type(`clear; ${LAUNCHER} ask ${request} ${home.join(" ")}`);
          await terminal.shows(/Which plan\? \[1.*\]$/);
          await terminal.type("1");
          await terminal.shows(question);
          await terminal.type(reply);
          await terminal.shows(outcome);
        }
        await answer("delete budget.ods", /Run it\? \[y\/N\]$/, "", /Nothing was run\n\$$/);
        await answer("purge budget.ods", /Type yes to run it:$/, "y", /Nothing was run\n\$$/);
        assert.ok((await names("/data")).includes("budget.ods"));
        await answer("delete budget.ods", /Run it\? \[y\/N\]$/, "y", /lux9 undo takes this back.\n\$$/);
        assert.ok(!(await names("/data")).includes("budget.ods"));
        await terminal.type(`clear; ${LAUNCHER} undo ${home.join(" ")}`);
        await terminal.shows(/Take it back\? \[y\/N\]$/);
        await terminal.type("");
        await terminal.shows(/Nothing was undone/);
        assert.ok(!(await names("/data")).includes("budget.ods"));
      }),
  });
});

const ROOT = { reason: "mounting a small disk needs root", isThere: () => Deno.uid() === 0 };

Deno.test(
  "a plan runs on a full disk",
  { ignore: !skipUnless("ask on a full disk", ROOT) },
  () =>
    inFolder(async (home) => {
      await using stack = new AsyncDisposableStack();
      await runProgram("mount", "-t", "tmpfs", "-o", "size=4k", "lux9-full", home);
      stack.defer(() => runProgram("umount", "-l", home));
      await Deno.writeFile(`${home}/lux9.log`, new Uint8Array(4096));
      const { code, err } = await lux9("ask", "show the version", "--pick", "1", "--home", home);
      assert.match(err, /The choice is not remembered/);
      assert.equal(code, 0);
    }),
);

Deno.test("the commits in a database's log count", async (t) => {
  await using rig = await HttpRig.start({ yaml: ALICE });
  await using tree = await Tree.dial(rig.node.socket);
  const home = ["--home", rig.node.home];
  const log = "\x37\x7f\x06 commits";
  await tree.writeFile("/data/app.db", "SQLite format 3\0");
  await ok("snapshot", "create", "data", "first", ...home);
  await tree.writeFile("/data/app.db-wal", log);

  await t.step("the API puts no version beside a later log", async () => {
    const json = { path: "/data/app.db", source: "/snap/data/first/app.db" };
    const answer = await rig.fetch("/api/v1/restore", { json });
    assert.match(await answer.text(), /app.db-wal.*lux9 snapshot restore/);
  });

  await t.step("undo knows a restore that changed only the log", async () => {
    await ok("ask", "restore /data/app.db from the snapshot first", "--pick", "1", "--yes", ...home);
    await assert.rejects(tree.stat("/data/app.db-wal"));
    await ok("undo", ...home);
    assert.equal(await tree.readText("/data/app.db-wal"), log);
  });
});
