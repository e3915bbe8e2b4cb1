import assert from "node:assert/strict";
import { AT, c, OPEN } from "../../os/libc/mod.ts";
import { until } from "../../tests/support/slowness.ts";
import { closeApart } from "./last_close.ts";
import { path } from "./libc/cstring.ts";

Deno.test("batches close every descriptor that they get, and none in between", async () => {
  const file = await Deno.realPath(await Deno.makeTempFile());
  const isOpen = (fd: number) => Deno.readLink(`/proc/self/fd/${fd}`).then((to) => to === file, () => false);
  // The first count leaves a batch to the timer, and the second passes the bound.
  for (const count of [6, 100]) {
    const fds = Array.from({ length: count }, () => c.openat(AT.FDCWD, path(file), OPEN.CLOEXEC, 0));
    const kept = fds.filter((_, i) => i % 5 === 2);
    const given = fds.filter((fd) => !kept.includes(fd)).reverse();
    for (const fd of given) closeApart(fd, 8);
    await until("all are closed", async () => !(await Promise.all(given.map(isOpen))).includes(true));
    assert.ok((await Promise.all(kept.map(isOpen))).every(Boolean));
    for (const fd of kept) c.close(fd);
  }
  await Deno.remove(file);
});
