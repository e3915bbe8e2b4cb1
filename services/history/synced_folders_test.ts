import assert from "node:assert/strict";
import { idleStatus } from "../folders/sync/mod.ts";
import { syncedFolders } from "./synced_folders.ts";

Deno.test("only a receive-only folder is told to revert a file that it has not sent", async () => {
  const obstacleIn = (direction: string) => {
    const row = {
      ...idleStatus("synced"),
      folder: "/home/ann/work",
      path: "/vol/work",
      direction,
      unsynced: { count: 1, first: [{ path: "notes.db", reason: "It is in use" }] },
    };
    const tree = {
      readText: () => Promise.resolve(JSON.stringify([row])),
      open: () => Promise.reject(new Error("No scan")),
    };
    return syncedFolders(tree, {}).settle("/vol/work/notes.db", {});
  };
  assert.match(await obstacleIn("both"), /notes.db \(It is in use\)\. Close any program/);
  assert.match(await obstacleIn("receive-only"), /lux9 folder revert/);
});
