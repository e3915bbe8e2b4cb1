import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { VERSION } from "../../../cli/version.ts";
import { FORMAT } from "../../../state/store/schema.ts";
import { channelRelease, compareVersions, parseManifest, type Release, releaseFacts } from "./mod.ts";

Deno.test("releaseFacts reads this program's version and storage format from its source", async () => {
  const root = fileURLToPath(new URL("../../..", import.meta.url));
  assert.deepEqual(await releaseFacts(root), { version: VERSION, storageFormat: FORMAT });
});

Deno.test("releaseFacts needs no source file, but a raised version there wins", async () => {
  using stack = new DisposableStack();
  const root = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  await assert.rejects(releaseFacts(root), /no release of Lux9/);
  for (const folder of ["node/releases", "cli"]) Deno.mkdirSync(`${root}/${folder}`, { recursive: true });
  const facts = { version: "3.0.0", storageFormat: 12, ruleSet: 3, vaultFormat: 5, later: true };
  Deno.writeTextFileSync(`${root}/node/releases/facts.json`, JSON.stringify(facts));
  assert.deepEqual(await releaseFacts(root), { version: "3.0.0", storageFormat: 12 });
  Deno.writeTextFileSync(`${root}/cli/version.ts`, 'export const VERSION = "3.0.1";\n');
  assert.equal((await releaseFacts(root)).version, "3.0.1");
  Deno.writeTextFileSync(`${root}/node/releases/facts.json`, "{}");
  await assert.rejects(releaseFacts(root), /facts\.json is not valid/);
});

Deno.test("compareVersions orders the examples of semver.org", () => {
  const pre = ["alpha", "alpha.1", "alpha.beta", "beta", "beta.2", "beta.11", "rc.1"];
  const ordered = [
    "0.9.0",
    "0.10.0",
    ...pre.map((text) => `1.0.0-${text}`),
    "1.0.0",
    "2.0.0",
    "2.1.0",
    "2.1.1",
  ];
  for (const [i, a] of ordered.entries()) {
    for (const [j, b] of ordered.entries()) assert.equal(Math.sign(compareVersions(a, b)), Math.sign(i - j));
  }
});

Deno.test("parseManifest refuses paths and versions that lead out of a folder", () => {
  const file = { path: "a/b", sha256: "0".repeat(64), size: 1 };
  const good = { version: "1.0.0", arch: "x86_64", storageFormat: 7, files: [file] };
  assert.deepEqual(parseManifest(JSON.stringify({ ...good, later: 1 })), good);
  const paths = ["../a", "/a", "a//b", "a/./b", "a/..", "", "a\0"];
  const bad = [{ version: "../1.0.0" }, { files: [file, file] }, { files: [{ ...file, size: 2 ** 40 }] }];
  for (const change of [...bad, ...paths.map((path) => ({ files: [{ ...file, path }] }))]) {
    assert.throws(() => parseManifest(JSON.stringify({ ...good, ...change })), { code: "EINVAL" });
  }
});

Deno.test("channelRelease lags, and skips what is withdrawn, failed, older or foreign", () => {
  const HOUR = 3_600_000;
  const release = (version: string, hour: number, more: Partial<Release> = {}): Release => (
    { version, arch: "x86_64", storageFormat: 7, digest: "", bytes: 0, publishedMs: hour * HOUR, ...more }
  );
  const all = [
    release("0.2.0", 100),
    release("0.3.0", 110),
    release("0.4.0", 111, { withdrawn: "" }),
    release("0.5.0", 112, { arch: "aarch64" }),
    release("0.3.1-rc.1", 113),
  ];
  const offer = (hour: number, more = {}) => {
    const query = {
      channel: "stable",
      arch: "x86_64",
      running: "0.1.0",
      nowMs: hour * HOUR,
      ...more,
    } as const;
    const { release, waiting } = channelRelease(all, query);
    return [release?.version, waiting?.release.version, waiting && waiting.untilMs / HOUR];
  };
  assert.deepEqual(offer(147), [undefined, "0.2.0", 148]);
  assert.deepEqual(offer(148), ["0.2.0", "0.3.0", 158]);
  assert.deepEqual(offer(999), ["0.3.0", undefined, undefined]);
  assert.equal(offer(111, { lagHours: 1 })[0], "0.3.0");
  assert.equal(offer(999, { failed: ["0.3.0"] })[0], "0.2.0");
  assert.equal(offer(999, { running: "0.3.0" })[0], undefined);
  assert.equal(offer(0, { channel: "latest" })[0], "0.3.1-rc.1");
});
