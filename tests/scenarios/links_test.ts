import assert from "node:assert/strict";
import { inFolder } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { lux9 } from "../support/program.ts";

Deno.test("a restart approves no change of a link, and forgets a link that was removed meanwhile", () =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    const rc = `${folder}/rc`;
    const other = `${folder}/other`;
    await Deno.mkdir(home);
    const start = () => TestNode.start({ home, data: "volume", env: { HOME: folder } });
    async function ok(words: string[], input?: string): Promise<string> {
      const { code, out, err } = await lux9(home, words, input ? new TextEncoder().encode(input) : undefined);
      assert.equal(code, 0, err);
      return out + err;
    }
    for (const file of [rc, other]) await Deno.writeTextFile(file, "old\n");
    {
      await using _ = await start();
      await ok(["link", rc, other]);
      await ok(["put", "-", "/vol/dotfiles/rc"], "new\x1b[2K\n");
    }
    await Deno.remove(other);
    await Deno.writeTextFile(`${home}/lux9.yaml`, "links: [{file: ~/rc}]\n");
    assert.match(
      await ok(["plan", "-"], `links: [{file: ${folder}/home/lock, from: /data/x}]`),
      /lock exists here/,
    );
    await using _ = await start();
    assert.equal(await ok(["link diff"]), "=== ~/rc\n@@ -1,1 +1,1 @@\n-old\n+new\\u001b[2K\n");
    assert.equal(await Deno.readTextFile(rc), "old\n");
    assert.match(await ok(["folder revert", rc]), /waits for lux9 link approve/);
    await ok(["link", other]);
    assert.equal(await Deno.readTextFile(other), "old\n");
  }));
