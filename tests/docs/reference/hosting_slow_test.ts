import { existsSync } from "node:fs";
import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

Deno.test("docs/reference/hosting.md: every command of its sessions prints what it shows", async (t) => {
  using folder = tempFolder();
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  const needs = [{
    pattern: /diod/,
    missing: () => existsSync("/usr/sbin/diod") ? undefined : "diod is not installed",
  }];
  await checkPage(t, { page: "docs/reference/hosting.md", cwd: folder.path, env, needs });
});
