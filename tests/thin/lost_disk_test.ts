/** A thin folder's disk dies with the only copy of the latest versions. */
// The quick tier's round trip through a thin folder.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";

Deno.test("files whose latest version is lost can be replaced", (t) =>
  inFolder(async (top) => {
    await using node = await TestNode.start({ data: "volume" });
    const attempt = (...words: string[]) => lux9(...words, "--home", node.home);
    const run = (...words: string[]) => ok(...words, "--home", node.home);
    const folder = `${top}/folder`;
    const files = [`${folder}/restored`, `${folder}/copied`];
    Deno.mkdirSync(folder);
    for (const file of files) Deno.writeTextFileSync(file, "earlier");
    await run("folder", "add", folder, "/data", "--thin");
    for (const file of files) Deno.writeFileSync(file, randomBytes(1_100_000));
    await run("folder", "scan", folder);
    Deno.renameSync(folder, `${top}/dead`);
    await attempt("folder", "scan", folder);
    Deno.removeSync(`${top}/dead`, { recursive: true });
    await attempt("folder", "confirm", folder);

    await t.step("the status names the remedy", async () => {
      assert.match((await attempt("status", "--short")).out, /lost for good.*lux9 restore/);
    });

    await t.step("restore brings back the earlier version", async () => {
      await run("restore", "/data/restored");
      assert.equal(Deno.readTextFileSync(files[0]), "earlier");
    });

    await t.step("a copy from a backup keeps its name", async () => {
      Deno.writeTextFileSync(`${top}/backup`, "from a backup");
      Deno.utimeSync(`${top}/backup`, 1e9, 1e9);
      Deno.renameSync(`${top}/backup`, files[1]);
      const { err } = await attempt("folder", "scan", folder);
      assert.equal(Deno.readTextFileSync(files[1]), "from a backup");
      assert.match(err, /lux9 folder confirm/);
      await run("folder", "confirm", folder);
      assert.equal(await run("cat", "/data/copied"), "from a backup");
    });
  }));
