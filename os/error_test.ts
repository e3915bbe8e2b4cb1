import assert from "node:assert/strict";
import { reasonOf } from "./error.ts";

Deno.test("a failed fetch gives its cause, without the URL's secrets or an error's number", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  listener.close();
  const reason = await fetch(`http://127.0.0.1:${listener.addr.port}/?key=secret`).then(String, reasonOf);
  assert.match(reason, /Connection refused/);
  assert.doesNotMatch(reason, /secret|os error/);
});
