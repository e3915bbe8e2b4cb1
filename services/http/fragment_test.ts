import assert from "node:assert/strict";
import { beginsWithFragment } from "./fragment.ts";

Deno.test("a change whose target has a # is found before hyper cuts it short, and no byte is consumed", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const rows = [
    ["DELETE /a/#b HTTP/1.1\r\n", true],
    ["PUT /a# HTTP/1.1\r\n", true],
    ["PROPPATCH /a#b HTTP/1.1\r\n", true],
    ["DELETE /a/%23b HTTP/1.1\r\nX: #\r\n", false],
    ...["GET", "HEAD", "OPTIONS", "PROPFIND"].map((method) => [`${method} /a#b HTTP/1.1\r\n`, false]),
  ];
  for (const [request, expected] of rows) {
    using client = await Deno.connect(listener.addr);
    await client.write(new TextEncoder().encode(`-${request}`));
    using conn = await listener.accept();
    // The first byte shows that the packet has arrived.
    await conn.read(new Uint8Array(1));
    assert.equal(beginsWithFragment(conn), expected, request);
    assert.equal(await conn.read(new Uint8Array(100)), request.length);
  }
});
