import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { MAX_READ_SUFFIX } from "../../../address.ts";
import { served } from "../../../client/testing/served.ts";
import { Tree } from "../../../client/mod.ts";
import { O, Qt, S } from "../../../qid.ts";
import { MESSAGES_XATTR, READS_XATTR } from "../../../xattrs.ts";
import { type FileServer, plainAttr } from "../../file_server.ts";

const PIECE_BYTES = 4096;
/** The reads that found no bytes ready. */
let waits = 0;

/** A root that is one file, which has its bytes ready in pieces of these sizes. A read beyond them would wait. */
function stream(attributes: Record<string, string>, sizes: number[]): FileServer<object> {
  const qid = { type: Qt.FILE, version: 0, path: 1 };
  return {
    attach: () => qid,
    qid: () => qid,
    name: () => "/",
    parent: () => qid,
    walk: () => qid,
    getattr: () => plainAttr(qid, S.IFREG | 0o444, "none", "none"),
    getxattr(_node, name) {
      if (!(name in attributes)) throw new NineError("ENODATA", `No ${name}`);
      return new TextEncoder().encode(attributes[name]);
    },
    read(_node, _handle, _offset, into) {
      if (sizes.length === 0) waits++;
      const count = Math.min(into.length, sizes[0] ?? 0);
      if ((sizes[0] -= count) === 0) sizes.shift();
      return count;
    },
  };
}

/** The results of `calls` read(2) calls with a large buffer, as fuse_direct_io in Linux's fs/fuse/file.c makes them. */
async function readsOf(server: FileServer<object>, calls: number): Promise<number[]> {
  await using node = await served(server);
  await using tree = await Tree.dial(node.address, {
    dialects: ["9P2000"],
    msize: 8192,
    aname: MAX_READ_SUFFIX,
  });
  await using file = await (await tree.root.clone()).open(O.RDONLY);
  const results: number[] = [];
  for (let offset = 0; results.length < calls;) {
    const start = offset;
    for (let count = PIECE_BYTES; count === PIECE_BYTES; offset += count) {
      count = await file.readBytes(offset, PIECE_BYTES).then(({ length }) => length, () => 0);
    }
    results.push(offset - start);
  }
  return results;
}

Deno.test("with max_read, a datagram of a whole piece arrives alone", async () => {
  const datagrams = stream({ [READS_XATTR]: "stream", [MESSAGES_XATTR]: "" }, [4096, 10, 4096]);
  assert.deepEqual([await readsOf(datagrams, 3), waits], [[4096, 10, 4096], 0]);
});

Deno.test("with max_read, a stream that fills a piece does not wait for more", async () => {
  const kinds: Record<string, string>[] = [{ [READS_XATTR]: "stream" }, { [READS_XATTR]: "waiting" }, {}];
  for (const attributes of kinds) {
    assert.deepEqual([await readsOf(stream(attributes, [4096]), 2), waits], [[4095, 1], 0]);
  }
});

Deno.test("with max_read, a generated file is read whole", async () => {
  assert.deepEqual(await readsOf(stream({ [READS_XATTR]: "finite" }, [10_000]), 1), [10_000]);
});
