import assert from "node:assert/strict";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { withheldText } from "./withheld_volumes.ts";

Deno.test("a member is told which volumes a vault node hides from it", () => {
  const mesh = {
    role: "member",
    members: [{ name: "attic", role: "vault" }],
    volumes: [{ name: "photos", access: "write" }, { name: "diary" }],
  } as unknown as MeshStatus;
  assert.match(withheldText(mesh, "attic") ?? "", /backups of diary, run/);
  assert.match(withheldText(mesh, "attic", "diary") ?? "", /backups of diary, run/);
  assert.equal(withheldText(mesh, "attic", "photos"), undefined);
  assert.equal(withheldText(mesh, "./attic"), undefined);
  assert.equal(withheldText({ ...mesh, role: "admin" }, "attic"), undefined);
  assert.equal(withheldText({}, "attic"), undefined);
});
