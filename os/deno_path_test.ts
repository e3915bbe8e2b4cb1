import assert from "node:assert/strict";
import { denoPath } from "./deno_path.ts";

Deno.test("a replaced Deno asks for a restart", () => {
  const { execPath } = Deno;
  assert.equal(denoPath(), execPath());
  // Linux names a replaced program in this way.
  Deno.execPath = () => `${execPath()} (deleted)`;
  try {
    assert.throws(denoPath, { code: "EIO", message: /Restart the node/ });
  } finally {
    Deno.execPath = execPath;
  }
});
