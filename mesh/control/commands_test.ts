import assert from "node:assert/strict";
import type { RequestContext } from "../../9p/mod.ts";
import { joinedAt, twoMembers } from "../runtime/testing/members.ts";
import type { RunningMesh } from "../runtime/mod.ts";
import type { MeshVolumes } from "../replication/shares/mod.ts";
import { runCommand } from "./commands.ts";
import { ControlLine } from "./control_line.ts";
import { openInvitations } from "./status.ts";

Deno.test("runCommand: an invitation with a wrong option does not remove the member that it would replace", async () => {
  const [kept] = twoMembers();
  const volumes = { countsOf: () => [], checkInvitation() {} } as unknown as MeshVolumes;
  const invite = (uses: string) => {
    const line = new ControlLine(`invite ${"ab".repeat(32)} expires=4000000000 uses=${uses} replaces=beta`);
    return runCommand(line, { kept } as RunningMesh, volumes, {} as RequestContext);
  };
  await assert.rejects(invite("many"), /uses is "many"/);
  assert.deepEqual(kept.members.map(({ name }) => name), ["alpha", "beta"]);
  await invite("1");
  assert.deepEqual(kept.members.map(({ name }) => name), ["alpha"]);
});

Deno.test("runCommand: a revocation cancels the open invitations, except the one that replaces the node", async () => {
  const [kept] = twoMembers();
  joinedAt(kept, "gamma");
  const volumes = { countsOf: () => [], checkInvitation() {} } as unknown as MeshVolumes;
  const run = (line: string) =>
    runCommand(new ControlLine(line), { kept } as RunningMesh, volumes, {} as RequestContext);
  const invite = (byte: string, more = "") =>
    run(`invite ${byte.repeat(32)} expires=4000000000 uses=1 ${more}`);
  const open = () => openInvitations(kept.membership).map(({ key }) => key.slice(0, 2));
  await invite("aa");
  await invite("bb", "replaces=beta");
  assert.deepEqual(open(), ["bb"]);
  await run("revoke gamma");
  assert.deepEqual(open(), []);
});

Deno.test("runCommand: the replacement of a reader is a reader, unless the line names a role", async () => {
  const [kept] = twoMembers();
  joinedAt(kept, "gamma", "reader");
  const volumes = { countsOf: () => [], checkInvitation() {} } as unknown as MeshVolumes;
  for (const [byte, word] of [["aa", ""], ["bb", "role=member"]]) {
    const line = new ControlLine(
      `invite ${byte.repeat(32)} expires=4000000000 uses=1 replaces=gamma ${word}`,
    );
    await runCommand(line, { kept } as RunningMesh, volumes, {} as RequestContext);
  }
  assert.deepEqual(openInvitations(kept.membership).map(({ role }) => role), ["reader", "member"]);
});
