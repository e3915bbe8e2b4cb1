import assert from "node:assert/strict";
import type { Health } from "../advice/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import { idleStatus } from "../folders/sync/mod.ts";
import type { MeshStatus } from "../mesh/mod.ts";
import type { VaultRow } from "../vaults/mod.ts";
import type { Facts, ServerState } from "./facts.ts";
import { overviewOf } from "./overview_of.ts";

function vault(row: Partial<VaultRow> = {}): Partial<Facts> {
  return {
    vaults: [{
      volume: "data",
      vault: "/usb",
      state: "current",
      hasChanges: false,
      time: "2026-01-01T00:00:00Z",
      ...row,
    }],
  };
}

function folder(row: Partial<FolderRow> = {}): FolderRow {
  return { ...idleStatus("synced"), folder: "/home/ada", path: "/data/ada", direction: "both", ...row };
}

/** A folder that is synced with the volume `data`. */
function synced(row: Partial<FolderRow> = {}, ...others: object[]): Partial<Facts> {
  const data = { name: "data", at: ["/data"], names: 1, otherCopies: 1, gaps: [], folders: ["/home/ada"] };
  return { folders: [folder(row)], health: { volumes: [data, ...others] } as unknown as Health };
}

function copy(status: object = {}, way = "direct"): Partial<Facts> {
  const here = { name: "data", state: "whole", copies: [{ node: "beta", state: "equal", ...status }] };
  const members = [{ name: "beta", way }];
  const volumes = [{ name: "data", holders: ["beta"], here }];
  return { mesh: { state: "running", members, volumes } as unknown as MeshStatus };
}

Deno.test("overviewOf: all is safe only if each stage has confirmed it", () => {
  const judged = (change: Partial<Facts>) => overviewOf({ failures: [], ...vault(), ...copy(), ...change });
  assert.equal(judged({}).verdict, "All is in sync and backed up");
  const changes = {
    ok: [{ vaults: [] }, { vaults: [], mesh: undefined }],
    unknown: [
      vault({ gaps: [{ stage: "folder", state: "held" }] }),
      copy({ state: "away" }),
      copy({ state: "unchecked" }),
    ],
    working: [copy({ state: "differs" }), vault({ hasChanges: true }), vault({ time: undefined })],
    attention: [
      { volumes: ["unreadable"] },
      copy({ state: "failed" }),
      vault({ state: "away", hasChanges: true }),
    ],
  };
  for (const [level, all] of Object.entries(changes)) {
    for (const change of all) {
      assert.equal(judged(change).level, level, JSON.stringify(change));
      assert.doesNotMatch(judged(change).verdict, /and backed up/);
    }
  }
});

Deno.test("overviewOf: work without progress needs attention, but a slow link does not", () => {
  const levelOf = (facts: Partial<Facts>, here: object = {}) => {
    Object.assign(facts.mesh?.volumes[0].here ?? {}, here);
    return overviewOf({ failures: [], ...facts }).level;
  };
  const silent = () => copy({ state: "exchanging", isSilent: true });
  const trickle = (node: string) => ({
    transfers: [{ node, sent: { bytesPerSecond: 9000 }, received: { bytesPerSecond: 0 } }],
  });
  assert.equal(levelOf(silent()), "attention");
  assert.equal(levelOf(silent(), trickle("gamma")), "attention");
  assert.equal(levelOf(silent(), trickle("beta")), "working");
  assert.equal(levelOf(silent(), { state: "arriving" }), "attention");
  assert.equal(levelOf(copy(), { state: "arriving" }), "working");
  assert.equal(levelOf(copy(), { state: "arriving", isStalled: true }), "attention");
  assert.equal(levelOf(copy(), { state: "arriving", isStalled: true, ...trickle("beta") }), "working");
  const blocked = { name: "mail", at: ["/mail"], otherCopies: 1, gaps: [], isBlocked: true };
  assert.equal(levelOf(synced({}, blocked)), "attention");
});

Deno.test("overviewOf: a node that is away is no alarm, if the contents are known to be safe", () => {
  const away = (status: object, more = {}) =>
    overviewOf({ failures: [], ...copy({ state: "away", ...status }, "away"), ...more });
  assert.equal(away({ wasComplete: true }).level, "ok");
  assert.equal(away({ behind: 0 }, vault()).level, "ok");
  for (const { level, lines } of [away({ behind: 0 }), away({ behind: 1 }, vault())]) {
    assert.deepEqual([level, lines[0].isPending, lines[0].isSent], ["unknown", true, false]);
  }
});

Deno.test("overviewOf: the verdict names the files that no vault has", () => {
  const verdictOf = (facts: object) => overviewOf({ failures: [], ...vault(), ...facts }).verdict;
  assert.match(verdictOf({ served: ["/films"], unmounted: ["attic"] }), /no backup of attic, \/films$/);
  const withLocal = { name: "data", at: ["/data"], otherCopies: 1, hasLocalFiles: true };
  assert.match(verdictOf({ health: { volumes: [withLocal] } }), /backed up, except for local folders$/);
  const health = { volumes: [{ name: "notes", at: ["/notes"], names: 1, otherCopies: 0 }] };
  const checked = {
    findings: [{ id: "only-copy:notes", remedy: { argv: ["lux9", "share", "notes"] } }],
    unchecked: [],
  };
  assert.equal(verdictOf({ health, checked }), "1 thing needs attention: notes is not backed up");
  const { lines } = overviewOf({ failures: [], health, checked } as unknown as Facts);
  assert.match(lines[0].command!, /^lux9 vault add notes DIR/);
});

Deno.test("overviewOf: a repaired vault warns, but has been sent everything", () => {
  const incident = { time: new Date().toISOString(), text: "1 object is missing" };
  const [{ level, isSent, command }] = overviewOf({ failures: [], ...vault({ incident }) }).lines;
  assert.deepEqual([level, isSent, command], ["attention", true, "lux9 vault check data /usb"]);
});

Deno.test("overviewOf: a vault that lacks only history is no alarm", () => {
  const reason = "The vault lacks contents of earlier versions";
  const [{ level, text }] = overviewOf({ failures: [], ...vault({ reason }) }).lines;
  assert.deepEqual([level, text], ["ok", `backed up. ${reason}. Not read in full yet`]);
});

Deno.test("overviewOf: a name that has arrived without its contents is no success", () => {
  const missing = { files: 2, bytes: 40e6 };
  const lacks = { files: 1, bytes: 12 };
  const facts = copy({
    state: "differs",
    contents: "whole",
    equalAt: "2026-01-01T00:00:00Z",
    lacks,
    missing,
  });
  Object.assign(facts.mesh!.volumes[0].here!, { missing });
  const [, node, stored] = overviewOf({ failures: [], ...facts, ...vault({ state: "failed" }) }).lines;
  assert.deepEqual(
    [node.text, node.succeeded, stored.succeeded],
    ["data lacks 1 file (12 B) and the contents of 2 files (40.0 MB)", undefined, undefined],
  );
});

Deno.test("overviewOf: a node whose key two homes use needs attention, since only one of them has answered", () => {
  const { mesh } = copy();
  const members = [{ ...mesh!.members[0], isKeyShared: true, trouble: "Two homes use its key" }];
  const [{ level, isSent, text }] = overviewOf({ failures: [], mesh: { ...mesh!, members } }).lines;
  assert.deepEqual([level, isSent, text], ["attention", false, "Two homes use its key"]);
});

Deno.test("overviewOf: a link that waits or fails is a warning", () => {
  const linkTrouble = "~/.bashrc: a change waits for lux9 link approve";
  const { level, lines } = overviewOf({ failures: [], ...vault(), status: { linkTrouble } });
  assert.deepEqual([level, lines.find(({ isWarning }) => isWarning)?.text], ["ok", linkTrouble]);
});

Deno.test("overviewOf: the rule that it suggests for a skipped mount matches that path alone", () => {
  const { lines } = overviewOf({ failures: [], folders: [folder({ skippedMounts: ["#disk [2]"] })] });
  assert.ok(lines[0].text.endsWith(String.raw`: /#disk \[2\]`), lines[0].text);
});

Deno.test("overviewOf: a folder with a standing problem still names the files that its rules leave out", () => {
  const ignored = { paths: ["disk.iso"], hasMore: false };
  const { lines } = overviewOf({ failures: [], ...vault(), ...synced({ skippedMounts: ["disk"], ignored }) });
  assert.equal(lines[0].problem, "skipped-mount");
  assert.match(lines[1].text, /^otherwise in sync .* leaves out disk\.iso$/);
});

Deno.test("overviewOf: servers' state is named without an alarm, and the verdict does not say all", () => {
  const judged = (server: Partial<ServerState>) =>
    overviewOf({
      failures: [],
      ...vault(),
      ...synced(),
      syncedPaths: new Map([["/home/ada/shop.db", "/home/ada"]]),
      servers: [{ name: "kv", hasState: false, writtenPaths: [], ...server }],
    });
  const { level, verdict, lines } = judged({ hasState: true });
  assert.deepEqual(
    [level, verdict],
    ["ok", "Changes are in sync, but this node makes no backup of server kv"],
  );
  assert.match(lines.at(-1)!.command!, /^lux9 server export kv FILE/);
  assert.match(
    judged({ writtenPaths: ["/srv/shop.db"] }).verdict,
    /^Changes .* no backup of \/srv\/shop.db$/,
  );
  for (const server of [{}, { writtenPaths: ["/home/ada/shop.db"] }]) {
    assert.equal(judged(server).verdict, "All is in sync and backed up");
  }
});

Deno.test("overviewOf: without evidence nothing is backed up, although no part complains", () => {
  const judged = (facts: Partial<Facts>) => overviewOf({ failures: [], ...vault(), ...synced(), ...facts });
  const evidence = { vault: "/usb", time: "2026-01-01T00:00:00Z" };
  for (const state of ["current", "away"] as const) {
    assert.deepEqual(judged(vault({ state })).items, [
      { kind: "volume", name: "data", backup: "confirmed", evidence },
      { kind: "folder", name: "/home/ada", backup: "confirmed", evidence },
    ]);
  }
  const one = { count: 1, first: [{ path: "draft", reason: "" }] };
  const cases: [Partial<Facts>, RegExp][] = [
    [{ health: undefined }, /no complete backup of \/home\/ada is confirmed$/],
    [synced({ state: "incomplete", problems: one }), /no complete backup of \/home\/ada is confirmed$/],
    [synced({ unsynced: one }), /no backup of changes in \/home\/ada$/],
    [{ served: ["/home/ada/excluded"] }, /no backup of \/home\/ada\/excluded$/],
  ];
  for (const [facts, expected] of cases) {
    assert.match(judged(facts).verdict, expected);
    assert.equal(judged(facts).level, "ok");
  }
  const unknown = judged(vault({ state: "a later state" as "away" }));
  assert.deepEqual(
    [unknown.level, ...unknown.items!.map(({ backup }) => backup)],
    ["unknown", "unconfirmed", "unconfirmed"],
  );
});

Deno.test("overviewOf: the changes in a receive-only folder fail the check only if the folder has a backup", () => {
  const unsynced = { count: 1, first: [{ path: "draft", reason: "" }] };
  const changed = (more = {}) => synced({ direction: "receive-only", unsynced, ...more });
  const alarms = (facts: Partial<Facts>) =>
    overviewOf({ failures: [], ...facts }).lines.filter(({ level }) => level === "attention");
  const [line, ...others] = alarms({ ...vault(), ...changed() });
  assert.deepEqual([line?.name, others], ["changes in /home/ada", []]);
  assert.match(line.text, /does not send draft.*folder revert/);
  assert.deepEqual(alarms({ ...vault(), ...changed({ specialFiles: 1 }) }), []);
  assert.deepEqual(alarms({ ...vault(), ...changed(), vaults: [] }).filter(({ data }) => data), []);
});

Deno.test("overviewOf: a lost folder and known damage need attention, with a way to mend and to retire each", () => {
  const lostFolders = [{ folder: "/home/ada", path: "/data/ada", thin: true }];
  const cases: [Partial<Facts>, RegExp][] = [
    [vault({ lostFolders }), /folder retire \/home\/ada.*folder add \/home\/ada \/data\/ada --thin$/],
    [vault({ lostFolders, state: "away" }), /folder retire.*folder add/],
    [synced({ state: "missing" }), /folder rm \/home\/ada && lux9 folder retire \/home\/ada.*folder scan/],
    [
      vault({ damagedObjects: 1, state: "away" }),
      /vault prune data \/usb --damaged.*vault sync data --heal$/,
    ],
  ];
  for (const [facts, expected] of cases) {
    const { lines } = overviewOf({ failures: [], ...vault(), ...facts });
    const alarms = lines.filter(({ level }) => level === "attention");
    assert.match(alarms.map(({ text, command }) => `${text} ${command}`).join("\n"), expected);
  }
});

Deno.test("overviewOf: a folder whose changes only scans find is in sync as of the last one", () => {
  const scannedAt = "2026-02-02T00:00:00Z";
  const { verdict, lines: [line] } = overviewOf({ failures: [], ...vault(), ...synced({ scannedAt }) });
  assert.equal(verdict, "All is in sync and backed up as of the last scan");
  assert.match(line.text, /^in sync with \/data\/ada as of its last scan/);
  assert.equal(line.succeeded, scannedAt);
});
