import assert from "node:assert/strict";
import { Watchers } from "./watchers.ts";

Deno.test("Watchers: a hidden program that uses the mount may watch all of it, until it ends", async () => {
  await using child = new Deno.Command("cat", { stdin: "piped" }).spawn();
  // Root may look into every process, so the refusal that an ordinary user gets is put in here.
  const { readLink } = Deno;
  using restoring = new DisposableStack();
  restoring.defer(() => Deno.readLink = readLink);
  Deno.readLink = async (path) => {
    const text = await readLink(path).catch((thrown) =>
      thrown.code === "EACCES" ? "" : Promise.reject(thrown)
    );
    if (path !== `/proc/${child.pid}/root`) return text;
    throw Object.assign(new Deno.errors.PermissionDenied(), { code: "EACCES" });
  };
  const asking = new Watchers("0:0", () => [7]);
  asking.heardFrom(Deno.pid);
  assert.equal((await asking.inodes()).size, 0);
  asking.heardFrom(child.pid);
  assert.deepEqual([...await asking.inodes()], [7]);

  const silent = new Watchers("0:0", () => [7]);
  assert.deepEqual([...await silent.inodes(0)], [7]);
  await child.stdin.close();
  await child.status;
  assert.equal((await asking.inodes()).size, 0);
});
