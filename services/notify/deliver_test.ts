import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { eventually } from "../../tests/support/slowness.ts";
import { Notifier } from "./notifier.ts";

Deno.test("Discord is asked to confirm a message, and a Retry-After is waited out", () =>
  inFolder(async (home) => {
    const posts: { search: string; atMs: number }[] = [];
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
      const count = posts.push({ search: new URL(url).search, atMs: performance.now() });
      return new Response("{}", count === 1 ? { status: 429, headers: { "retry-after": "3" } } : {});
    });
    const present = [{ id: "full", text: "The disk is full", isWarning: false }];
    const problems = () => Promise.resolve({ present, hasEnded: () => false });
    const url = `http://127.0.0.1:${server.addr.port}/hook?thread_id=7`;
    const notifier = new Notifier(
      { home, problems, nodeName: () => "nas", log() {} },
      { afterSeconds: 0, url, format: "discord" },
    );
    notifier.start();
    await eventually(() => posts.length === 2).finally(() => notifier.stop());
    assert.equal(posts[0].search, "?thread_id=7&wait=true");
    assert.ok(posts[1].atMs - posts[0].atMs >= 3000);
  }));
