import assert from "node:assert/strict";
import { SimulatedDisk } from "../../disk/testing/simulated_disk.ts";
import { Log } from "../../log/mod.ts";
import type { FreeSpace } from "./free_space.ts";
import { LogWriter } from "./log_writer.ts";

const KIB = 1024;
const ROOMY = { admit() {} } as unknown as FreeSpace;

/** How many KiB of a file of 4 MiB go to its spool. After each write, the file `synced` gets an fsync. */
function spooledKib(writeKib: number, synced?: number): number {
  using log = new Log(new SimulatedDisk(), "log");
  const writer = new LogWriter(log, ROOMY);
  const bytes = new Uint8Array(writeKib * KIB);
  let spooled = 0;
  for (let offset = 0; offset < 4096 * KIB; offset += bytes.length) {
    const { segment } = writer.append({
      kind: "write",
      ino: 7,
      offset,
      bytes,
      by: "ada",
      time: { sec: 1, nsec: 0 },
    });
    if (segment < 0) spooled += writeKib;
    if (synced) writer.synced(synced);
  }
  return spooled;
}

Deno.test("a file that comes in whole MiB is spooled from its first byte", () => {
  assert.equal(spooledKib(1024), 4096);
});

Deno.test("only a file that is synced often stays in the segments", () => {
  assert.equal(spooledKib(64, 7), 0);
  assert.equal(spooledKib(64, 8), 3072 + 64);
  assert.equal(spooledKib(512, 7), 3072 + 512);
});
