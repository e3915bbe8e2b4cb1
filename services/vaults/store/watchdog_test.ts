import assert from "node:assert/strict";
import { pause } from "../../../lib/async/pause.ts";
import { until } from "../../../tests/support/slowness.ts";
import { FolderStore } from "./folder_store.ts";
import { folderName } from "./vault_store.ts";
import { Watchdog } from "./watchdog.ts";

Deno.test("Watchdog: a call stalls only while it moves no bytes, and the stall ends with the call", async () => {
  const watchdog = new Watchdog();
  const call = Promise.withResolvers<void>();
  let isMoving = true;
  const movedMs = () => isMoving ? performance.now() : undefined;
  const watched = watchdog.watch(call.promise, { stallMs: 20, reason: "stalled", movedMs });
  await pause(40);
  assert.equal(watchdog.stall, undefined);
  isMoving = false;
  assert.equal(watchdog.stall, "stalled");
  call.resolve();
  await watched;
  assert.equal(watchdog.stall, undefined);
});

Deno.test("a vault whose calls block takes no threads from another vault", async () => {
  const root = await Deno.makeTempDir();
  const folder = folderName("a".repeat(32));
  for (const vault of ["hung", "sound"]) await Deno.mkdir(`${root}/${vault}/${folder}`, { recursive: true });
  // Opening a fifo blocks until somebody opens its other end.
  const fifo = `${root}/hung/${folder}/lock`;
  assert.ok(new Deno.Command("mkfifo", { args: [fifo] }).outputSync().success);
  const stores = Array.from({ length: 600 }, () => new FolderStore(`${root}/hung`));
  const blocked = Promise.allSettled(stores.map((store) => store.lock(folder, "read")));
  try {
    await pause(100);
    let folders: string[] | undefined;
    new FolderStore(`${root}/sound`).folders().then((names) => folders = names);
    await until("the other vault", () => folders !== undefined, 20_000);
    assert.deepEqual(folders, [folder]);
  } finally {
    using _otherEnd = Deno.openSync(fifo, { read: true, write: true });
    await blocked;
    for (const store of stores) store.close();
    await Deno.remove(root, { recursive: true });
  }
});
