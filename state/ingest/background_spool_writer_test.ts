import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Errno } from "../../os/mod.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { realDisk } from "../disk/mod.ts";
import { BackgroundSpoolWriter, SpoolWriter } from "./mod.ts";

const ID = new Uint8Array(32);

Deno.test("a spool that is written in the background equals one that is written at once", () =>
  inFolder(async (folder) => {
    const open = (name: string) => realDisk(folder).open(name, { create: true });
    using plain = new SpoolWriter(1, open("plain"));
    const background = new BackgroundSpoolWriter(1, open("background"), `${folder}/background`);
    for (let block = 0; block < 60; block++) {
      await background.startWriting();
      for (let i = 0; i < block % 7; i++) {
        const bytes = randomBytes(1 + block * i * 700);
        for (const writer of [plain, background]) writer.chunk(ID, bytes);
        // The cutter reuses its buffer.
        bytes.fill(0);
      }
      for (const writer of [plain, background]) writer.hole(65_536);
    }
    await background.finish();
    assert.deepEqual(Deno.readFileSync(`${folder}/background`), Deno.readFileSync(`${folder}/plain`));
    assert.deepEqual(background.take(), plain.take());
    await background.close();
  }));

Deno.test("a spool cannot be finished after a write in the background has failed", () =>
  inFolder(async (folder) => {
    const writer = new BackgroundSpoolWriter(
      1,
      realDisk(folder).open("spool", { create: true }),
      "/dev/full",
    );
    writer.chunk(ID, randomBytes(100));
    await writer.startWriting();
    await assert.rejects(writer.startWriting(), { errno: Errno.ENOSPC });
    await assert.rejects(writer.finish(), { errno: Errno.ENOSPC });
    await writer.close();
  }));
