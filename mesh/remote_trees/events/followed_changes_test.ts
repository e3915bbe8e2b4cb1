import assert from "node:assert/strict";
import { dial, Tree } from "../../../9p/mod.ts";
import type { ChangeEvent } from "../../../namespace/mod.ts";
import { eventually, until } from "../../../tests/support/slowness.ts";
import { alpha, beta, call, presence } from "../mounts/testing/nodes.ts";
import { changesIn } from "./changes_in.ts";
import { FollowedChanges } from "./followed_changes.ts";

Deno.test("a change on another node is announced here once, under its local path", async () => {
  await using there = await alpha();
  await using here = await beta();
  const { peers, namespace, servers, owner } = here;
  const events: string[] = [];
  const unlisten = namespace.events.listen(({ event, path, from, via }) =>
    events.push([event, ...(from ? [from] : []), path, ...(via ? [`by ${via}`] : [])].join(" "))
  );
  const followed = new FollowedChanges(namespace, call);
  try {
    await peers.add({ key: "aa", name: "alpha", presence, connect: (signal) => dial(there.address, signal) });
    followed.renew(servers.remotes);
    // Another client of alpha, with beta's rights: it sees the same events.
    await using other = await Tree.dial(there.address);
    await until("alpha's changes are followed", async () => {
      await other.writeFile("/data/probe", "");
      return events.some((line) => line.includes("probe"));
    });
    // Events keep their order, so this one comes after those of all probes.
    await other.mkdir("/data/last");
    await eventually(() => events.includes("create /n/alpha/data/last by alpha"));
    events.length = 0;
    await other.writeFile("/data/theirs", "1");
    await other.rename("/data/theirs", "/data/moved");
    await owner.mkdir("/n/alpha/data/ours");
    await until("all has been told", () => events.length >= 4);
    // Leaves time for a duplicate, which must not come.
    await new Promise((done) => setTimeout(done, 300));
    assert.deepEqual(events.toSorted(), [
      "create /n/alpha/data/ours",
      "create /n/alpha/data/theirs by alpha",
      "rename /n/alpha/data/theirs /n/alpha/data/moved by alpha",
      "write /n/alpha/data/theirs by alpha",
    ]);
    events.length = 0;
    there.cut();
    await until(
      "nobody knows what has changed meanwhile",
      () => events.includes("restore /n/alpha by alpha"),
    );
  } finally {
    followed.close();
    unlisten();
  }
});

Deno.test("changesIn: accepts only clean paths, and no relayed events", () => {
  const lines: unknown[] = [
    { event: "write", path: "/a", user: "root", time: "" },
    { event: "rename", path: "/b", from: "/a" },
    { event: "unmount", path: "/c" },
    { event: "rename", path: "/b" },
    { event: "write", path: "/a/../../etc" },
    { event: "write", path: "a" },
    { event: "write", path: "/a", via: "gamma" },
    { event: "constructor", path: "/a" },
    { event: "write", path: 3 },
    { dropped: 3 },
    null,
  ];
  const text = `${lines.map((line) => JSON.stringify(line)).join("\n")}\n{"event":`;
  const by = { user: "node:alpha", via: "alpha" };
  assert.deepEqual<ChangeEvent[]>(changesIn(new TextEncoder().encode(text), "alpha"), [
    { event: "write", path: "/a", ...by },
    { event: "rename", path: "/b", from: "/a", ...by },
    { event: "restore", path: "/c", ...by },
  ]);
});
