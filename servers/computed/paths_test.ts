import assert from "node:assert/strict";
import { O, plainAttr, Qt, S } from "../../9p/mod.ts";
import { UNKNOWN } from "./computed.ts";
import { paths, type PathsOptions } from "./paths.ts";

Deno.test("a view refuses an append at its unknown length, and takes other writes", async () => {
  const qid = ({ type = Qt.FILE }: { type?: number }) => ({ type, version: 1, path: 1 });
  const source = {};
  let stat = UNKNOWN;
  const server = paths({
    files: { qid, walk: () => source, getattr: () => plainAttr(qid(source), S.IFREG | 0o644, "ann", "ann") },
    root: () => ({ type: Qt.DIR }),
    check() {},
    isBeyond: () => false,
    isWritable: () => true,
    make: () => ({ resolve: () => ({ type: "file", look: () => stat }) }),
    edit: (_place: unknown, flags: number) => ({
      look: () => ({ size: flags & O.TRUNC ? 0 : 5 }),
      write: () => 1,
    }),
  } as unknown as PathsOptions);
  const call = { user: { name: "ann" }, session: {} } as never;
  const view = await server.walk(
    await server.walk(await server.attach("", call), "gunzip", call),
    "a.gz",
    call,
  );
  async function write(flags: number) {
    await server.getattr(view, undefined, call);
    return await server.write!(
      view,
      await server.open!(view, O.WRONLY | flags, call),
      0,
      Uint8Array.of(1),
      call,
    );
  }
  await assert.rejects(write(0), /length was unknown/);
  assert.deepEqual([await write(O.APPEND), await write(O.TRUNC)], [1, 1]);
  stat = { ...UNKNOWN, size: 5, version: 1 };
  assert.equal(await write(0), 1);
});
