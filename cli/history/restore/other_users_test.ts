import assert from "node:assert/strict";
import { Tree } from "../../../9p/mod.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { liveNode } from "../../../services/testing/live_node.ts";
import { inFolder, lux9, ok } from "../../../tests/support/lux9_command.ts";

Deno.test("another user gets the history of their own file, and advice for the rest", () =>
  inFolder(async (folder) => {
    const path = `${folder}/9p`;
    await using node = await liveNode(`listen: ["unix!${path},users=none"]`);
    await order(node.client, ["volume", "create", "v"], "/ctl");
    for (const name of ["own", "other"]) await node.write(`/vol/v/${name}`, name);
    // Only 9P2000 sets an owner by name.
    await using tree = await Tree.dial(
      { net: "unix", path: `${node.home}/run/9p` },
      { dialects: ["9P2000"] },
    );
    await tree.setattr("/vol/v/own", { uid: "none" });
    const address = `--addr=unix!${path}`;
    const [source] = (await ok("history", address, "/vol/v/own")).trim().split(" ");
    assert.equal(await ok("cat", address, source), "own");
    assert.match((await lux9("history", address, "/vol/v/other")).err, /ask the node's owner/);
    assert.match((await lux9("restore", address, "/vol/v/own")).err, /under History in the web UI/);
  }));
