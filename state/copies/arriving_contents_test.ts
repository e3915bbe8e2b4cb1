import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { ChunkReader, ChunkStore, encodeDescriptor, PackWriter } from "../chunks/mod.ts";
import { KEY, MemoryIndex } from "../chunks/testing/fixture.ts";
import { realDisk } from "../disk/mod.ts";
import type { AbsentRows, IndexWriter } from "../store/mod.ts";
import { ArrivingContents } from "./arriving_contents.ts";

Deno.test("a large arriving file is searched from its last gap, and is complete only with every chunk", () =>
  inFolder(async (folder) => {
    await Deno.mkdir(`${folder}/packs`);
    const packs = new PackWriter(realDisk(folder), "packs");
    using _closed = { [Symbol.dispose]: () => packs.close() };
    const index = new MemoryIndex();
    const size = 40 << 20;
    const content = encodeDescriptor(
      new ChunkStore({ packs, index, key: KEY }).putContent(randomBytes(size)),
    );
    const absent = { filesAfter: (ino: number) => ino < 2 ? [{ ino: 2, size, content }] : [] };
    const reader = new ChunkReader({ packs, index, key: KEY });
    const arriving = new ArrivingContents({} as IndexWriter, absent as unknown as AbsentRows, reader);
    const isComplete = () => arriving.incomplete().next().done;
    const data = [...index.chunks].filter(([, { length }]) => length > 50_000);
    const early = data[0];
    const late = data.at(-1)!;

    index.chunks.delete(late[0]);
    assert.equal(isComplete(), false);
    const { finds } = index;
    assert.equal(isComplete(), false);
    assert.ok(index.finds - finds < index.chunks.size / 4, `${index.finds - finds} lookups`);

    index.chunks.set(...late).delete(early[0]);
    assert.equal(isComplete(), false);
    index.chunks.set(...early);
    assert.equal(isComplete(), true);
  }));
