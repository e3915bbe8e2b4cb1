import assert from "node:assert/strict";
import { Disk } from "./disk.ts";
import { Watches } from "./watches.ts";

const queued = Number(Deno.readTextFileSync("/proc/sys/fs/inotify/max_queued_events"));

Deno.test(
  "an overflow of inotify's queue asks for a scan of everything",
  { ignore: queued > 100_000 },
  async () => {
    const root = Deno.makeTempDirSync();
    for (const name of "ab") Deno.writeTextFileSync(`${root}/${name}`, "");
    const watches = new Watches();
    const noticed = new Set<string>();
    using disk = new Disk(root);
    assert.ok(
      watches.add(
        { noticed: (path, { isDeep }) => noticed.add(`${path} ${isDeep}`) },
        disk.directory(""),
        "",
      ),
    );
    // Equal events in a row count once, so two files take turns.
    for (let i = 0; i <= queued; i++) Deno.chmodSync(`${root}/${"ab"[i % 2]}`, 0o644);
    for (let i = 0; i < 10; i++) watches.read();
    await watches.close();
    Deno.removeSync(root, { recursive: true });
    assert.deepEqual([...noticed], ["a false", "b false", " true"]);
  },
);
