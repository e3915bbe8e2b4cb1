import assert from "node:assert/strict";
import { parse } from "yaml";
import { allowedIn, deniedIn } from "./mesh/export_edits.ts";
import { localIn } from "./volumes/edits.ts";
import { mountedIn, unmountedIn } from "../node/config/edits/mounts.ts";
import { quotaIn } from "./quotas/edits.ts";
import { retentionIn, undeclaredIn } from "../node/config/edits/retention.ts";
import { subscriptionSetIn, unsubscribedIn } from "../node/config/edits/subscriptions.ts";

const TEXT = `# 1
mounts: # 2
  # 3
  - at: /a # 4
    volume: a # 5
  # - {at: /old, host: /old} 6

# 7
volumes:
  - volume: &name a # 8
    retention:
      daily: 3 # 9
local:
  - volume: a
    folders:
      - target # 10
export: [{path: /a, to: [b]}] # 11
subscriptions:
  - {volume: a} # 12
quotas:
  users:
    1001: {bytes: 1GB} # 13
merge:    ["#not a comment"]
# 14`;

const EDITS: readonly [key: string, edit: (text: string) => string | undefined, value: unknown][] = [
  ["mounts", (text) => mountedIn(text, "b", "/b"), [{ at: "/a", volume: "a" }, { at: "/b", volume: "b" }]],
  ["mounts", (text) => unmountedIn(text, "a"), undefined],
  ["volumes", (text) => retentionIn(text, "a", { hourly: 1 }), [{ volume: "a", retention: { hourly: 1 } }]],
  ["volumes", (text) => retentionIn(text, "a", {}), [{ volume: "a" }]],
  ["volumes", (text) => undeclaredIn(text, "a"), undefined],
  ["local", (text) => localIn(text, "a", ["x"]), [{ volume: "a", folders: ["x"] }]],
  ["local", (text) => localIn(text, "a", []), undefined],
  ["export", (text) => allowedIn(text, "c", "/a", { write: false, compute: false }), [{
    path: "/a",
    to: ["b", "c"],
  }]],
  ["export", (text) => deniedIn(text, "b", "/a"), undefined],
  ["subscriptions", (text) => subscriptionSetIn(text, "a", { contents: "whole", paused: false }), [{
    volume: "a",
    contents: "whole",
  }]],
  ["subscriptions", (text) => unsubscribedIn(text, "a"), undefined],
  ["quotas", (text) => quotaIn(text, ["users", "1001", "bytes"], undefined), {
    users: { 1001: { bytes: "none" } },
  }],
];

Deno.test("an edit changes one key and keeps every comment, in any layout of the file", () => {
  const comments = (text: string) => text.match(/# .*\d/g)!.sort();
  for (const text of [TEXT, TEXT.replaceAll("\n", "\r\n"), `---\n${TEXT}`, TEXT.replace(/^/gm, "  ")]) {
    for (const [key, edit, value] of EDITS) {
      const edited = edit(text)!;
      assert.deepEqual({ [key]: undefined, ...parse(edited) }, { ...parse(TEXT), [key]: value }, edited);
      assert.deepEqual(comments(edited), comments(TEXT), edited);
      if (text === TEXT) assert.match(edited, /^# 1\n.*\n# 7\n.*merge: {4}\[/s);
    }
  }
});

Deno.test("an edit leaves alone what the file does not declare, and refuses a list behind an alias", () => {
  for (const edit of [undeclaredIn, unsubscribedIn]) assert.equal(edit(TEXT, "other"), undefined);
  assert.equal(quotaIn(TEXT, ["users", "1001", "files"], 1), undefined);
  assert.throws(() => mountedIn("local: &none []\nmounts: *none\n", "a", "/a"), /alias: edit it by hand/);
});

Deno.test("mountedIn: a key with nothing behind it gets its list", () => {
  assert.equal(
    mountedIn("mounts:\ncopies: {days: 3}\n", "notes", "/notes"),
    "mounts:\n  - {at: /notes, volume: notes}\ncopies: {days: 3}\n",
  );
});

Deno.test("an edit changes only its own entry, whatever shares a value with it by an alias", () => {
  const rules = "export:\n  - {path: /a, to: &friends [b]}\n  - {path: /secret, to: *friends}\n";
  const nodes = (text?: string) => parse(text!).export.map(({ to }: { to: string[] }) => to.join());
  const read = { write: false, compute: false };
  assert.deepEqual(nodes(allowedIn(rules, "c", "/a", read)), ["b,c", "b"]);
  assert.deepEqual(nodes(allowedIn(rules, "c", "/secret", read)), ["b", "b,c"]);
  for (const path of ["/a", "/secret"]) assert.deepEqual(nodes(deniedIn(rules, "b", path)), ["b"]);
  assert.ok(allowedIn(rules, "c", "/other", read).startsWith(rules));
  const named = "export:\n  - {path: &p /a, to: [&n b], write: true}\n  - {path: *p, to: [*n, c]}\n";
  assert.deepEqual(nodes(deniedIn(named, "b", "/a")), ["c"]);

  const quotas = "quotas:\n  users: {a: &q {bytes: 1}, b: *q}\n";
  const users = (name: string) => parse(quotaIn(quotas, ["users", name, "bytes"], 2)!).quotas.users;
  assert.deepEqual(users("a"), { a: { bytes: 2 }, b: { bytes: 1 } });
  assert.deepEqual(users("b"), { a: { bytes: 1 }, b: { bytes: 2 } });

  const shared = "volumes: [{volume: a, retention: &r {daily: 3}}]\nretention: *r\n";
  assert.throws(() => retentionIn(shared, "a", { daily: 4 }), /alias.*edit it by hand/);
  assert.deepEqual(parse(retentionIn(shared, "b", { daily: 4 })).retention, { daily: 3 });
});
