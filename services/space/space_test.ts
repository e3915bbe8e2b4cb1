import assert from "node:assert/strict";
import { dirname } from "node:path";
import { noise } from "../../tests/support/noise.ts";
import type { DiskSpace } from "./disk_space.ts";
import { distinctBytes, type DistinctOptions } from "./distinct_bytes.ts";
import { localFiles } from "./local_files.ts";
import { needOn, shortageOf } from "./shortage.ts";
import { syncedFiles } from "./synced_files.ts";

const MB = 1_000_000;

function folderWith(files: Record<string, Uint8Array | string>): { path: string } & Disposable {
  const path = Deno.makeTempDirSync({ prefix: "lux9-space-" });
  for (const [name, contents] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${path}/${name}`), { recursive: true });
    Deno.writeFileSync(
      `${path}/${name}`,
      typeof contents === "string" ? new TextEncoder().encode(contents) : contents,
    );
  }
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}

Deno.test("shortageOf adds the needs of one disk, and is never certain on a disk that may compress", () => {
  const disk: DiskSpace = { device: "8:1", mount: "/", kind: "plain", freeBytes: 100 };
  const need = (changed: Partial<DiskSpace> = {}) => needOn({ ...disk, ...changed }, 60, 60);
  assert.deepEqual(shortageOf([need(), need({ mount: "/home" })]), { disk, bytes: 120, isCertain: true });
  assert.equal(shortageOf([need(), need({ device: "8:2" })]), undefined);
  assert.equal(shortageOf([need({ kind: "compressing", freeBytes: 1 })])?.isCertain, false);
  assert.equal(shortageOf([need(), need(), needOn(disk, -50, -50)]), undefined);
});

Deno.test("distinctBytes counts no duplicates, shifted copies, zeros, or text that the disk compresses", async () => {
  async function exceeds(files: Record<string, Uint8Array | string>, options: Partial<DistinctOptions> = {}) {
    using folder = folderWith(files);
    const enoughBytes = 3 * MB;
    return await distinctBytes([...localFiles(folder.path)], { kind: "plain", enoughBytes, ...options }) >
      enoughBytes;
  }
  const photo = noise(2 * MB, 1);
  const different = { "a.jpg": photo, "b.jpg": noise(2 * MB, 2) };
  for (const exactBytes of [0, Infinity]) {
    assert.equal(await exceeds(different, { exactBytes }), true);
    assert.equal(await exceeds(different, { exactBytes, kind: "compressing" }), true);
    for (const other of [photo, photo.subarray(7), photo.subarray(0, -7), new Uint8Array(4 * MB)]) {
      assert.equal(await exceeds({ "a.jpg": photo, "b.jpg": other }, { exactBytes }), false);
    }
  }
  assert.equal(await exceeds({ text: photo.toHex() }), true);
  assert.equal(await exceeds({ text: photo.toHex() }, { kind: "compressing" }), false);
  assert.equal(await exceeds(different, { kind: "unknown" }), false);
});

Deno.test("syncedFiles leaves out ignored names and the node's home", () => {
  const rules = { ".lux9ignore": "*.iso\n", "a/.lux9ignore": "!kept.iso\n", ".stignore": "held\n" };
  using folder = folderWith({ ...rules, "a/kept.iso": "", "a/b.iso": "", "held/c": "", "home/pack": "" });
  const found = syncedFiles(folder.path, `${folder.path}/home`).map(({ below }) => below);
  assert.deepEqual(new Set(found), new Set([...Object.keys(rules), "a/kept.iso"]));
});
