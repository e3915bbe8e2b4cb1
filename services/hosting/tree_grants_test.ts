import assert from "node:assert/strict";
import type { Config } from "../../node/config/mod.ts";
import { grantRules } from "./tree_grants.ts";

Deno.test("grantRules: a server borrows what it may write, and only with a grant of /borrows", () => {
  const borrowed = (...tree: { path: string; write: boolean }[]) =>
    grantRules({ servers: { s: { grants: { tree } } } } as unknown as Config)
      .flatMap(({ actions, paths }) => actions.includes("borrow") ? paths : []);
  const files = [{ path: "/data/db", write: true }, { path: "/data/notes", write: false }];
  assert.deepEqual(borrowed(...files), []);
  assert.deepEqual(borrowed(...files, { path: "/borrows", write: true }), ["/data/db", "/borrows"]);
});
