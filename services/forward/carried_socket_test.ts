import assert from "node:assert/strict";
import { duplicateSocket } from "../../os/libc/mod.ts";
import { CarriedSocket } from "./carried_socket.ts";
import { TUNNEL } from "./tunnel.ts";

Deno.test("CarriedSocket writes the tunnel's bytes to its TCP socket, passes on their end, and resets it", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  for (const isReset of [false, true]) {
    using client = await Deno.connect({ hostname: "127.0.0.1", port: listener.addr.port });
    using accepted = await listener.accept();
    const tunnel = { ends: new Map(), spareBytes: 0, send() {} };
    const fd = duplicateSocket(accepted.localAddr, accepted.remoteAddr);
    const carried = new CarriedSocket(tunnel, 1, fd, () => 0, () => {});
    const into = new Uint8Array(8);
    carried.takeData(Uint8Array.of(1, 2, 3));
    assert.equal(carried.bytesOut, 3);
    assert.deepEqual(into.subarray(0, await client.read(into)), Uint8Array.of(1, 2, 3));
    if (isReset) {
      carried.reset();
      await assert.rejects(client.read(into), Deno.errors.ConnectionReset);
    } else {
      carried.takeFrame(TUNNEL.end, 0);
      assert.equal(await client.read(into), null);
      carried.takeFrame(TUNNEL.delivered, 0);
    }
    assert.equal(tunnel.ends.size, 0);
  }
});
