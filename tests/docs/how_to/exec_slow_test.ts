import { sandboxMissing } from "../../../faces/sandbox/testing/sandboxed.ts";
import { tempFolder } from "../../policies/ruled_node.ts";
import { checkPage, ROOT } from "../page.ts";

const page = "docs/how-to/exec.md";
Deno.test(`${page}: every command of its sessions prints what it shows`, async (t) => {
  using folder = tempFolder();
  const env = {
    XDG_DATA_HOME: `${folder.path}/home`,
    PATH: `${ROOT}:${Deno.env.get("PATH")}`,
    LC_ALL: "C",
  };
  const needs = [{ pattern: /lux9 (exec|enter)/, missing: () => sandboxMissing }];
  await checkPage(t, { page, cwd: folder.path, env, needs });
});
