import assert from "node:assert/strict";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { noise } from "../../../tests/support/noise.ts";
import { decodeDescriptor } from "../../chunks/mod.ts";
import { createFile } from "../../testing/create_file.ts";
import { VolumeStore } from "../mod.ts";

const FILE_BYTES = 300_000;

Deno.test("a full cache evicts only the contents that its vault has confirmed", () =>
  inFolder(async (folder) => {
    const store = await VolumeStore.open(folder);
    try {
      const inos = ["unsent", "uploaded"].map((name, seed) => {
        const ino = createFile(store, name);
        const common = { by: "me", time: { sec: 1_700_000_000, nsec: 0 }, ino };
        store.append({ ...common, kind: "write", offset: 0, bytes: noise(FILE_BYTES, seed) });
        store.append({ ...common, kind: "settle" });
        return ino;
      });
      await store.caughtUp();
      const [unsent, uploaded] = inos.map((ino) => decodeDescriptor(store.index.node(ino)!.content!));
      const inVault = new Set(store.contents.ids(uploaded).map((id) => id.toHex()));
      // No chunk fits, so all are offered, wherever the cuts fall.
      await store.cache.configure({ bytesMax: 1, vault: "usb" });

      await assert.rejects(
        store.cache.evict({ has: () => Promise.reject(new Error("Unplugged")) }),
        /Unplugged/,
      );
      const evicted = await store.cache.evict({
        has: (ids) => Promise.resolve(ids.map((id) => inVault.has(id.toHex()))),
      });

      assert.equal(evicted, FILE_BYTES);
      const bytes = new Uint8Array(FILE_BYTES);
      store.contents.read(unsent, 0, bytes);
      assert.deepEqual(bytes, noise(FILE_BYTES, 0));
    } finally {
      await store.close();
    }
  }));
