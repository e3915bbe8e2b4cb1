import assert from "node:assert/strict";
import type { FileServer } from "../../9p/mod.ts";
import { mem } from "../../9p/memory/mod.ts";
import { engineTest } from "../../translators/engine/testing/fixture.ts";
import { serveHere } from "../../tests/support/in_process.ts";
import { liveNode } from "../testing/live_node.ts";

engineTest({
  name: "a recipe on another machine reads that machine's files, and none of this one's",
  async fn() {
    // Like a node without --compute, it shows its recipes but not their outputs.
    await using far = await serveHere({ wrap: () => mem({}) as FileServer });
    await using node = await liveNode(JSON.stringify({ mounts: [{ at: "/n/far", import: far.socket }] }));
    for (const folder of ["/n/far/data", "/n/far/project"]) await node.client.mkdir(folder);
    await node.write("/ctl", "bind /n/far/project /bound");
    await node.write("/data/note", "private");
    await node.write("/data/own.fn", "from: note\npipe: head\n");
    await node.write("/n/far/data/note", "theirs");
    let count = 0;
    async function output(folder: string, recipe: string, member = ""): Promise<string> {
      await node.write(`${folder}/${++count}.fn`, `pipe: head\n${recipe}\n`);
      return await node.read(`${folder}/${count}${member}`);
    }

    for (const path of ["/data/note", "../data/note", "/n/far/data/note"]) {
      assert.equal(await output("/n/far/project", `from: ${path}`), "theirs");
    }
    assert.equal(await output("/n/far/project", "each: /data/*", "/note"), "theirs");
    assert.equal(await output("/n/far/project", `from: ${count}/note`), "theirs");
    assert.equal(await output("/data", "from: /n/far/data/note"), "theirs");

    const refused = { code: "EPERM" };
    for (const path of ["data/note", "data/n*", "data/own", "x/head/data/note", "x/head/data/own"]) {
      await assert.rejects(output("/n/far/project", `from: ../../../${path}`), refused, path);
      await assert.rejects(output("/bound", `from: /${path}`), refused, path);
    }
    await assert.rejects(output("/bound", "each: /data/n*", "/note"), refused);
    await assert.rejects(output("/bound", "text: a\nusing: {secret: /data/note}"), refused);
    // The length of a cached result must not tell either.
    assert.equal(await node.read("/data/own"), "private");
    await node.write("/bound/length.fn", "from: /data/note\npipe: head\n");
    assert.notEqual((await node.client.stat("/bound/length")).size, "private".length);
  },
});
