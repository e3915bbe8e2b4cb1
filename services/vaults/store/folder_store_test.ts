import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mock } from "node:test";
import { NineError } from "../../../os/mod.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { noise } from "../../../tests/support/noise.ts";
import { FolderStore } from "./folder_store.ts";
import { folderName, HEADS } from "./vault_store.ts";

const FOLDER = folderName("a".repeat(32));
const OBJECT = "c".repeat(32);
const HEAD = `000000000001-${"d".repeat(32)}.head`;
const BYTES = noise(5000, 1);

/** Runs `act` on a new vault. Meanwhile, `onSync` takes the place of each fsync. */
function withStore(
  onSync: (synced: Deno.FileInfo, folder: string) => void,
  act: (store: FolderStore, folder: string) => Promise<void>,
): Promise<void> {
  return inFolder(async (root) => {
    const store = new FolderStore(root);
    const folder = `${root}/${FOLDER}`;
    await store.lock(FOLDER, "create");
    const sync = mock.method(Deno.FsFile.prototype, "sync", async function (this: Deno.FsFile) {
      onSync(await this.stat(), folder);
    });
    try {
      await act(store, folder);
    } finally {
      sync.mock.restore();
      store.close();
    }
  });
}

for (const [kind, name, directory] of [["an object", OBJECT, "c"], ["a head", HEAD, "."]]) {
  Deno.test(`${kind} is durable before it has its name, and its name before it counts as stored`, () => {
    const syncs: { ino: number | null; size: number; isNamed: boolean }[] = [];
    return withStore(
      ({ ino, size }, folder) =>
        syncs.push({ ino, size, isNamed: existsSync(`${folder}/${directory}/${name}`) }),
      async (store, folder) => {
        await store.put(name, BYTES);
        const firstOf = (path: string) =>
          syncs.find(({ ino }) => ino === Deno.statSync(`${folder}/${path}`).ino);
        assert.partialDeepStrictEqual(firstOf(`${directory}/${name}`), {
          size: BYTES.length,
          isNamed: false,
        });
        assert.equal(firstOf(directory)?.isNamed, true);
        assert.ok(firstOf("."), "the name of a new group is durable too");
      },
    );
  });
}

Deno.test("bytes that the disk fails to sync are reported, and never appear in the vault", () =>
  withStore(({ isFile }) => {
    if (isFile) throw new NineError("EIO", "The disk has failed");
  }, async (store) => {
    for (const name of [OBJECT, HEAD]) await assert.rejects(store.put(name, BYTES), /The disk has failed/);
    assert.deepEqual([...await store.list("c"), ...await store.list(HEADS)], []);
  }));
