import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { Engine, type FileServer, O, Principals, Service, Tree, UPTIME_XATTR } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { mem } from "../mem/mod.ts";
import { remote } from "./mod.ts";

const OWNER = { name: "owner", groups: new Set<string>(), standing: "owner" } as const;

/** A client of files whose server is replaced at each `replace`. Their machine has been up for `uptimeSec`. */
async function replaceable(uptimeSec: number) {
  const stack = new AsyncDisposableStack();
  const stored = mem() as FileServer;
  const files: FileServer = {
    ...stored,
    getxattr: (node, name, call) =>
      name === UPTIME_XATTR ? new TextEncoder().encode(`${uptimeSec}`) : stored.getxattr!(node, name, call),
  };
  let service = new Service(new Engine(files, { principals: new Principals() }));
  stack.defer(() => service.stop());
  const through = stack.use(remote(() => {
    const [near, far] = duplexPair();
    service.serve(far, { address: "test", identify: () => OWNER, strict: false });
    return Promise.resolve(near);
  }, { asksForFarewell: true }));
  const here = stack.use(await Tree.dial(stack.use(await served(through.server)).address));
  return Object.assign(stack, {
    here,
    async replace() {
      await service.stop({ hasSuccessor: true });
      service = new Service(new Engine(files, { principals: new Principals() }));
    },
  });
}

Deno.test("appends through a farewell are made once, none fails, and fsync succeeds", async () => {
  await using both = await replaceable(1000);
  await using file = await both.here.create("/log", 0o644, O.WRONLY | O.APPEND);
  let text = "";
  let isDone = false;
  const appending = (async () => {
    for (let count = 0; !isDone; count++) {
      await file.write(0, new TextEncoder().encode(`${count}\n`));
      text += `${count}\n`;
    }
  })();
  for (let round = 0; round < 5; round++) {
    await file.getattr();
    await Promise.race([both.replace(), appending]);
  }
  isDone = true;
  await appending;
  await file.fsync();
  assert.equal(await both.here.readText("/log"), text);
});

Deno.test("fsync fails after a farewell if the server's machine has started since the write", async () => {
  await using both = await replaceable(1);
  await using file = await both.here.create("/file", 0o644, O.WRONLY);
  await file.write(0, new Uint8Array(3));
  await both.replace();
  await assert.rejects(file.fsync(), { errno: 5 });
});
