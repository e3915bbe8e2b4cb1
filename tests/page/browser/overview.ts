/** The overview, its orders for a synced folder, and the drawing of the mesh. */
import assert from "node:assert/strict";
import { existsSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { until } from "../../support/slowness.ts";
import type { Person } from "./person.ts";

export async function overview(me: Person): Promise<void> {
  const { page, lab } = me;
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const folder = `${scratch.path}/plans`;
  Deno.mkdirSync(`${folder}/old`, { recursive: true });
  for (let i = 0; i < 20; i++) Deno.writeTextFileSync(`${folder}/old/${i}`, `${i}`);
  await lab.lux9("folder", "add", folder, "/data/plans");
  await lab.lux9("mesh", "init", "home", "--name", "desk");
  await lab.lux9("share", "data");
  await lab.second("join", /lux9a\w+/.exec(await lab.lux9("invite"))![0], "--name", "laptop");
  await lab.second("subscribe", "data");
  await lab.lux9("vault", "add", "data", `${scratch.path}/usb`);
  assert.match(
    await lab.lux9("status", "--wait", "--check"),
    /^All is in sync and backed up\b.*laptop: data is in sync/s,
  );
  await page.goto(lab.url);
  await me.sees("All is in sync and backed up");
  const vaults = me.find("region", "Vaults");
  await vaults.getByText("same disk", { exact: true }).waitFor();
  assert.equal(await vaults.getByText("fine", { exact: true }).count(), 0);
  await me.sees(/^lux9 vault add data DIR --home \S+ # DIR/);
  await me.check("overview");

  async function refused(order: object): Promise<void> {
    const status = await page.evaluate(
      async (body) =>
        (await fetch("/api/v1/overview/folder", {
          method: "POST",
          headers: { "Content-Type": "application/json" },
          body,
        })).status,
      JSON.stringify({ folder, ...order }),
    );
    assert.equal(status, 400);
  }
  await refused({ action: "add" });
  await refused({ action: "confirm", held: 20 });
  for (const token of [await lab.newToken("/:write"), await lab.newToken("/:write", "nobody")]) {
    const headers = { Authorization: `Bearer ${token}`, "Content-Type": "application/json" };
    for (
      const [route, body] of [
        ["overview"],
        ["mesh/routes"],
        ["mesh/verdicts"],
        ["overview/dismiss", '{"name": "kv"}'],
        ["overview/folder", JSON.stringify({ folder, action: "pause" })],
      ]
    ) {
      const response = await fetch(`${lab.url}/api/v1/${route}`, {
        method: body ? "POST" : "GET",
        headers,
        body,
      });
      assert.equal(response.status, 403, `${route}: ${await response.text()}`);
    }
  }

  await me.press(`Pause ${folder}`);
  await me.sees(/needs? attention/);
  await me.goTo("Advice");
  await me.find("heading", `Folder ${folder}: paused`).waitFor();
  await me.find("heading", /has no backup on another disk/).waitFor();
  await me.sees(/^lux9 folder resume \S+ --home \S+$/);
  await me.follow("Overview");
  for (const flag of ["--check", "--wait"]) await assert.rejects(lab.lux9("status", flag));
  Deno.removeSync(`${folder}/old`, { recursive: true });
  await me.press(`Resume ${folder}`);
  await me.sees("holds the deletion of 20 files");
  await me.check("held");
  await refused({ action: "confirm", held: 19 });
  await me.press(`Decide ${folder}`);
  await me.press(me.size === "phone" ? "Delete them" : "Bring them back");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await lab.lux9("status", "--wait");
  assert.equal(await lab.read("/data/plans/old/7", "second"), me.size === "phone" ? undefined : "7");
  assert.equal(existsSync(`${folder}/old/7`), me.size !== "phone");

  await lab.put("/data/plans/lost.txt", "found");
  await lab.lux9("status", "--wait");
  await lab.second("rm", "/data/plans/lost.txt");
  await until("the file is gone", () => !existsSync(`${folder}/lost.txt`));
  await me.follow(`Restore in ${folder}`);
  await me.sees("laptop", page.locator(".past-row", { hasText: "lost.txt" }));
  await me.press("Restore lost.txt");
  await me.press("Restore");
  await me.sees("Restored lost.txt");
  assert.ok(existsSync(`${folder}/lost.txt`));

  await lab.lux9("folder", "rm", folder);
  await lab.lux9("rm", "/data/plans/lost.txt");
  await lab.lux9("folder", "add", folder, "/data/plans");
  await me.follow("Overview");
  await me.sees("deleted or moved away in the volume are not sent: lost.txt");
  await me.press(`Decide ${folder}`);
  await me.press(me.size === "phone" ? "Delete them here" : "Bring them back");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await lab.lux9("status", "--wait");
  assert.equal(await lab.read("/data/plans/lost.txt", "second"), me.size === "phone" ? undefined : "found");
  assert.equal(existsSync(`${folder}/lost.txt`), me.size !== "phone");

  await me.goTo("Mesh");
  await me.find("img", "Routes. desk to laptop: direct").waitFor();
  assert.deepEqual(JSON.parse(await lab.lux9("cat", "/routes.json")).nodes, [{
    name: "laptop",
    routes: [{ to: "desk", way: "direct" }],
  }]);
  await me.check("routes");
  await me.follow("Overview");
  await lab.lux9("status", "--wait");
  await lab.second("mesh", "pause");
  await me.sees("Not seen since");
  assert.match(await lab.lux9("status", "--check"), /^All is sent and backed up\b.*had all changes/s);
  await lab.put("/data/late.txt", "late");
  await lab.lux9("vault", "sync", "data");
  await me.sees(/^away; data may lack/);
  const waiting = lab.lux9("status", "--wait", "--check");
  await assert.rejects(lab.lux9("status", "--check"));
  await Promise.all([waiting, lab.second("mesh", "resume")]);
  assert.equal(await lab.read("/data/late.txt", "second"), "late");
  await lab.stop();
  await me.sees(/^Unknown: /);
}

export async function verdictsAndRevocation(me: Person): Promise<void> {
  const { page, lab } = me;
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const folder = `${scratch.path}/<img src=x>`;
  Deno.mkdirSync(folder);
  await lab.lux9("mesh", "init", "home", "--name", "desk");
  await lab.second("join", /lux9a\w+/.exec(await lab.lux9("invite"))![0], "--name", "laptop");
  await lab.second("folder", "add", folder, "/data/marked");
  await lab.second("folder", "pause", folder);
  await me.goTo("Mesh");
  const laptop = me.find("region", "laptop");
  await me.sees(`folder ${folder}: paused`, laptop);
  await me.sees("needs attention", laptop);
  await me.sees(/^Version \d.* reported \d+ seconds? ago$/, laptop);
  await me.check("verdicts");
  await lab.second("folder", "rm", folder);
  await me.sees("no problems", laptop);

  const forget = () => fetch("/api/v1/mesh", { method: "DELETE" }).then(({ status }) => status);
  assert.equal(await page.evaluate(forget), 400, "a member cannot forget its mesh");
  await lab.lux9("mesh", "role", "laptop", "admin");
  await until(
    "the laptop is an admin",
    async () => /laptop, admin/.test(await lab.second("mesh", "status")),
    30_000,
  );
  await lab.second("mesh", "revoke", "desk");
  await me.sees("This node was removed from the mesh");
  await me.find("button", "Create a mesh").waitFor();
  await me.check("revoked");
  await me.press("Join a mesh");
  await me.press("Forget it");
  await me.find("textbox", "Invitation").fill(/lux9a\w+/.exec(await lab.second("invite"))![0]);
  await me.find("textbox", "Name of this machine").fill("study");
  await me.press("Join mesh");
  await me.sees("Joined the mesh home as study");
}
