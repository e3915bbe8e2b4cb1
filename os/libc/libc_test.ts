import assert from "node:assert/strict";
import { Errno } from "../mod.ts";
import { c, connectUnix, duplicateSocket, endpointOf, errno, failure, peerOf, socketsAt } from "./mod.ts";
import { SYMBOLS } from "./symbols.ts";

Deno.test("c binds every function of the table, and binding leaves errno alone", () => {
  assert.equal(c.close(-1), -1);
  for (const name of Object.keys(SYMBOLS) as (keyof typeof c)[]) {
    const bound = c[name];
    assert.equal(errno(), Errno.EBADF, name);
    assert.equal(typeof bound, "type" in SYMBOLS[name] ? "object" : "function");
  }
  assert.equal(failure(Errno.EBADF, "Close").message, "Close: EBADF, Bad file descriptor");
});

Deno.test("importing libc needs no permission, and hasLibc tells that FFI is not allowed", async () => {
  const program = `console.log((await import(${JSON.stringify(import.meta.resolve("./mod.ts"))})).hasLibc())`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-read", "--no-config", `data:text/javascript,${encodeURIComponent(program)}`],
    env: { NO_COLOR: "1" },
  }).output();
  assert.equal(new TextDecoder().decode(stdout), "false\n");
});

Deno.test("a listener and its connection are told apart by their addresses", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
  using server = await listener.accept();
  const peers = [undefined, endpointOf(client.localAddr)];
  assert.deepEqual([...socketsAt(listener.addr)].map(peerOf).sort(), peers.toSorted());
  const copies = [duplicateSocket(listener.addr)!, duplicateSocket(server.localAddr, server.remoteAddr)!];
  assert.deepEqual(copies.map(peerOf), peers);
  assert.deepEqual(copies.map((fd) => c.close(fd)), [0, 0]);
  assert.equal(duplicateSocket(client.localAddr), undefined);
});

Deno.test("connectUnix gives a descriptor, or the errno negated", () => {
  const folder = Deno.makeTempDirSync();
  const path = `${folder}/socket`;
  assert.deepEqual([path, path.repeat(20)].map((one) => connectUnix(one)), [
    -Errno.ENOENT,
    -Errno.ENAMETOOLONG,
  ]);
  using _ = Deno.listen({ transport: "unix", path });
  assert.equal(c.close(connectUnix(path)), 0);
  Deno.removeSync(folder, { recursive: true });
});
