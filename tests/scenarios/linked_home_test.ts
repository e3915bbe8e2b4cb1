import assert from "node:assert/strict";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";

const SERVER = `import { DatabaseSync } from "node:sqlite";
import { files } from "lux9";
export default ({ stateFolder }) => {
  const db = new DatabaseSync(stateFolder + "/own.db");
  return files({ answer: () => String(db.prepare("SELECT 42 AS n").get().n) });
};`;

Deno.test("the databases of volumes and servers open in a home that is behind a symlink", () =>
  inFolder(async (folder) => {
    await Deno.mkdir(`${folder}/real`);
    await Deno.symlink("real", `${folder}/link`);
    await Deno.mkdir(`${folder}/server`);
    await Deno.writeTextFile(`${folder}/server/main.ts`, SERVER);
    await using node = await TestNode.start({ home: `${folder}/link`, data: "volume" });
    const run = (...words) => ok(...words, "--home", node.home);

    await run("put", `${folder}/server/main.ts`, "/data/file");
    assert.equal(await run("cat", "/data/file"), SERVER);
    await run("server", "add", "own", `${folder}/server/main.ts`);
    assert.equal(await run("cat", "/srv/own/answer"), "42");
    // This built-in server also connects to the node's tree, without the permission for FFI.
    await run("server", "add", "documents", "--option", "store=/data");
    await node.stop();
  }));
