import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { FOLDER, World } from "../exchange/testing/vaults.ts";
import { SpareWorker } from "../job/mod.ts";
import { Backup } from "./backup.ts";

Deno.test("a first backup that restarts during its scan stores its first point only after that scan, also if the node stops", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.write("half", "of the folder");
  await copy.update({ onlyBegins: true });
  const scan = Promise.withResolvers();
  const host = {
    folder: `${world.root}/home`,
    isLasting: true,
    volumes: { has: () => true, store: () => Promise.resolve(copy.store) },
    spare: new SpareWorker(),
    mesh: () => undefined,
    flush: () => scan.promise,
    declaredFolders: () => Promise.resolve([]),
    folderReports: () => Promise.resolve([]),
    hasOneWayBackup: () => Promise.resolve(false),
    onError: assert.ifError,
  };
  const place = { path: `${world.root}/vault` };
  const file = { volume: "data", id: copy.memory.head.volume, place, folder: FOLDER, memory: copy.memory };
  async function started() {
    const backup = new Backup(host, `${world.root}/work`, file, () => Promise.resolve(copy.secret), () => {});
    backup.start();
    await until("an update runs", () => backup.row().state === "working");
    return backup;
  }

  const stopped = await started();
  await stopped.stop(true);
  assert.equal(stopped.file.memory.head.checkpoint, undefined);

  const backup = await started();
  const sent = backup.send();
  const { hasChanges, time } = backup.row();
  assert.deepEqual([hasChanges, time], [true, undefined]);
  await copy.write("rest", "of the folder");
  scan.resolve([]);
  await sent;
  await backup.stop(false);
  host.spare.end();
  assert.equal(backup.file.memory.head.archive.recentPoints.length, 1);
  assert.deepEqual((await world.copy((await world.restore()).folder)).dump(), copy.dump());
});
