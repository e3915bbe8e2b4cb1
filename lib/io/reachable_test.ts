import assert from "node:assert/strict";
import { reachableSite } from "./reachable.ts";

Deno.test("reachableSite prefers a name, then an address, and never takes loopback", () => {
  const local = ["http://localhost:1", "https://127.0.0.1:2", "https://[::1]:3"];
  const site = (...urls: string[]) => reachableSite([...local, ...urls], () => "10.0.0.7");
  assert.equal(site(), undefined);
  assert.equal(site("https://0.0.0.0:4"), "https://10.0.0.7:4");
  assert.equal(site("https://[::]:4"), "https://10.0.0.7:4");
  assert.equal(site("https://10.0.0.8:4", "https://example.org/files"), "https://example.org/files");
  assert.equal(reachableSite(["https://0.0.0.0:4"], () => undefined), undefined);
});
