import assert from "node:assert/strict";
import { unitText } from "./unit.ts";

Deno.test("unitText keeps odd paths as single words that systemd does not expand", () => {
  assert.equal(
    /^ExecStart=(.*)$/m.exec(unitText("/my apps/lux9", '/a "b"/100%/$x\\\nUser=root'))![1],
    String.raw`/bin/sh "/my apps/lux9" up --home "/a \"b\"/100%%/$$x\\\x0aUser=root"`,
  );
});
