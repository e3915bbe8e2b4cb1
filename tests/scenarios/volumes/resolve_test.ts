/** `lux9 conflicts resolve` beside programs that still write, and on the files of SQLite. */
import assert from "node:assert/strict";
import { O, Tree } from "../../../9p/mod.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const YAML = "mounts: [{at: /data, volume: data}]\n";
const DATABASE = "SQLite format 3\0..\x02\x02";
const utf8 = new TextEncoder();

Deno.test("conflicts resolve refuses to destroy what a program writes, or to give a database another log", (t) =>
  inFolder(async (folder) => {
    const a = `${folder}/a`;
    const b = `${folder}/b`;
    const put = async (node: TestNode, files: Record<string, string>) =>
      await node.asOwner(async (client) => {
        const data = await client.walk(client.root, "data");
        for (const [name, text] of Object.entries(files)) await client.put(data, name, text);
      });
    await Deno.mkdir(a);
    await using nodeA = await TestNode.start({ home: a, yaml: YAML });
    await put(nodeA, { db: DATABASE, notes: "no database" });
    await ok("volume", "clone", a, "data", "--home", b);
    await using nodeB = await TestNode.start({ home: b, yaml: YAML });
    for (const [node, text] of [[nodeA, "a\0"], [nodeB, "b\0"]] as const) {
      await put(node, { "log": text, "db-wal": text, "notes-wal": text });
    }
    await ok("sync", b, "--home", a);
    const conflicts: { path: string; of: string }[] = JSON.parse(
      await ok("conflicts", "ls", "--json", "--home", a),
    );
    const conflictOf = (name: string) => conflicts.find(({ of }) => of === `/data/${name}`)!.path;
    const cat = (path: string) => ok("cat", path, "--home", a);
    const resolve = (...words: string[]) => ok("conflicts", "resolve", ...words, "--home", a);
    const assertRefused = async (words: string[], reason: RegExp) => {
      for (const more of [["--dry-run"], []]) {
        const { code, err } = await lux9("conflicts", "resolve", ...words, ...more, "--home", a);
        assert.equal(code, 1);
        assert.match(err, reason);
      }
    };
    await using tree = await Tree.dial(nodeA.socket);

    await t.step("a file that is open for writing stays", async () => {
      const lost = conflictOf("log");
      for (const [path, words] of [["/data/log", ["--keep", lost]], [lost, [lost]]] as const) {
        {
          await using file = await tree.open(path, O.WRONLY);
          await assertRefused([...words], /is open for writing: close its program/);
          await file.write(0, utf8.encode(path));
        }
        assert.equal(await cat(path), path);
      }
    });

    await t.step("a reader is no obstacle, and neither is a writer of the file that is kept", async () => {
      await using _reader = await tree.open("/data/log", O.RDONLY);
      {
        await using writer = await tree.open(conflictOf("log"), O.WRONLY);
        await resolve("--keep", conflictOf("log"));
        await writer.write(0, utf8.encode("after"));
      }
      assert.match(await cat("/data/log"), /^after.*conflict/);
    });

    await t.step("a conflict file of a log can only be removed", async () => {
      const before = await cat("/data/db-wal");
      await assertRefused(["--keep", conflictOf("db-wal")], /would damage the SQLite database \/data\/db\b/);
      await resolve(conflictOf("db-wal"));
      assert.equal(await cat("/data/db-wal"), before);
    });

    await t.step("a file that only has the name of a log can be kept", async () => {
      const other = await cat(conflictOf("notes-wal"));
      await resolve("--keep", conflictOf("notes-wal"));
      assert.equal(await cat("/data/notes-wal"), other);
    });
  }));
