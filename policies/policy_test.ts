import assert from "node:assert/strict";
import { Policy } from "./policy.ts";

Deno.test("a name is judged by its own directory, whichever name was asked about before", () => {
  const denial = { effect: "deny", actions: ["read"], who: ["everyone"], except: [], paths: ["/secret/x"] };
  const policy = new Policy([denial]);
  const asked = ["public/x", "secret/x", "secret/x", "secret/y", "secret/x", "public/x"];
  for (const path of asked) {
    const [dir, name] = path.split("/");
    assert.deepEqual(policy.below(policy.at([[dir]]), name).rules, path === "secret/x" ? [denial] : [], path);
  }
});
