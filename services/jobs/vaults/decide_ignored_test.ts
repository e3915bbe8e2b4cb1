import assert from "node:assert/strict";
import { IgnoreRules, patternsFromTop } from "../../folders/sync/ignore/ignore_rules.ts";
import { foldersOf, orderFolder } from "../folders/folder_files.ts";
import { shareVolume } from "../sharing/share.ts";
import { scriptedFrontEnd } from "../testing/scripted_front_end.ts";
import { decideIgnored } from "./decide_ignored.ts";
import { knownOf } from "./find_source.ts";
import { backupNode } from "./testing/backup_node.ts";

Deno.test("files that only a synced folder's rules keep out of a backup need a decision", async (t) => {
  await using node = await backupNode();
  const { top, client } = node;
  const ada = `${top}/ada`;
  node.make({
    "ada/Photos/.lux9ignore": "*.CR2\nempty\ntarget\n",
    "ada/Photos/best/.lux9ignore": "!*.CR2\n",
    "ada/Photos/best/b.CR2": "synced",
    "ada/Photos/empty/below/": "",
    "ada/Photos/target/CACHEDIR.TAG": "Signature: 8a477f597d28d172789f06886806bc55",
  });
  await orderFolder(client, ["add", `${ada}/Photos`, "/data/Photos"]);

  await t.step("a cache or an empty directory needs none, and a later file fails the check", async () => {
    const ui = scriptedFrontEnd(true);
    await node.add(ada, {}, ui);
    assert.deepEqual(ui.questions, []);
    assert.equal(await node.alarms(), "");
    node.make({ "ada/Photos/a.CR2": "raw" });
    assert.match(await node.alarms(), /also keep Photos\/a.CR2 out of the backup/);
    assert.match((await node.check("ada"))[0].problems.join(), /also keep Photos\/a.CR2/);
  });

  await t.step("removing the synced folder decides nothing", async () => {
    await orderFolder(client, ["rm", `${ada}/Photos`]);
    assert.match(await node.alarms(), /also keep Photos\/a.CR2 out of the backup/);
    await orderFolder(client, ["add", `${ada}/Photos`, "/data/Photos"]);
  });

  await t.step("a script includes them only in a new backup that no other machine gets", async () => {
    const known = await knownOf(client);
    const included = (more: object, backup = {}, ui = scriptedFrontEnd()) => {
      const source = { volume: "ada", top: ada, entry: { folder: ada, path: "/vol/ada", backup } };
      return decideIgnored(ui, source, {}, { ...known, ...more }).entry.backup.includeIgnored;
    };
    assert.deepEqual(included({ vaults: [] }), ["Photos"]);
    assert.deepEqual(included({ vaults: [] }, {}, scriptedFrontEnd(false)), ["Photos"]);
    assert.equal(included({}), undefined);
    assert.equal(included({ vaults: [], shared: ["ada"] }), undefined);
    assert.equal(included({ vaults: [] }, { twoWay: true }), undefined);
    assert.equal(included({ vaults: [] }, { twoWay: true }, scriptedFrontEnd(false)), undefined);
  });

  await t.step("the answer to leave them out excludes just what the rules ignore", async () => {
    await node.add(ada, {}, scriptedFrontEnd(true));
    node.make({ "ada/Photos/later/c.CR2": "raw", "ada/d.CR2": "outside" });
    assert.equal(await node.alarms(), "");
    assert.equal(await node.read("/vol/ada/Photos/best/b.CR2"), "synced");
    assert.equal(await node.read("/vol/ada/d.CR2"), "outside");
    await assert.rejects(node.read("/vol/ada/Photos/a.CR2"));
  });

  await t.step(
    "the other answer includes them, and other machines then get them only by consent",
    async () => {
      node.make({ "ada/Photos/.lux9ignore": "*.CR2\nsecret\n", "ada/Photos/secret": "mine" });
      await node.add(ada, {}, scriptedFrontEnd(false));
      assert.equal(await node.alarms(), "");
      assert.equal(await node.read("/vol/ada/Photos/secret"), "mine");
      await assert.rejects(node.add("ada", { twoWay: true }), /repeat its --include-ignored/);
      assert.ok((await foldersOf(client)).every(({ backup }) => !backup?.twoWay));
      const inMesh = {
        readText: (path: string) =>
          path.startsWith("/mesh/") ? Promise.resolve('{"volumes":[],"members":[]}') : client.readText(path),
        readFile: (path: string) => client.readFile(path),
      };
      await assert.rejects(
        shareVolume(scriptedFrontEnd(), inMesh, "ada", {}),
        /would get them.*--with-history/,
      );
      await assert.rejects(shareVolume(scriptedFrontEnd(false), inMesh, "ada", {}), /Nothing was changed$/);
    },
  );
});

Deno.test("patternsFromTop keeps the meaning of each kind of rule", () => {
  const text = "*.o\n/top\nbuild/ \na/b\n**/deep/x\n!keep.o\n# comment\n\\#x\n";
  const inner = new IgnoreRules(text, "d [1]");
  const outer = new IgnoreRules(patternsFromTop(text, "d [1]").join("\n"), "");
  for (const name of ["x.o", "top", "build", "a/b", "deep/x", "keep.o", "#x", "other"]) {
    for (const [path, isDirectory] of [
      [`d [1]/${name}`, true],
      [`d [1]/s/${name}`, true],
      [`d [1]/${name}`, false],
    ]) {
      assert.equal(outer.ignores(path, isDirectory), inner.ignores(path, isDirectory), path);
    }
    assert.ok(!outer.ignores(name, true));
  }
});
