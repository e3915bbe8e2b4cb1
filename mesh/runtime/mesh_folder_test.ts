import assert from "node:assert/strict";
import { Operations, recoverySigner, recoveryText, signerOf } from "../membership/mod.ts";
import { SimulatedDisk } from "../../state/disk/testing/simulated_disk.ts";
import { MeshFolder } from "./mesh_folder.ts";
import { StoredSettings } from "./stored_settings.ts";

const NOW = 1_800_000_000;

function founded(secret: string): Operations {
  const operations = new Operations();
  const recovery = recoverySigner(recoveryText(new Uint8Array(16))).key;
  operations.write({ kind: "found", name: "lab", founder: "alpha", recovery }, signerOf(secret), NOW);
  return operations;
}

Deno.test("MeshFolder: after a power loss at any moment, the saved operations and the key are intact", () => {
  const disk = new SimulatedDisk();
  const folder = new MeshFolder("mesh", disk);
  const secret = folder.secret();
  const operations = founded(secret);
  folder.save(operations);
  const first = [...operations].map(({ bytes }) => bytes);
  operations.write({ kind: "leave", counts: [] }, signerOf(secret), NOW);
  folder.save(operations);
  const both = [...operations].map(({ bytes }) => bytes);
  for (let seed = 0; seed < 50; seed++) {
    const left = new MeshFolder("mesh", disk.powerLoss(seed));
    assert.equal(left.secret(), secret);
    assert.deepEqual(left.operations(), { operations: both });
  }
  assert.equal(first.length + 1, both.length);
});

Deno.test("MeshFolder: a delayed save never replaces a newer one", async () => {
  const disk = new SimulatedDisk();
  const folder = new MeshFolder("mesh", disk);
  const secret = folder.secret();
  const operations = founded(secret);
  await folder.saveLater(operations);
  assert.equal(folder.operations().operations.length, 1);
  const later = folder.saveLater(operations);
  operations.write({ kind: "leave", counts: [] }, signerOf(secret), NOW);
  folder.save(operations);
  await later;
  assert.equal(folder.operations().operations.length, 2);
  assert.deepEqual(disk.list("").sort(), ["key", "operations"]);
});

Deno.test("MeshFolder: a full disk leaves the old file, and the error names it", () => {
  const disk = new SimulatedDisk();
  const folder = new MeshFolder("mesh", disk);
  const operations = founded(folder.secret());
  folder.save(operations);
  const before = folder.operations();
  disk.free = 10;
  assert.throws(() => folder.save([...operations, ...operations]), /mesh\/operations cannot be written/);
  assert.deepEqual(folder.operations(), before);
});

Deno.test("MeshFolder: reports damage and returns the intact operations; leaves a later version's file alone", () => {
  const disk = new SimulatedDisk();
  const folder = new MeshFolder("mesh", disk);
  const operations = founded(folder.secret());
  folder.save(operations);
  const file = disk.open("operations");
  file.pwrite(Uint8Array.of(0xff), file.size() - 1);
  const { operations: left, damage } = folder.operations();
  assert.equal(left.length, 1);
  assert.match(damage!, /is damaged/);
  file.pwrite(new TextEncoder().encode("lux9 mesh operations 3"), 0);
  assert.throws(() => folder.operations(), /another version/);
});

Deno.test("MeshFolder: damaged settings are reported, and count as missing", () => {
  const disk = new SimulatedDisk();
  const folder = new MeshFolder("mesh", disk);
  folder.secret();
  folder.saveSettings({ ...folder.settings(), port: 5641, isPaused: true });
  assert.equal(folder.settings().port, 5641);
  disk.open("settings.json").truncate(5);
  const reports: string[] = [];
  assert.equal(new StoredSettings(folder, (reason) => reports.push(reason)).current.isPaused, false);
  assert.match(reports.join(), /settings\.json is damaged/);
  folder.remove();
  assert.deepEqual(disk.list(""), []);
});
