import assert from "node:assert/strict";
import { Errno, errnoOf, type FileServer, O, S } from "../../9p/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { openedOnDemand } from "./opened_on_demand.ts";

Deno.test("a server that is opened on demand refuses the requests that it has no method for", async () => {
  const files = ctl({ status: { text: () => "" } }, { uid: "none", gid: "none" });
  const server = openedOnDemand(() => Promise.resolve(files as FileServer<object>), { path: 1 }) as Required<
    FileServer<object>
  >;
  const user = { name: "none", groups: new Set<string>(), standing: "none" } as const;
  const call = { user, signal: new AbortController().signal };
  const root = await server.attach("", call);
  const file = await server.walk(root, "status", call);
  const what = { mode: S.IFREG | 0o644, uid: "none" };
  for (
    const [act, errno] of [
      [() => server.create(root, "status", what, O.WRONLY, call), Errno.EROFS],
      [() => server.make(root, "new", what, call), Errno.EROFS],
      [() => server.remove(file, call), Errno.EROFS],
      [() => server.rename(file, root, "new", false, call), Errno.EROFS],
      [() => server.link(file, root, "new", call), Errno.EOPNOTSUPP],
      [() => server.readlink(file, call), Errno.EINVAL],
    ] as const
  ) assert.throws(act, (thrown) => errnoOf(thrown) === errno);
  assert.deepEqual(await server.listxattr(file, call), []);
  assert.ok(await server.statfs(root, call));
});
