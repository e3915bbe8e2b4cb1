/** The vault of the backup folder `work` in the used home of f96febb5. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { largeText } from "../../state/testing/released_homes.ts";
import { mustRun, which } from "../interop/command.ts";
import { ok } from "../support/lux9_command.ts";
import type { TestNode } from "../support/node.ts";

export const POINTS = ["1347868358a0", "957a8f8648aa"];

/** The names that both restore points have. */
const KEPT_NAMES = ["cache", "cache/CACHEDIR.TAG", "ledger", "link", "report", "team", "team/pay"];

const RIGHTS = `# file: team
# owner: 1234
# group: 5678
user::rwx
group::r-x
other::---
default:user::rwx
default:group::r-x
default:group:8765:r-x
default:mask::r-x
default:other::---

# file: team/pay
# owner: 1234
# group: 5678
user::rw-
user:4321:r--
group::---
mask::r--
other::---

`;

/** `node` is new, so it has nothing but the paper key. */
export async function checkUsedBackup(t: Deno.TestContext, node: TestNode, folder: string): Promise<void> {
  const vault = [`${folder}/safe`, "--key", `${folder}/paper-key`];
  async function restore(name: string, ...how: string[]): Promise<string> {
    const to = `${folder}/${name}`;
    await ok("--home", node.home, "vault", "restore", ...vault, "--to", to, ...how);
    return to;
  }

  await t.step("the first point of its backup folder", async (step) => {
    const first = await restore("first", "--at", POINTS[0]);
    await checkRestored(step, first, { report: "draft\n", gone: "gone\n" });
  });

  await t.step("the latest point of its backup folder", async (step) => {
    await checkRestored(step, await restore("latest"), { report: "final\n" });
  });

  // A restore into a folder reads only a part of the vault.
  await t.step("the whole vault of its backup folder", async () => {
    assert.match(await ok("--home", node.home, "vault", "check", ...vault), /5 files.*can be restored/);
  });
}

/** The folder has exactly `texts` and the files that never changed. */
export async function checkRestored(
  t: Deno.TestContext,
  folder: string,
  texts: Record<string, string>,
): Promise<void> {
  const read = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
  assert.deepEqual(
    new Set(readdirSync(folder, { recursive: true, encoding: "utf8" })),
    new Set([...KEPT_NAMES, ...Object.keys(texts)]),
  );
  for (const [name, text] of Object.entries(texts)) assert.equal(read(name), text);
  assert.ok(read("ledger") === largeText("ledger"));
  assert.equal(read("team/pay"), "pay\n");
  assert.equal(Deno.readLinkSync(`${folder}/link`), "team/pay");
  assert.deepEqual(Deno.statSync(`${folder}/team/pay`).mtime, new Date("2020-02-03T04:05:06Z"));

  const name = "has its owners, ACLs and attributes";
  const ignore = Deno.uid() !== 0 || !which("getfacl") || !which("getfattr");
  if (ignore) console.log(`SKIP ${name}: needs root, and the packages acl and attr`);
  await t.step({
    name,
    ignore,
    async fn() {
      assert.equal(await mustRun("getfacl", ["-n", "team", "team/pay"], { cwd: folder }), RIGHTS);
      const colour = ["--only-values", "-n", "user.colour", "team/pay"];
      assert.equal(await mustRun("getfattr", colour, { cwd: folder }), "red");
    },
  });
}
