/** Users work in three folders that one node syncs with the same path, so that their edits race with incoming changes. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../fuzz/random.ts";
import { seeds } from "../support/seeds.ts";
import { until } from "../support/slowness.ts";
import { digestsIn, FolderUser } from "./folder_user.ts";
import { listingOf, removeKept } from "./shared_folders.ts";
import { FolderNode } from "./synced_folder.ts";

Deno.test("racing edits end equal, and none is lost", async () => {
  for (const seed of seeds(1, 30)) {
    await using lab = await FolderNode.start();
    const random = new Random(seed);
    const folders = [0, 1, 2].map(() => lab.folder({}, "/data"));
    const users = folders.map(({ folder }, i) =>
      new FolderUser(`u${i}`, folder, new Random(random.below(2 ** 31)))
    );
    for (const folder of folders) await folder.add();
    const log: string[] = [];
    const rest = async (i: number) => {
      const { state } = await folders[i].order("wait");
      if (state === "held") await folders[i].order("confirm");
      if (state === "synced") users[i].rested();
      return state === "synced";
    };
    for (let step = 0; step < 300; step++) {
      const i = random.below(3);
      log.push(random.once(30) ? `rest u${i} ${await rest(i)}` : users[i].work());
      const gapMs = random.pick([0, 0, 1, 5, 30]);
      if (gapMs > 0) await sleep(gapMs);
    }
    const listings = () => folders.map(({ folder }) => listingOf(folder));
    await until("all are equal", async () => {
      const areSynced = [await rest(0), await rest(1), await rest(2)];
      return !areSynced.includes(false) && new Set(listings()).size === 1 &&
        !listings()[0].includes(".lux9-");
    }, 20_000).catch(async (thrown) => {
      assert.fail(
        [`Seed ${seed}`, ...log, thrown, ...listings(), await lab.node.read("/folders")].join("\n"),
      );
    });
    const missing = new Map(users.flatMap(({ promised }) => [...promised]));
    for (const digest of digestsIn(folders[0].folder).values()) missing.delete(digest);
    await removeKept(missing, lab.node.client, "data", "/data");
    assert.ok(missing.size === 0, [`Seed ${seed}`, ...log, "Lost:", ...missing.values()].join("\n"));
  }
});
