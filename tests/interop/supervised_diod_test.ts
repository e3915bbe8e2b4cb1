import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { O, Tree } from "../../9p/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { delegatedUname, machinePrincipals } from "../../node/users/mod.ts";
import { skipUnless } from "../support/skip.ts";

const DIOD = "/usr/sbin/diod";

Deno.test("Debian's diod runs under supervision", async ({ name }) => {
  if (!skipUnless(name, { isThere: () => existsSync(DIOD), reason: "diod is not installed" })) return;
  await using node = await hostingNode();
  const folder = await Deno.makeTempDir({ prefix: "lux9-diod-" });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  Deno.chmodSync(folder, 0o777);
  const owner = machinePrincipals().user(Deno.uid()!);
  const exec = [
    DIOD,
    "-f",
    "-n",
    "--allsquash",
    "--squashuser",
    owner,
    "-c",
    "/dev/null",
    "--rfdno",
    "0",
    "--wfdno",
    "1",
    "-e",
    folder,
  ];
  const { pid } = await node.order("add", "old", {
    exec,
    aname: folder,
    plainFiles: true,
    at: "/old",
    grants: { write: [folder], read: ["/etc/passwd", "/etc/group"] },
  });

  await using file = await node.client.create("/old/file", 0o644, O.RDWR);
  await file.write(0, new TextEncoder().encode("before "));
  Deno.kill(pid, "SIGKILL");
  await file.write(7, new TextEncoder().encode("after"));
  await file.fsync(false);
  assert.equal(Deno.readTextFileSync(`${folder}/file`), "before after");
  assert.equal((await node.status("old")).restarts, 1);

  const uname = delegatedUname({ user: "daemon" });
  await using daemon = await Tree.dial({ net: "unix", path: socketOf(node.home) }, { uname });
  await daemon.writeFile("/old/own", "x");
  assert.equal(Deno.statSync(`${folder}/own`).uid, Deno.uid());
});
