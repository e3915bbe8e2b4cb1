import assert from "node:assert/strict";
import { Tree } from "../../../9p/mod.ts";
import { withKilledMeshHome, withMeshHome } from "../../../state/testing/released_homes.ts";
import { ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import type { MeshStatus } from "../../../services/mesh/mod.ts";

Deno.test("a home of format 6 opens whole: its mesh, merged texts, conflicts, snapshots and local folders", () =>
  withMeshHome(async (home) => {
    await using node = await TestNode.start({ home, data: "volume" });
    await checkMeshHome(node);
  }));

Deno.test("a home of c273337 opens whole after a kill, with its history, /agreed and audit log", () =>
  withKilledMeshHome(async (home) => {
    await using node = await TestNode.start({ home, data: "volume" });
    const lux9 = (...words: string[]) => ok("--home", home, ...words);
    await checkMeshHome(node);
    assert.equal(
      await lux9("cat", "/data/last.txt", "/data/list.md@13"),
      "only in the log\nONE\ntwo\nthree\n",
    );
    // Not --final: an unpacked home is a copy, which has a new key for its votes.
    assert.equal(await lux9("cat", "/agreed/role"), "leader\n");
    await lux9("audit", "verify");
    await lux9("volume", "verify", "data");
  }));

async function checkMeshHome(node: TestNode): Promise<void> {
  await using tree = await Tree.dial(node.socket);
  const text = async (path: string) => new TextDecoder().decode(await tree.readFile(path));
  const { mesh, members, volumes }: MeshStatus = JSON.parse(await text("/mesh/status.json"));
  assert.deepEqual(
    [mesh, ...members.map(({ name, role }) => `${name} ${role}`)],
    ["lab", "alpha admin", "beta member"],
  );
  assert.deepEqual(volumes[0].holders.toSorted(), ["alpha", "beta"]);
  assert.equal(await text("/data/list.md"), "ONE\ntwo\nTHREE\n");
  assert.equal(await text("/snap/data/then/list.md"), "one\ntwo\nthree\n");
  assert.equal(await text("/data/app/node_modules/pad.js"), "pad\n");
  const ports = (await Array.fromAsync(tree.list("/data"))).filter(({ name }) => name.startsWith("port.ts"));
  assert.deepEqual((await Promise.all(ports.map(({ name }) => text(`/data/${name}`)))).sort(), [
    "443\n",
    "8080\n",
  ]);
}
