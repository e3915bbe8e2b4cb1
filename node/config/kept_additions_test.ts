import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { z } from "zod";
import { keepAdditions } from "./kept_additions.ts";
import { keepWithdrawals } from "./kept_withdrawals.ts";
import { KEYS } from "./schema/config.ts";

const list = z.array(z.unknown()).optional();
const ALL_KEYS = { ...KEYS, folders: list, links: list, withoutLandlock: list, translatorsFrom: list };

function merge(...settings: [last: object, own: object, next: object]) {
  const [last, own, next] = settings.map((one) => stringify(one));
  const texts = { last, own, next };
  const { text, kept } = keepAdditions(texts, keepWithdrawals(texts, ALL_KEYS).text, ALL_KEYS);
  return { result: parse(text), kept, isUnchanged: text === own };
}

const kv = { builtin: "kv", at: "/kv" };
const declared = { volumes: [{ volume: "notes" }], servers: { kv } };
const added = {
  folders: [{ folder: "/home/ann/photos", path: "/vol/photos" }],
  mounts: [{ at: "/music", host: "/srv/music" }],
  volumes: [{ volume: "notes", retention: { daily: 900 } }],
  servers: { kv, docs: { builtin: "documents", at: "/docs", grants: { tree: [{ path: "/data/state" }] } } },
  withoutLandlock: ["docs"],
  allow: { "srv:docs": { cpu: true } },
};

Deno.test("keepAdditions: a repeated declaration leaves the file as it is, and names the node's entries", () => {
  const { kept, isUnchanged } = merge(declared, added, declared);
  assert.ok(isUnchanged);
  assert.deepEqual(kept, [
    "folders: /home/ann/photos",
    "mounts: /srv/music at /music",
    "volumes: notes",
    "servers: docs",
    "allow: srv:docs cpu",
    "withoutLandlock: docs",
  ]);
});

Deno.test("keepAdditions: rights that commands gave on the node stay, and a listener does not", () => {
  const link = { file: "~/.bashrc", path: "/vol/dot/bashrc" };
  const own = {
    ...added,
    listen: ["tcp!127.0.0.1!5640"],
    export: [{ path: "/data", to: ["beta"] }],
    allow: { ...added.allow, beta: { cpu: true }, "srv:kv": { cpu: true } },
    servers: { ...added.servers, kv: { ...kv, grants: { read: ["/etc"] } } },
    withoutLandlock: ["docs", "kv"],
    links: [{ ...link, trusted: true }],
  };
  const { listen: _, ...rights } = own;
  assert.deepEqual(merge(declared, own, declared).result, rights);
  const { allow, withoutLandlock } = merge(declared, own, {}).result;
  assert.deepEqual([Object.keys(allow), withoutLandlock], [["srv:docs", "beta"], ["docs"]]);
});

Deno.test("keepAdditions: a right that the declaration drops ends, beside one that was given on the node", () => {
  const to = (...nodes: string[]) => ({
    export: nodes.map((node) => ({ path: "/data", to: [node] })),
    translatorsFrom: nodes,
  });
  assert.deepEqual(merge(to("old"), to("old", "own"), to("new")).result, to("new", "own"));
});

Deno.test("keepAdditions: entries that the declaration drops or edits follow it", () => {
  const next = {
    volumes: [{ volume: "notes", retention: { hourly: 5 } }],
    folders: [{ folder: "~/photos", path: "/vol/photos" }],
  };
  assert.deepEqual(merge(declared, added, next).result, {
    ...added,
    folders: next.folders,
    volumes: [{ volume: "notes", retention: { hourly: 5, daily: 900 } }],
    servers: { docs: added.servers.docs },
  });
  assert.deepEqual(merge(added, added, declared).result, declared);
});

Deno.test("keepAdditions: refuses to remove a server that a kept one needs", () => {
  const own = { servers: { kv, jobs: { builtin: "queue", needs: ["kv"] } } };
  assert.throws(() => merge({ servers: { kv } }, own, {}), /set on the node \(servers: jobs\).*names kv/s);
});
