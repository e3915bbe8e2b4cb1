import assert from "node:assert/strict";
import { urlPath } from "../../faces/http/mod.ts";
import type { HttpRig } from "../http/rig.ts";
import { ok } from "../support/lux9_command.ts";
import type { Lab } from "./lab.ts";

/** Without a second node, the first stands for both. */
export function labOf(chromium: string, first: HttpRig, second: HttpRig = first): Lab {
  return {
    url: `http://localhost:${first.port}`,
    chromium,
    signInUrl: () => first.signInUrl(),
    newToken: (scope, user) => first.newToken({ user, scopes: [scope] }),
    async revokeScopedTokens() {
      for (const { id, kind, scopes } of first.tokens.list()) {
        if (scopes && kind === "token") await first.tokens.revoke(id);
      }
    },
    async put(path, body, on, modified) {
      const time = modified ? `&modified=${modified.toISOString()}` : "";
      const response = await (on ? second : first).fetch(
        `/api/v1/files${urlPath(path)}?parents=true${time}`,
        {
          method: "PUT",
          body,
        },
      );
      assert.ok(response.ok, await response.text());
    },
    async read(path, on) {
      const response = await (on ? second : first).fetch(`/api/v1/files${urlPath(path)}`);
      const text = await response.text();
      return response.ok ? text : undefined;
    },
    lux9: (...words) => ok(...words, "--home", first.node.home),
    second: (...words) => ok(...words, "--home", second.node.home),
    stop: () => first.node.stop("SIGKILL"),
    start: () => first.restart(),
    signal: (name) => Deno.kill(first.node.pid, name),
  };
}
