import assert from "node:assert/strict";
import { Errno, errorKindOf } from "../../../os/mod.ts";
import { failureOf, replyOf } from "./replies.ts";

Deno.test("a cap on downloads is not a full bucket", () => {
  const failure = (message: string, route = "") =>
    failureOf(
      replyOf(
        new Response(null, { status: 403 }),
        new TextEncoder().encode(`<Error><Code>AccessDenied</Code><Message>${message}</Message></Error>`),
        route,
      ),
      { endpoint: "https://s3.example.org", keys: { id: "ID", secret: "SECRET" } } as never,
    );
  assert.equal(failure("storage cap exceeded").errno, Errno.ENOSPC);
  assert.equal(errorKindOf(failure("storage cap exceeded")), "bucket-full");
  const proxied = failure("storage cap exceeded", ", through the proxy egress.example.org");
  assert.equal(errorKindOf(proxied), "bucket-full");
  const { errno, message } = failure("download bandwidth or transaction (Class B) cap exceeded");
  assert.equal(errno, Errno.EACCES);
  assert.match(message, /cap on downloads.*Class B/);
});
