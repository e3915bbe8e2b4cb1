/** A whole node on the Deno that runs this test, whatever the launcher would choose: `test-aarch64` relies on that. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { connectToNode } from "../../cli/base/connect.ts";
import { VERSION } from "../../cli/version.ts";
import { startNode } from "../../services/mod.ts";
import { inFolder } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";

const NAME = `a node on ${Deno.build.arch} keeps a file over a restart, and computes from it`;

Deno.test(NAME, { ignore: !skipUnless(NAME, WASMTIME) }, () =>
  inFolder(async (home) => {
    const text = "water the trees\n".repeat(10_000);
    for (const isFirst of [true, false]) {
      const node = await startNode({ home, listen: [], version: VERSION });
      try {
        await using tree = await connectToNode({ home });
        if (isFirst) await tree.writeFile("/data/note", new TextEncoder().encode(text));
        else assert.equal(gunzipSync(await tree.readFile("/x/gzip/data/note")).toString(), text);
      } finally {
        await node.stop();
      }
    }
  }));
