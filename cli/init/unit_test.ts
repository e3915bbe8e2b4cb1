import assert from "node:assert/strict";
import { unitText } from "./unit.ts";

Deno.test("unitText keeps odd paths as single words that systemd does not expand", () => {
  assert.equal(
    /^ExecStart=(.*)$/m.exec(unitText("/my apps/lux9", '/a "b"/100%/$x\\\nUser=root'))![1],
    String.raw`/bin/sh "/my apps/lux9" up --home "/a \"b\"/100%%/$$x\\\x0aUser=root"`,
  );
});

Deno.test("a unit has the shell's PATH, keeps that of an earlier shell, and names no version's folder", () => {
  const first = unitText("/opt/lux9", "/h", 'Environment="PATH=/100%% mine"');
  assert.ok(
    first.includes(`"PATH=${Deno.env.get("PATH")!.split(":")[0]}:`) && first.includes(":/100%% mine"),
  );
  assert.equal(unitText("/h/versions/1.0.0/lux9", "/h", first), first);
  assert.match(unitText("/h/versions/1.0.0/lux9", "/h"), /=\/h\/versions\/current\/lux9 up/);
});
