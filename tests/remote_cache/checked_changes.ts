/** Changes that check their names, made by a client that remembers those names as a kernel does. */
import assert from "node:assert/strict";
import { O, type RemoteFile } from "../../9p/mod.ts";
import type { World } from "./world.ts";

const CHANGES: Record<string, (dir: RemoteFile, file: RemoteFile) => Promise<unknown>> = {
  unlink: (dir) => dir.unlink("f", false),
  rename: (dir, file) => file.client.rpc("Trename", { fid: file.fid, dfid: dir.fid, name: "g" }),
  link: (dir, file) => dir.link(file, "g"),
  chmod: (_, file) => file.setattr({ mode: 0o600 }),
  overwrite: (_, file) => file.open(O.WRONLY | O.TRUNC),
};

/** Makes each change within `tripsMax`. Then each must miss a folder that the other node has moved in that moment. */
export async function checkChanges(world: World, top: string, tripsMax: number): Promise<void> {
  const far = await world.client(world.far);
  const tree = await world.client(world.near);
  for (const [name, change] of Object.entries(CHANGES)) {
    for (const moves of [false, true]) {
      const path = `${top}/${name}-${moves}`;
      await far.mkdir(path);
      await far.writeFile(`${path}/f`, "keep");
      const before = await far.stat(`${path}/f`);
      const dir = await world.run(tree.walk(`/n/far${path}`));
      const file = await world.run(tree.walk(`/n/far${path}/f`));
      await world.run(tree.readText(`/n/far${path}/f`));
      await world.pass(300);
      if (!moves) {
        const trips = await world.roundTrips(() => change(dir, file));
        assert(trips <= tripsMax, `${name} took ${trips} round trips`);
        continue;
      }
      await far.rename(path, `${path}.old`);
      await far.mkdir(path);
      await far.writeFile(`${path}/f`, "new");
      await assert.rejects(world.run(change(dir, file)), { code: "ESTALE" }, name);
      const { mode, nlink, size } = await far.stat(`${path}.old/f`);
      assert.deepEqual({ mode, nlink, size }, { mode: before.mode, nlink: 1, size: 4 }, name);
      assert.equal(await far.readText(`${path}/f`), "new");
    }
  }
}
