import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { FrameStream } from "../../../mesh/runtime/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { FolderStore } from "./folder_store.ts";
import { RemoteStore } from "./remote_store.ts";
import { type AccessTo, serveStore } from "./serve_store.ts";
import { folderName, OBJECT_BYTES_MAX } from "./vault_store.ts";

const [FOLDER, OTHER] = ["a", "b"].map((digit) => folderName(digit.repeat(32)));
const NAME = "c".repeat(32);

Deno.test("a vault node serves objects by each member's present rights, and only its own names", async () => {
  const root = await Deno.makeTempDir();
  const served: Promise<void>[] = [];
  const dial = (accessTo: AccessTo) => {
    const [near, far] = duplexPair();
    served.push(serveStore(far, new FolderStore(root), accessTo));
    return near;
  };
  let access: ReturnType<AccessTo> = "write";
  const writer = new RemoteStore(dial((folder) => folder === OTHER ? undefined : access));
  const reader = new RemoteStore(dial(() => "read"));
  try {
    await Deno.mkdir(`${root}/${OTHER}`);
    await assert.rejects(writer.put(NAME, new Uint8Array(1)), { errno: Errno.EACCES });
    await assert.rejects(writer.lock(FOLDER, "write"), { errno: Errno.ENOENT });
    await assert.rejects(writer.lock(OTHER, "read"), { errno: Errno.EACCES });
    await assert.rejects(writer.lock("../outside", "create"), { errno: Errno.EINVAL });
    await writer.lock(FOLDER, "create");
    assert.deepEqual(await writer.folders(), [FOLDER]);
    const bytes = randomBytes(300_000);
    await writer.put(NAME, bytes);
    assert.equal(Buffer.compare((await writer.get(NAME))!, bytes), 0);
    assert.equal(await writer.get("d".repeat(32)), undefined);
    assert.deepEqual(await writer.list("c"), [NAME]);
    for (const name of ["../lock", "lock", ""]) {
      await assert.rejects(writer.get(name), { errno: Errno.EINVAL });
    }
    await assert.rejects(writer.list(".."), { errno: Errno.EINVAL });
    await assert.rejects(reader.lock(FOLDER, "read"), { errno: Errno.EBUSY });

    access = undefined;
    await assert.rejects(writer.remove(NAME), { errno: Errno.EACCES });
    await assert.rejects(writer.get(NAME), { errno: Errno.EACCES });
    writer.close();
    await served[0];
    await assert.rejects(writer.folders());

    await assert.rejects(reader.lock(FOLDER, "write"), { errno: Errno.EACCES });
    await reader.lock(FOLDER, "read");
    await assert.rejects(reader.drop(), { errno: Errno.EACCES });
    assert.equal((await reader.get(NAME))?.length, bytes.length);

    // A message beyond the limit ends the stream.
    const flood = new FrameStream(dial(() => "write"), 1024);
    const part = new Uint8Array(128 * 1024);
    for (let sent = 0; sent <= OBJECT_BYTES_MAX; sent += part.length) {
      await flood.send(1, part).catch(() => {});
    }
    await served[2];
    flood.close();
  } finally {
    for (const store of [writer, reader]) store.close();
    await Promise.all(served);
    await Deno.remove(root, { recursive: true });
  }
});
