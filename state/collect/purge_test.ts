import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { copyKey, newCopyKey } from "../record/mod.ts";
import { type Copy, meet, World } from "../testing/copies.ts";
import {
  type DeletedReport,
  type PurgeReport,
  RETENTION,
  type Retention,
  type UsageReport,
} from "../volume/mod.ts";

function collect(copy: Copy, retention: Retention, purged?: string): void {
  const { packs } = copy.writer.garbage.collect(retention, purged?.split("/"));
  copy.index.renew();
  assert.ok(copy.writer.garbage.removePacks(packs));
}

const purge = (copy: Copy, path: string) => collect(copy, RETENTION, path);
const reportOf = (copy: Copy, path: string) =>
  copy.writer.garbage.report({ about: "purge", path: path.split("/") }) as PurgeReport;
const usageOf = (copy: Copy, ...path: string[]) =>
  copy.writer.garbage.report({ about: "usage", path }) as UsageReport;

function isInPacks({ folder }: Copy, text: string): boolean {
  return Array.from(Deno.readDirSync(`${folder}/packs`))
    .some(({ name }) => Buffer.from(Deno.readFileSync(`${folder}/packs/${name}`)).includes(text));
}

Deno.test("purge erases every version that was at a path, and leaves the history of other paths", () =>
  World.with(1, ([copy]) => {
    copy.write("other", "x".repeat(5000));
    copy.mkdir("keys");
    copy.write("keys/a", "first secret");
    copy.write("keys/a", "second secret");
    copy.write("draft", "moved secret");
    copy.mv("draft", "keys/a");
    const { seq } = copy.index;
    copy.write("other", "y".repeat(5000));
    copy.rm("keys/a");
    copy.rm("keys");
    const { versions, bytes, sharedBytes, currentFiles } = reportOf(copy, "keys");
    assert.deepEqual([versions, bytes, sharedBytes, currentFiles], [3, 37, 0, 0]);
    assert.ok(isInPacks(copy, "secret"), "a report erases nothing");
    purge(copy, "keys");
    assert.equal(isInPacks(copy, "secret"), false);
    assert.deepEqual(copy.tree(seq), [`other = ${"x".repeat(5000)}`]);
    assert.equal(reportOf(copy, "keys").isKnown, false);
  }));

Deno.test("purge leaves current files, snapshots and equal contents of other paths, and reports them", () =>
  World.with(1, ([copy]) => {
    copy.write("file", "in a snapshot");
    const seq = copy.snapshot("monday");
    copy.write("file", "also elsewhere");
    copy.write("twin", "also elsewhere");
    copy.write("file", "only in history");
    copy.write("file", "current");
    const { bytes, sharedBytes, currentFiles, snapshots } = reportOf(copy, "file");
    assert.deepEqual([bytes, sharedBytes, currentFiles, snapshots], [15, 14 + 13, 1, ["monday"]]);
    purge(copy, "file");
    assert.equal(isInPacks(copy, "only in history"), false);
    assert.deepEqual(copy.tree(), ["file = current", "twin = also elsewhere"]);
    assert.deepEqual(copy.tree(seq), ["file = in a snapshot"]);
  }));

Deno.test("purge leaves the versions that a file got after it was renamed", () =>
  World.with(1, ([copy]) => {
    copy.write("old", "before");
    copy.write("old", "at the rename");
    copy.mv("old", "new");
    const { seq } = copy.index;
    copy.write("new", "after");
    purge(copy, "old");
    assert.equal(isInPacks(copy, "before"), false);
    assert.deepEqual(copy.tree(seq), ["new = at the rename"]);
  }));

Deno.test("purge does not wait for other copies to see a removal, and contents come back with a file that one of them renamed", () =>
  World.with(2, ([a, b]) => {
    a.rm("file");
    assert.equal(reportOf(a, "file").bytes, "a secret".length);
    purge(a, "file");
    assert.deepEqual([isInPacks(a, "secret"), a.index.lacking()], [false, 0]);
    a.check();
    b.mv("file", "name");
    assert.deepEqual(meet([a, b]), ["name = a secret"]);
  }, (first) => {
    first.writer.copy.letIn(copyKey(newCopyKey()).publicKey);
    first.write("file", "a secret");
  }));

Deno.test("usage counts each chunk once: as current, or for snapshots, or as history", () =>
  World.with(1, ([copy]) => {
    copy.mkdir("docs");
    copy.write("docs/a", "1".repeat(1000));
    copy.snapshot("monday");
    copy.write("docs/a", "2".repeat(200));
    copy.write("docs/a", "3".repeat(30));
    copy.write("gone", "4".repeat(4));
    copy.rm("gone");
    copy.write("twin", "2".repeat(200));
    const { entries, ...total } = usageOf(copy);
    assert.deepEqual(total, { current: 230, snapshots: 1000, history: 4, more: 0, forCopies: 0 });
    assert.deepEqual(entries, [
      { name: "docs", isFolder: true, isRemoved: false, current: 30, snapshots: 1000, history: 0 },
      { name: "twin", isFolder: false, isRemoved: false, current: 200, snapshots: 0, history: 0 },
      { name: "gone", isFolder: false, isRemoved: true, current: 0, snapshots: 0, history: 4 },
    ]);
    const { current, snapshots, history } = usageOf(copy, "docs", "a");
    assert.deepEqual([current, snapshots, history], [30, 1000, 0]);
    assert.throws(() => usageOf(copy, "never"), { code: "ENOENT" });
  }));

Deno.test("history that is larger than its bound loses the oldest versions, but none of a snapshot", () =>
  World.with(1, ([copy]) => {
    const text = (version: number) => `version ${version}.`.repeat(1000);
    const records = Array.from({ length: 10 }, (_, version) => {
      copy.write("file", text(version));
      return version === 1 ? copy.snapshot("early") : copy.index.seq;
    });
    collect(copy, { ...RETENTION, bytesMax: 35_000 });
    const { history, snapshots } = usageOf(copy);
    assert.deepEqual([history, snapshots], [30_000, 10_000]);
    for (const version of [1, 6, 8]) {
      assert.deepEqual(copy.tree(records[version]), [`file = ${text(version)}`]);
    }
    assert.equal(
      copy.index.past.keptUpTo(records[4])?.seq,
      records[1],
      "a time without history shows the snapshot",
    );
  }));

Deno.test("collecting drops failed uploads, but no file that had another name", () =>
  World.with(1, ([copy]) => {
    const part = (digit: number) => `.lux9-part-${`${digit}`.repeat(24)}`;
    copy.write(part(1), "failed upload");
    copy.rm(part(1));
    copy.mkdir(part(2));
    copy.write(`${part(2)}/inside`, "failed copy");
    copy.write("moved", "kept though moved");
    copy.mv("moved", `${part(2)}/moved`);
    for (const path of [`${part(2)}/inside`, `${part(2)}/moved`, part(2)]) copy.rm(path);
    copy.write("renamed", "kept though renamed");
    copy.mv("renamed", part(1));
    copy.rm(part(1));
    copy.write(part(3), "kept as it arrived");
    copy.mv(part(3), "whole");
    copy.rm("whole");
    collect(copy, RETENTION);
    const kept = ["kept though moved", "kept though renamed", "kept as it arrived"];
    assert.equal(usageOf(copy).history, kept.join("").length);
  }));

Deno.test("a volume that collected a removed file while it was alone still collects once it has another copy", () =>
  World.with(1, ([copy]) => {
    copy.write("large", randomBytes(200_000).toString("hex"));
    copy.rm("large");
    purge(copy, "large");
    copy.writer.copy.letIn(copyKey(newCopyKey()).publicKey);
    copy.write("other", "a secret");
    copy.rm("other");
    assert.equal(usageOf(copy).history, "a secret".length);
    purge(copy, "other");
    assert.equal(isInPacks(copy, "secret"), false);
  }));

Deno.test("a failed upload is not kept for other copies", () =>
  World.with(2, ([a, b]) => {
    const part = `.lux9-part-${"0".repeat(24)}`;
    a.write(part, "failed upload");
    a.write("twin", "also a file");
    a.write(".lux9-00000000", "also a file");
    meet([a, b]);
    for (const name of [part, ".lux9-00000000"]) a.rm(name);
    collect(a, RETENTION);
    assert.deepEqual([usageOf(a).forCopies, a.index.lacking()], [0, 0]);
    a.check();
    assert.deepEqual(meet([a, b]), ["twin = also a file"]);
  }, (first) => first.writer.copy.letIn(copyKey(newCopyKey()).publicKey)));

Deno.test("a removed file that is larger than the bound of history does not end earlier history", () =>
  World.with(1, ([copy]) => {
    copy.write("video", randomBytes(50_000).toString("hex"));
    copy.write("thesis", "good");
    const { seq } = copy.index;
    copy.write("thesis", "bad");
    copy.rm("video");
    collect(copy, { ...RETENTION, bytesMax: 35_000 });
    assert.equal(copy.index.past.keptUpTo(seq)?.seq, seq);
    assert.deepEqual(copy.tree(seq), ["thesis = good"]);
    assert.equal(usageOf(copy).history, 4);
  }));

Deno.test("purge erases a file that arrived together with its removal", () =>
  World.with(2, ([a, b]) => {
    a.write("keys/file", "a secret");
    a.write("other", "elsewhere");
    for (const path of ["keys/file", "other"]) a.rm(path);
    meet([a, b]);
    assert.ok(isInPacks(b, "secret"));
    assert.equal(reportOf(b, "keys/file").bytes, "a secret".length);
    purge(b, "keys");
    assert.deepEqual(
      [isInPacks(b, "secret"), isInPacks(b, "elsewhere"), b.index.lacking()],
      [false, true, 0],
    );
    b.check();
  }, (first) => {
    first.writer.copy.letIn(copyKey(newCopyKey()).publicKey);
    first.mkdir("keys");
  }));

Deno.test("the report of deleted files names each by the path that purges it, and leaves out earlier versions", () =>
  World.with(2, ([copy, other]) => {
    const deleted = (of: Copy) =>
      (of.writer.garbage.report({ about: "deleted", path: [] }) as DeletedReport).paths;
    copy.mkdir("old");
    copy.write("old/pay", "boss 99999");
    copy.write("plan", "first plan");
    copy.write("plan.tmp", "second plan");
    copy.mv("plan.tmp", "plan");
    meet([copy, other]);
    assert.deepEqual(deleted(copy), []);
    copy.rm("old/pay");
    copy.mv("old", "new");
    copy.write("brief", "gone before the other copy saw it");
    copy.rm("brief");
    meet([copy, other]);
    assert.deepEqual(deleted(copy), ["brief", "old/pay"]);
    assert.ok(deleted(other).includes("old/pay"));
    for (const one of [copy, other]) {
      for (const path of deleted(one)) purge(one, path);
      assert.deepEqual(deleted(one), []);
    }
  }));
