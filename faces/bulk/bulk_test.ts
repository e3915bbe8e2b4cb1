import assert from "node:assert/strict";
import { Errno, errnoOf, S } from "../../9p/mod.ts";
import { liveNode } from "../../node/services/_live_node.ts";
import { type Bulk, CONTENT_BYTES_MAX, type Listed, openBulk } from "./mod.ts";

const bytesOf = (text: string) => new TextEncoder().encode(text);
const file = (text: string, mode = 0o644) => ({ mode: S.IFREG | mode, bytes: bytesOf(text) });
const DIRECTORY = { mode: S.IFDIR | 0o755 };

function refused(promise: Promise<unknown>, code: keyof typeof Errno): Promise<void> {
  return assert.rejects(promise, (thrown) => errnoOf(thrown) === Errno[code]);
}

async function listed(bulk: Bulk, path: string): Promise<Listed[]> {
  return (await Array.fromAsync(bulk.list(path, { contents: true, xattrs: true }))).flat();
}

Deno.test("a bulk stream on a volume", async (t) => {
  await using node = await liveNode("mounts:\n  - { at: /v, volume: v }\n");
  await using dir = await node.client.walk("/v");
  await using bulk = (await openBulk(dir))!;
  assert(bulk.isImmediate);

  await t.step("keeps contents, modes, times, links and attributes", async () => {
    const mtime = { sec: -5, nsec: 123 };
    const xattrs = new Map([["user.a", bytesOf("b")]]);
    await Promise.all([
      bulk.put("d", DIRECTORY),
      bulk.put("d/größe", { ...file("one", 0o400), mtime, xattrs }),
      bulk.put("d/link", { mode: S.IFLNK | 0o777, target: "..", mtime }),
      bulk.put("d/empty", file("")),
    ]);
    await node.client.writeFile("/v/d/large", new Uint8Array(CONTENT_BYTES_MAX + 1).fill(1));
    const found = new Map((await listed(bulk, "d")).map((one) => [one.path, one.failure ? undefined : one]));
    assert.deepEqual([...found.keys()], ["d", "d/größe", "d/link", "d/empty", "d/large"]);
    assert.partialDeepStrictEqual(found.get("d/größe"), { ...file("one", 0o400), mtime, xattrs, size: 3 });
    assert.partialDeepStrictEqual(found.get("d/link"), { target: "..", mtime });
    assert.equal(found.get("d/empty")!.bytes!.byteLength, 0);
    assert.equal(found.get("d/large")!.bytes, undefined);
  });

  await t.step("changes a file only if it is as expected", async () => {
    const first = await bulk.put("f", file("a longer text"), "absent");
    await refused(bulk.put("f", file("two"), "absent"), "EEXIST");
    const second = await bulk.put("f", file("two"), first);
    assert.equal(second.id, first.id);
    await refused(bulk.put("f", file("three"), first), "ESTALE");
    await refused(bulk.remove("f", first), "ESTALE");
    await refused(bulk.change("f", { mode: 0o600 }, first), "ESTALE");
    await refused(bulk.rename("d/empty", "f", first), "ESTALE");
    await refused(bulk.rename("d/empty", "f", "absent"), "EEXIST");
    await refused(bulk.put("f", DIRECTORY), "EEXIST");
    assert.equal(await node.read("/v/f"), "two");
    await bulk.sync();
    assert.equal((await bulk.rename("f", "d/g", "absent")).id, first.id);
    await bulk.remove("d/g", second);
    await refused(bulk.get("d/g"), "ENOENT");
  });

  await t.step("never leaves its directory", async () => {
    for (const path of ["../x", "d/../../x", "/x", "d//x", "d/./x", "x\0"]) {
      await refused(bulk.put(path, file("")), "EINVAL");
      await refused(bulk.rename("d/empty", path), "EINVAL");
    }
    await refused(bulk.put("d/link/x", file("")), "ENOTDIR");
    await refused(bulk.removeTree("d/link"), "ENOTDIR");
    await refused(bulk.removeTree(""), "EINVAL");
    await refused(bulk.put("device", { mode: S.IFCHR | 0o666 }), "EINVAL");
    await refused(bulk.put("x", { ...file(""), bytes: new Uint8Array(CONTENT_BYTES_MAX + 1) }), "EFBIG");
  });

  await t.step("carries many frames each way, and removes a tree by one request", async () => {
    const puts = [bulk.put("many", DIRECTORY), bulk.put("many/sub", DIRECTORY)];
    const textOf = (path: string) => path.repeat(2000);
    for (let i = 0; i < 100; i++) {
      puts.push(bulk.put(`many/sub/${i}`, file(textOf(`many/sub/${i}`)), "absent"));
      await bulk.room();
    }
    await Promise.all(puts);
    const files = (await listed(bulk, "many")).slice(2);
    assert.equal(files.length, 100);
    for (const one of files) {
      assert.equal(!one.failure && new TextDecoder().decode(one.bytes), textOf(one.path));
    }
    assert(await bulk.removeTree("many"));
    await refused(node.client.stat("/v/many"), "ENOENT");
  });

  await t.step("ends at a malformed request, and the connection goes on", async () => {
    for (const frame of [[255, 255, 255, 255], [3, 0, 0, 0, 99, 0, 0], [4, 0, 0, 0, 1, 1, 0, 120]]) {
      await using other = (await openBulk(dir))!;
      await other.stream.write(0, new Uint8Array(frame));
      assert.equal((await other.stream.readBytes(0, 100)).byteLength, 0);
    }
    await refused(bulk.get("x"), "ENOENT");
  });
});
