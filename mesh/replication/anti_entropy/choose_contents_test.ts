import assert from "node:assert/strict";
import { Volume } from "../../../state/testing/volume_client.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { noise } from "../../../tests/support/noise.ts";
import { chooseContents } from "./choose_contents.ts";

const MIB = 1024 * 1024;

Deno.test("a replica that becomes on demand keeps the files that were written after a peer was seen to have all", () =>
  inFolder(async (folder) => {
    await using volume = await Volume.open(folder);
    await volume.put("confirmed", noise(3 * MIB, 1));
    const confirmed = volume.store.index.seq;
    await volume.put("later", noise(2 * MIB, 2));
    await chooseContents(volume.store, "on-demand", confirmed);
    const { index } = volume.store;
    const read = (name: string) => {
      const { content, size } = index.node(index.edge(1, name).ino);
      const bytes = new Uint8Array(size);
      volume.store.openContent(content).read(0, bytes);
      return bytes;
    };
    assert.throws(() => read("confirmed"));
    assert.equal(Buffer.compare(read("later"), noise(2 * MIB, 2)), 0);
  }));
