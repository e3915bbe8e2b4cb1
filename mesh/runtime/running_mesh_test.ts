import assert from "node:assert/strict";
import { SimulatedDisk } from "../../state/disk/testing/simulated_disk.ts";
import { eventually } from "../../tests/support/slowness.ts";
import { MeshFolder } from "./mesh_folder.ts";
import { RunningMesh } from "./running_mesh.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { twoMembers } from "./testing/members.ts";

function meshOf(kept: StoredMembership): RunningMesh {
  return new RunningMesh({
    folder: new MeshFolder("mesh", new SimulatedDisk()),
    kept,
    config: { listen: ["tcp!127.0.0.1!0"], discover: false, relay: false },
    version: "test",
    onEvent() {},
    onError() {},
  });
}

Deno.test("RunningMesh: no part gets a stream whose member was removed after the network let it in", async () => {
  await using stack = new AsyncDisposableStack();
  const [alpha, beta] = twoMembers().map((kept) => stack.adopt(meshOf(kept), (mesh) => mesh.close()));
  const offeredBy: string[] = [];
  const delays: PromiseWithResolvers<void>[] = [];
  let closes = 0;
  alpha.use({
    delay({ duplex }) {
      const close = duplex.close.bind(duplex);
      duplex.close = () => {
        closes++;
        close();
      };
      delays.push(Promise.withResolvers());
      return delays.at(-1)!.promise;
    },
    take(_stream, { name }) {
      offeredBy.push(name);
      return false;
    },
  });
  await alpha.start();
  await beta.start();
  beta.introduce("alpha", alpha.addresses);
  await eventually(() => beta.peer(alpha.kept.key)?.way === "direct");
  for (const count of [1, 2]) {
    const stream = stack.adopt(await beta.connect(alpha.kept.key, "9p"), (stream) => stream.close());
    await stream.write(new Uint8Array(1));
    await eventually(() => delays.length === count);
  }

  delays[0].resolve();
  await eventually(() => closes === 1);
  alpha.kept.write({ kind: "remove", member: beta.kept.key, counts: [] });
  delays[1].resolve();
  await eventually(() => closes >= 2);
  assert.deepEqual(offeredBy, ["beta"]);
});
