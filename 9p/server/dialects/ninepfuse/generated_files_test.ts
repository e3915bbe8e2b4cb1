import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { MAX_READ_SUFFIX } from "../../../address.ts";
import { Tree } from "../../../client/mod.ts";
import { served } from "../../../client/testing/served.ts";
import { O, type Qid, Qt, S } from "../../../qid.ts";
import { type FileServer, plainAttr } from "../../file_server.ts";

const ROOT: Qid = { type: Qt.DIR, version: 1, path: 1 };
const FILE: Qid = { type: Qt.FILE, version: 0, path: 2 };

/** The lengths that 9pfuse is told before, during and after an open, of a file that has `bytes` but claims none. */
async function lengthsOf(
  reads: string,
  bytes: number | NineError,
  flags: number = O.RDONLY,
): Promise<number[]> {
  let readCount = 0;
  const server: FileServer<Qid> = {
    attach: () => ROOT,
    qid: (node) => node,
    name: () => "file",
    parent: () => ROOT,
    walk: () => FILE,
    getattr: (node) => plainAttr(node, (node === ROOT ? S.IFDIR : S.IFREG) | 0o666, "none", "none"),
    getxattr: () => new TextEncoder().encode(reads),
    read(_node, _handle, offset, into) {
      readCount++;
      if (bytes instanceof NineError) throw bytes;
      return Math.max(0, Math.min(into.length, bytes - offset));
    },
  };
  await using node = await served(server);
  await using tree = await Tree.dial(node.address, {
    dialects: ["9P2000"],
    msize: 8192,
    aname: MAX_READ_SUFFIX,
  });
  await using inode = await tree.walk("/file");
  async function length(): Promise<number> {
    const before = readCount;
    const { size } = await inode.getattr();
    assert.equal(readCount, before, "a stat reads nothing");
    return size;
  }
  const lengths = [await length()];
  const file = await (await inode.clone()).open(flags);
  if (reads !== "finite" || flags !== O.RDONLY) assert.equal(readCount, 0, "the open reads nothing");
  lengths.push(await length());
  await file.close();
  return [...lengths, await length()];
}

Deno.test("a generated file has its true length while it is open for reading", async () => {
  for (const bytes of [0, 6, 65_535, 65_536, 65_537, 3_000_001, 2 ** 40]) {
    assert.deepEqual(await lengthsOf("finite", bytes), [0, bytes, 0]);
  }
});

Deno.test("a generated file that fails has one byte, so that its reader gets the error", async () => {
  assert.deepEqual(await lengthsOf("finite", new NineError("EIO", "It is broken")), [0, 1, 0]);
});

Deno.test("streams, queues and files that are open for writing are not measured", async () => {
  for (const reads of ["stream", "waiting", "queue", "endless-queue"]) {
    assert.deepEqual(await lengthsOf(reads, 6), [0, 0, 0]);
  }
  assert.deepEqual(await lengthsOf("finite", 6, O.RDWR), [0, 0, 0]);
});
