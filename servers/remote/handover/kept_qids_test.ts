import assert from "node:assert/strict";
import { KeptQids } from "./kept_qids.ts";

Deno.test("open files keep their numbers across a new version of the server, and no other file takes one", async () => {
  const kept = new KeptQids();
  const paths = [1, 2, 3, 4, 5, 6];
  const qid = (path) => ({ type: 0, version: 7, path });
  const server = kept.showIn({
    qid,
    getattr: (path) => ({ qid: qid(path) }),
    list: () => paths.map((path) => ({ qid: qid(path), attr: { qid: qid(path) } })),
  });
  kept.keep([[1, 2], [2, 1], [3, 3], [4, 5]]);
  const shown = paths.map((path) => server.qid(path));
  assert.deepEqual(shown.toSpliced(4, 1), [2, 1, 3, 5, 6].map(qid));
  assert.equal(new Set(shown.map(({ path }) => path)).size, paths.length);
  assert.deepEqual(await server.list(), shown.map((qid) => ({ qid, attr: { qid } })));
  for (const [i, path] of paths.entries()) assert.deepEqual(await server.getattr(path), { qid: shown[i] });
  const withoutAttributes = kept.showIn({ list: () => [{ qid: qid(4) }] });
  assert.deepEqual(await withoutAttributes.list(), [{ qid: qid(5) }]);
});
