import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { historyOf } from "../../../faces/client/history/mod.ts";
import { liveNode } from "../../../services/testing/live_node.ts";
import { inFolder, ok } from "../../../tests/support/lux9_command.ts";

Deno.test("a database comes back with its journal, although history has a moment between their removals", () =>
  inFolder(async (folder) => {
    await using node = await liveNode();
    const tree = node.client;
    function filesOf(name: string, sql: string, suffix: string): Uint8Array[] {
      using db = new DatabaseSync(`${folder}/${name}`);
      db.exec(`PRAGMA cache_size = 1; CREATE TABLE t(a); ${sql}; INSERT INTO t VALUES(zeroblob(99999))`);
      return ["", suffix].map((end) => Deno.readFileSync(`${folder}/${name}${end}`));
    }
    const kinds = {
      "-wal": filesOf("w", "PRAGMA journal_mode = WAL", "-wal"),
      "-journal": filesOf("j", "BEGIN", "-journal"),
    };
    const moveAside = (dir: string, suffix: string) =>
      tree.rename(`${dir}/db${suffix}`, `${dir}/.aside${suffix}`);
    const remove = (dir: string, suffix: string) => tree.remove(`${dir}/db${suffix}`);
    const cases = [
      { suffix: "-wal", lose: moveAside, restored: "/db", isBack: true },
      { suffix: "-wal", lose: remove, restored: "", isBack: true },
      { suffix: "-journal", lose: moveAside, restored: "/db", isBack: true },
      // That was a commit, which the journal would undo.
      { suffix: "-journal", lose: remove, restored: "/db", isBack: false },
    ];
    for (const [i, { suffix, lose, restored, isBack }] of cases.entries()) {
      const dir = `/data/${i}`;
      await tree.mkdir(dir);
      await tree.writeFile(`${dir}/db`, kinds[suffix][0]);
      await tree.writeFile(`${dir}/db${suffix}`, kinds[suffix][1]);
      // Asking for the history makes a moment.
      await historyOf(tree, dir);
      await lose(dir, suffix);
      await historyOf(tree, dir);
      await tree.remove(`${dir}/db`);
      await ok("restore", dir + restored, "--yes", "--home", node.home);
      const journal = await tree.readFile(`${dir}/db${suffix}`).catch(() => undefined);
      assert.equal(journal?.length, isBack ? kinds[suffix][1].length : undefined, `case ${i}`);
    }
  }));
